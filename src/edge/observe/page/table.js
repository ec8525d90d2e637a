// What is text on the page: the run, its key figures, notes, and the decisions as a table. Text is set as text.

const servedDeployment = location.pathname.match(/\/deployments\/([^/]+)\/$/)?.[1];
const deploymentOf = (run) => run?.data.deployment ?? servedDeployment;
// Among several deployments, max_gpu_budget is only what the arbiter grants at present.
const budgetName = (run) => deploymentOf(run) ? 'granted' : 'budget';

function writeRun(run) {
  const {dated} = run.time;
  const {program, preset, mode, model, namespace, scraped, advisory} = run.data.run;
  const [from, to] = [0, run.time.length].map((ms) => timeZone.text(run.time.at(ms)));
  const when = dated ? `${from} to ${from.slice(0, 10) === to.slice(0, 10) ? to.slice(11) : to} ${timeZone.name()}` : 'times are relative to the start';
  const parts = [deploymentOf(run) && `deployment ${deploymentOf(run)}`, model && `model ${model}`, namespace && !scraped && `namespace ${namespace}`, when, mode && `mode ${mode}`,
                 preset && `preset ${preset}`, advisory && 'dry run', program && `dynaplan ${program}`];
  document.getElementById('run').textContent = parts.filter(Boolean).join('  ·  ');
}

const sumOf = (items, value) => items.reduce((sum, item) => sum + value(item), 0);

// Without the normal waits after a start.
const longestHolds = (run) => run.holds().filter((row) => !row.warm_up).sort((a, b) => b.total_s - a.total_s);

// A limit that changed in the run is given as its range, because the figure beside it covers the whole run.
function limitText(run, name, last) {
  const values = [last, ...run.line(name)?.v ?? []].filter((value) => value !== null);
  if (!values.length) return '0';
  const [least, most] = [Math.min(...values), Math.max(...values)].map((value) => number(value, 6));
  return least === most ? most : `${least} to ${most}`;
}

function keyFigures(run) {
  const {totals} = run.data;
  const {target_ttft_ms: ttft, target_itl_ms: itl, gpu_budget: budget} = run.data.run;
  const seconds = run.time.length / 1000;
  const hours = totals.gpu_hours_decode === null ? null : sumOf(run.roles(), (role) => totals[`gpu_hours_${role}`]);
  const holds = longestHolds(run);
  const targets = [run.roles().includes('prefill') || run.data.run.mode === 'agg' ? `TTFT ${limitText(run, 'target_ttft', ttft)} ms` : '', run.roles().includes('decode') ? `ITL ${limitText(run, 'target_itl', itl)} ms` : ''];
  const share = (part, whole) => `${(100 * part / whole).toFixed(part === whole ? 0 : 1)}%`;
  return [
    ['Duration', duration(seconds), `${counted(totals.ticks, 'tick')}, ${counted(totals.reports, run.data.run.scraped ? 'scrape' : 'FPM')}`],
    ['Ready GPU-hours', hours === null ? 'No data' : number(hours, 4),
     hours === null ? 'GPUs per replica unknown' : `peak ${counted(totals.gpus_most, 'GPU')}` + (budget === null ? '' : `, ${budgetName(run)} ${limitText(run, 'gpu_budget', budget)}`)],
    ...costFigures(run),
    ...(totals.measured_requests > 0 ? [['SLO attainment (measured)', percentText(totals.measured_met / totals.measured_requests),
                                         `share of requests; target ${limitText(run, 'target_attainment', run.data.run.slo_attainment)}%`]] : []),
    ...(totals.attainment_unknown_s > 0 ? [['SLO attainment', 'Unknown', `for ${duration(totals.attainment_unknown_s)}: engines capped by a router`, 'warn']] : []),
    ['Time within targets (estimated)', totals.estimated_s > 0 ? share(totals.within_s, totals.estimated_s) : 'No data',
     ttft === null && itl === null ? 'no targets are set' : `${targets.filter(Boolean).join(', ')}; covers ${share(totals.estimated_s, Math.max(seconds, 1e-3))} of the run`],
    ['Decisions', grouped.format(totals.published), `published, of ${grouped.format(totals.proposed)} proposed`],
    ['Holds', grouped.format(sumOf(holds.flatMap((row) => row.spans), (span) => span.joined ?? 1)),
     holds.length ? `${duration(sumOf(holds, (row) => row.total_s))} in total` : 'excluding warm-up'],
  ];
}

function writeNotes(run) {
  const section = document.getElementById('notes');
  section.hidden = !run.data.notes.length;
  section.replaceChildren(...run.data.notes.map((text) => element('p', text)));
  const stretch = run.data.run.stretch_s;
  document.getElementById('footer').textContent = stretch > 0
    ? `Charts are downsampled to the first, minimum, maximum and last value per ${duration(stretch)}. Per-engine lines have a lower resolution.`
    : 'Charts show every recorded value.';
}

const OVERVIEW_ROWS = 5;

const decisionColumns = (run) => ['Time', ...run.roles().map((role) => ({name: run.roles().length > 1 ? capitalized(role) : 'Replicas', kind: 'number'})), 'Reason', {name: 'Status', kind: 'status'}];

const decisionCells = (run, decision, reason) => [
  run.time.text(decision.t), ...run.roles().map((role) => change(decision, role)), reason,
  fate(decision) + (decision.times > 1 ? `, ${decision.times} times` : ''),
];

// `earlier` has the stored decisions from before the run.
function writeRecentDecisions(run, earlier = []) {
  const rows = run.data.decisions.slice(-OVERVIEW_ROWS).reverse().map((decision) => decisionCells(run, decision, presentReason(decision)));
  rows.push(...earlier.map((decision) => pastDecisionCells(run, decision)).reverse().slice(0, OVERVIEW_ROWS - rows.length));
  const title = element('h2', 'Recent decisions');
  if (rows.length) title.append(element('a', 'Show all', {href: earlier.length ? '?last=32d' : '#decisions'}));
  fill('recent', [title, rows.length ? dataTable('Recent decisions', decisionColumns(run), rows) : element('p', 'No decisions in this period.')]);
}

// The first screen of a finished run.
function writeOverview(run) {
  const ifRoles = (cell) => run.roles().length > 1 ? [cell] : [];
  const rows = longestHolds(run).slice(0, OVERVIEW_ROWS).map((row) => [reasonLabel(row), ...ifRoles(row.role ?? 'both'), duration(row.total_s)]);
  const columns = [{name: 'Reason', kind: 'prose'}, ...ifRoles('Role'), {name: 'Total', kind: 'number'}];
  fill('blocking', [element('h2', 'Longest holds'), rows.length ? dataTable('Longest holds', columns, rows) : element('p', 'No holds in this period.')]);
  writePoolWarnings(run);
  writeRecentDecisions(run);
  document.getElementById('overview').hidden = false;
}

function writeDecisions(run) {
  const {decisions, totals} = run.data;
  if (!decisions.length) return fill('decisions', []);
  const rows = decisions.map((decision) => {
    const because = why(decision).filter(([role]) => run.roles().includes(role) && change(decision, role));
    return [...decisionCells(run, decision, decision.reason), because.map(([role, lines]) => element('div', run.withRole(role, lines.join('; '), ': ')))];
  });
  const frame = dataTable('All decisions', [...decisionColumns(run), {name: 'Explanation', kind: 'prose'}], rows);
  const omitted = totals.decisions_not_kept ? ` ${counted(totals.decisions_not_kept, 'earlier decision')} omitted.` : '';
  fill('decisions', [element('h2', 'All decisions'), element('p', `Oldest first.${omitted}`), frame]);
}
