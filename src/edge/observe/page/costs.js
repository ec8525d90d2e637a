// The tables of costs, which the overview, the dashboard and reports share.

const USAGE_REFRESH_MS = 60000;
const USAGE_RETRY_MS = 5000;
const USAGE_PERIODS = [['24h', 'Last 24 hours'], ['7d', 'Last 7 days'], ['30d', 'Last 30 days'], ['400d', 'Last 400 days']];
// The moments since the last tick are no gap.
const LEAST_GAP_S = 60;
const USEFUL_TIME = 'Useful time is the share of the GPU time that the work would fill if every replica ran at the limit of the targets.';

const orDash = (value, text = number) => typeof value === 'number' ? text(value) : '–';
const amount = (value) => value < 1000 ? number(value) : grouped.format(Math.round(value));
const levelled = (text, level) => element('span', text, {class: 'levelled', 'data-level': level});
const isPriced = (row) => row.cost !== null && row.priced_hours === row.hours;

// `unit` is gpu_hours or cost. Returns the cells of the baseline, the real fleet and the saving.
function comparedCells(row, unit) {
  const [real, low, high] = [row[`real_${unit}`], row[`baseline_${unit}_low`], row[`baseline_${unit}_high`]];
  if (real === null) return ['–', '–', '–'];
  const span = (text) => low < high ? `about ${text(row[`baseline_${unit}`])} (${text(low)} to ${text(high)})` : text(low);
  const saved = (baseline) => Math.abs(baseline - real) < 1e-4 * baseline ? 0 : baseline - real;
  const ratio = row[`saved_${unit}_over_baseline_ratio`];
  const share = ratio === null || low < high ? '' : ` (${Math.round(100 * ratio) || 0}%)`;
  const text = span((baseline) => (saved(baseline) < 0 ? '-' : '') + amount(Math.abs(saved(baseline))));
  // To cost more than a fleet that misses the setting is no loss.
  const lost = saved(high) < 0 && row.baseline_attainment >= Math.min(row.real_attainment ?? 0, row.attainment_setting ?? 1);
  const level = !row.saving_reliable ? 'warn' : saved(low) > 0 ? 'good' : lost ? 'bad' : 'none';
  return [span(amount), amount(real), levelled(text + share + (row.saving_reliable ? '' : ' *'), level)];
}

function savingCells(name, row, withCost) {
  const [baseline, real, saved] = comparedCells(row, 'gpu_hours');
  const beside = (text, attainment) => row.real_gpu_hours === null ? text : `${text} at ${orDash(attainment, percentText)}`;
  return [name, row.baseline_name ?? '–', orDash(row.baseline_hours, amount), beside(baseline, row.baseline_attainment),
          beside(real, row.real_attainment), saved, ...(withCost ? comparedCells(row, 'cost') : [])];
}

// Nothing if the planner has scaled no model.
function savingTable({deployments, total, baseline, yardstick}) {
  if (deployments.every((row) => row.baseline_source === 'none')) return [];
  const withCost = total.real_cost !== null;
  const names = ['Hours', 'Its GPU-hours', 'Real GPU-hours', 'GPU-hours saved', ...(withCost ? ['Its cost', 'Real cost', 'Cost saved'] : [])];
  const rows = deployments.map((row) => savingCells(row.name, row, withCost));
  if (rows.length > 1) rows.push(savingCells(element('strong', 'Total'), total, withCost));
  return [element('h2', 'Saving'), labelledTable('Saving', ['Model', 'Baseline', ...names.map((name) => ({name, kind: 'number'}))], rows),
          element('p', `${baseline} ${yardstick}`)];
}

function adviceCell(row) {
  if (row.advised_gpu_hours === null) return '–';
  return [`${amount(row.advised_gpu_hours)} GPU-hours at ${percentText(row.advised_attainment)}${row.advice_reliable ? '' : ' *'}`,
          ...(isPriced(row) ? [element('small', `cost ${orDash(row.advised_cost, amount)}`)] : [])];
}

// The time before a model's first data is no gap, because it may not have existed. The total has no first data.
function gapCell(row, from) {
  const seconds = row.data_from ? 3600 * row.hours_without_data - (Date.parse(row.data_from) - Date.parse(from)) / 1000 : 0;
  return seconds >= LEAST_GAP_S ? duration(seconds) : '–';
}

function usageCells(name, row, {withAdvice, withBatch, from}) {
  return [name, orDash(row.gpu_hours, amount), orDash(row.cost, amount) + (row.cost === null || isPriced(row) ? '' : ' (part)'),
          orDash(row.cost_per_million_tokens), orDash(row.requests, amount), orDash(row.attainment, percentText),
          ...(withAdvice ? [adviceCell(row)] : []),
          orDash(row.useful_ratio, (share) => `${Math.round(100 * share)}%`), ...(withBatch ? [orDash(row.batch_tokens, amount)] : []),
          gapCell(row, from)];
}

// Each text once, with the models that have it.
function usageNotes(deployments) {
  const models = new Map();
  for (const {name, notes, baseline_notes: ofBaseline, warnings} of deployments) {
    for (const text of [...notes, ...ofBaseline, ...warnings]) models.set(text, [...models.get(text) ?? [], name]);
  }
  return [...models].map(([text, names]) => `${names.join(', ')}: ${text}`);
}

function writeUsage(usage) {
  const withAdvice = usage.total.advised_gpu_hours !== null;
  const withBatch = usage.total.batch_tokens > 0;
  const names = ['GPU-hours', 'Cost', 'Per 1M tokens', 'Requests', 'Attainment', ...(withAdvice ? ['With Dynaplan'] : []),
                 'Useful time', ...(withBatch ? ['Batch tokens'] : []), 'Without data'];
  const shape = {withAdvice, withBatch, from: usage.from};
  const rows = usage.deployments.map((row) => usageCells(row.name, row, shape));
  if (rows.length > 1) rows.push(usageCells(element('strong', 'Total'), usage.total, shape));
  const [from, to] = [usage.from, usage.to].map((time) => timeZone.text(Date.parse(time)).slice(0, 16));
  fill('usage', [element('h2', 'Cost'), element('p', `${from} to ${to} ${timeZone.name()}. GPU-hours include replicas that were starting or stopping.`),
                 labelledTable('Cost', ['Model', ...names.map((name) => ({name, kind: 'number'}))], rows),
                 element('p', `${USEFUL_TIME}${withBatch ? ' It includes batch work.' : ''}`), ...namespaceCosts(usage),
                 ...nodeCosts(usage.nodes), ...savingTable(usage),
                 ...usageNotes(usage.deployments).map((text) => note(text, 'warn'))]);
  // On a model's page the card is folded. Notes only qualify its figures, but warnings must be seen.
  const warnings = document.querySelector('.fold #usage') ? usage.deployments.flatMap((row) => row.warnings) : [];
  fill('usage-warnings', warnings.map((text) => note(`Cost: ${text}`, 'warn')));
}

// On a phone each row becomes a card, whose cells show the name of their column.
function labelledTable(label, columns, rows) {
  const frame = dataTable(label, columns, rows);
  frame.classList.add('labelled');
  for (const row of frame.querySelectorAll('tbody tr')) [...row.cells].forEach((cell, i) => { cell.dataset.label = columns[i].name ?? columns[i]; });
  return frame;
}

// Returns what writes the costs again.
function followUsage() {
  const period = document.getElementById('period');
  period.replaceChildren(...USAGE_PERIODS.map(([value, text]) => element('option', text, {value})));
  Object.assign(period, {value: '7d', hidden: false});
  choices.keep(period);
  let [usage, timer, newest] = [null, 0, 0];
  // The figures of another period, or of an earlier time, must not stay.
  const replaceFigures = (content) => {
    usage = null;
    fill('usage', [element('h2', 'Cost'), content]);
  };
  const refresh = async () => {
    if (document.hidden) return;
    clearTimeout(timer);
    const own = ++newest;
    const {data, error} = await askPlanner(`v1/usage?last=${period.value}`, LEDGER_WAIT_S);
    if (own !== newest) return;
    timer = setTimeout(refresh, error ? USAGE_RETRY_MS : USAGE_REFRESH_MS);
    if (error) replaceFigures(note(`Cannot show the costs: ${error}`, 'bad')); else writeUsage(usage = data);
  };
  period.onchange = () => {
    replaceFigures(element('p', 'Loading.'));
    refresh();
  };
  document.addEventListener('visibilitychange', refresh);
  refresh();
  return () => usage && writeUsage(usage);
}
