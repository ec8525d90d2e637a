// The page of all models.

const OVERVIEW_STATUS_MS = 2000;
const OTHER_CONDITIONS_SHOWN = 2;

const byName = new Intl.Collator('en', {numeric: true}).compare;

// Each known model as {name, row, record, conditions}, the worst first. One that does not run has no row.
function listedModels({deployments, models = []}) {
  const records = new Map(models.map((record) => [record.name, record]));
  const running = deployments.map((row) => ({name: row.name, row, record: records.get(row.name), conditions: row.conditions}));
  for (const {name} of running) records.delete(name);
  const others = [...records.values()].map((record) => ({name: record.name, record, conditions: record.conditions}));
  return [...running, ...others].sort((a, b) => severityRank(a.conditions) - severityRank(b.conditions) || byName(a.name, b.name));
}

// The model's line, and below it the other conditions and the notes.
function statusCell({row, record, conditions}, now) {
  const line = row?.activity ?? (conditions.length ? conditionText(conditions[0]) : record.message);
  const told = conditions.find(({message}) => line.includes(message));
  const others = conditions.filter((condition) => condition !== told).map((condition) => levelled(conditionText(condition), levelOf([condition])));
  const more = others.splice(OTHER_CONDITIONS_SHOWN).length;
  return [levelled(line, levelOf(conditions)), ...(told ? [' ', sinceLabel(told, now)] : []),
          ...[...others, ...(more ? [`The model's page has ${more} more.`] : []), ...row?.notes ?? []].map((text) => element('small', text))];
}

function attainmentCell({row, conditions}) {
  if (row.attainment === null) return !row.measure_only && problemsIn(conditions).length ? 'Unknown' : '–';
  const text = (row.attainment_source === 'estimated' ? '~' : '') + percentText(row.attainment);
  return [levelled(text, meetsTarget(row, row.attainment) ? 'good' : 'bad'), row.measure_only ? '' : ` of ${row.slo_attainment}%`];
}

function figureCells(model) {
  const {row, record} = model;
  if (!row) return ['–', orDash(record.gpus), '–', '–', '–', '–'];
  const roles = Object.values(row.roles);
  return [roles.map(({ready, desired}) => `${ready} / ${desired}`).join(' + '), orDash(row.gpus),
          [orDash(onlineRate(row)), ...(batchRate(row) === null ? [] : [element('small', ` + ${number(batchRate(row))} batch`)])],
          roles.map(({load}) => orDash(load)).join(' + '), attainmentCell(model), orDash(row.cost_per_hour, amount)];
}

const stateText = ({row, record}) => row?.paused && record?.state === 'scaling' ? 'paused' : record?.state.replace('_', ' ') ?? '–';

// While all models run, Status tells their states.
function modelTable(models, now) {
  const withStates = models.some(({record}) => record && !['scaling', 'advising', 'measuring', 'paused'].includes(record.state));
  const figures = ['Ready / desired', 'GPUs', 'Requests/s', 'Load', 'Attainment', 'Cost an hour'].map((name) => ({name, kind: 'number'}));
  const rows = models.map((model) => [element('a', model.name, {href: `deployments/${encodeURIComponent(model.name)}/`}), ...figureCells(model),
                                      ...(withStates ? [stateText(model)] : []), statusCell(model, now)]);
  const frame = labelledTable('Models', ['Model', ...figures, ...(withStates ? ['State'] : []), {name: 'Status', kind: 'prose'}], rows);
  frame.querySelectorAll('tbody tr').forEach((line, i) => { line.dataset.key = models[i].name; });
  return frame;
}

const teamGpus = ({gpus, measured_gpus: measured}) => [amount(gpus - measured), ...(measured ? [element('small', ` + ${amount(measured)} only measured`)] : [])];

function teamPaidGpus({models, spare, other}) {
  const some = Object.entries({spare, other}).filter(([, gpus]) => gpus > 0).map(([use, gpus]) => `${amount(gpus)} ${use}`);
  return [amount(models + spare + other), ...(some.length ? [element('small', ` (${some.join(', ')})`)] : [])];
}

function teamTable({teams = [], nodes}) {
  if (teams.length < 2) return [];
  const withBill = 'paid_gpus' in teams[0];
  const figures = ['Models', 'GPUs', 'Wanted', 'Limit', ...(withBill ? ['Paid GPUs'] : []), 'Cost an hour'].map((name) => ({name, kind: 'number'}));
  const rows = teams.map((team) => [team.namespace, amount(team.models), teamGpus(team), orDash(team.wanted_gpus, amount), orDash(team.gpu_limit, amount),
                                    ...(withBill ? [teamPaidGpus(team.paid_gpus)] : []), orDash(team.cost_per_hour, amount)]);
  if (withBill) rows.push(['(idle)', '–', '–', '–', '–', orDash(nodes?.gpus?.idle, amount), orDash(nodes?.cost_per_hour?.idle, amount)]);
  return [element('h2', 'Namespaces'), labelledTable('Namespaces', ['Namespace', ...figures], rows)];
}

function modelsTile(models) {
  const worst = (severity) => models.filter(({conditions}) => conditions[0]?.severity === severity).length;
  const counts = [[worst('critical'), 'critical'], [worst('warning'), 'with a warning'], [models.filter(({row}) => row?.paused).length, 'paused']];
  const about = counts.filter(([count]) => count).map((words) => words.join(' ')).join(', ');
  return tile('Models', String(models.filter(({record}) => record?.state !== 'removed').length), about || 'no problems', levelOf(models[0]?.conditions ?? []));
}

// A model that is only measured counts against no budget. Its record has the GPUs that count although no planner scales them.
function gpusTile(models, budget) {
  const counting = sumOf(models, ({row, record}) => record?.gpus ?? (row?.measure_only ? 0 : row?.gpus ?? 0));
  const measured = sumOf(models, ({row, record}) => row?.measure_only && record?.gpus === undefined ? row.gpus ?? 0 : 0);
  const more = models.some(({row, record}) => !row && record?.gpus === undefined && ['starting', 'failed'].includes(record?.state)) ? '+' : '';
  if (budget === null) return tile('GPUs', number(counting + measured, 9) + more, 'in use');
  return tile('GPUs', `${number(counting, 9)}${more} / ${budget}`, `in use / budget${measured ? `; ${number(measured, 9)} more are only measured` : ''}`);
}

function overviewTiles(models, {deployments, budget}) {
  const sum = (key) => sumOf(deployments, (row) => row[key] ?? 0);
  const priced = deployments.filter((row) => row.cost_per_hour !== null).length;
  const [online, batch] = [onlineRate, batchRate].map((rate) => sumOf(deployments, (row) => rate(row) ?? 0));
  return [
    modelsTile(models),
    gpusTile(models, budget),
    tile('Requests/s', amount(online), batch ? `online; ${amount(batch)} more are batch work` : 'of all models'),
    priced ? tile('Cost an hour', amount(sum('cost_per_hour')), `of ${counted(priced, 'model')}`)
    : deployments.some((row) => row.gpus > 0) ? tile('Cost an hour', 'No price', 'set gpu_price in the configuration')
    : tile('Cost an hour', '–', 'no model is measured yet'),
  ];
}

// As many layers as the style sheet has colors; the smallest models share the last one.
function gpuLayers(models) {
  if (models.length <= POOL_LAYERS) return models.map((model) => [model.name, [model]]);
  const peak = (model) => Math.max(...model.gpus.map(([, gpus]) => gpus));
  const sorted = [...models].sort((a, b) => peak(b) - peak(a));
  const small = sorted.slice(POOL_LAYERS - 1);
  return [...sorted.slice(0, POOL_LAYERS - 1).map((model) => [model.name, [model]]), [`${small.length} other models`, small]];
}

function drawSharedGpus({shared_gpus: {from: complete, budget, models}, now}) {
  const lineOf = ({gpus: changes}) => ({t: [...changes.map(([t]) => t), now + 1], v: changes.map(([, gpus]) => gpus)});
  const all = models.flatMap((model) => model.gpus.map(([t]) => t));
  const from = Math.max(complete, all.reduce((a, b) => Math.min(a, b), now));
  const changes = [...new Set([from, ...all.filter((t) => t > from && t < now), now])].sort((a, b) => a - b);
  const times = changes.filter((_, i) => (changes.length - 1 - i) % Math.ceil(changes.length / POOL_POINTS) === 0);
  const x = times.map((t) => plotTime(1000 * t));
  const traces = gpuLayers(models).flatMap(([name, rows], i) => {
    if (rows.every((row) => row.gpus.every(([, gpus]) => !gpus))) return [];
    const lines = rows.map((row) => valuesAt(lineOf(row), times));
    return {type: 'scatter', mode: 'lines', stackgroup: 'gpus', name: plain(name), x, y: times.map((_, at) => sumOf(lines, (line) => line[at])),
            line: {color: look.color(`pool-${i}`), width: 0, shape: 'hv'}, fillcolor: look.faint(`pool-${i}`, 0.8)};
  });
  if (budget.some(([, gpus]) => gpus !== null)) {
    // Each budget has a point at both ends, so that it is also drawn if no limit follows it.
    const points = budget.flatMap(([t, gpus], i) => [t, budget[i + 1]?.[0] ?? now].map((end) => [Math.max(end, from), gpus]));
    traces.push({type: 'scatter', mode: 'lines', name: 'budget', x: points.map(([t]) => plotTime(1000 * t)), y: points.map(([, gpus]) => gpus),
                 line: {color: look.color('limit'), width: 1.5, dash: 'dash'}});
  }
  const card = document.getElementById('shared-gpus');
  const chart = card.querySelector('.chart');
  card.hidden = !traces.length;
  if (card.hidden) return;
  const layout = {...look.layout(230 + legendRoom(traces)), width: chart.clientWidth, hovermode: 'x unified', showlegend: true, uirevision: 'keep'};
  layout.xaxis.type = 'date';
  layout.yaxis.title.text = 'GPUs';
  layout.legend.traceorder = 'normal';
  Plotly.react(chart, traces, layout, {...config, responsive: false});
}

class Overview {
  constructor() {
    this.status = null;
    this.error = '';  // of the last request
    this.heard = Date.now();
    this.timer = 0;
    this.asking = false;
  }

  start() {
    document.getElementById('now').hidden = false;
    const about = 'What each model holds against the budget, for up to 4 hours since the planner started.';
    document.getElementById('panels').append(chartCard({id: 'shared-gpus', title: 'Shared GPUs', about}));
    this.poll();
    this.redrawUsage = followUsage();
    document.addEventListener('visibilitychange', () => this.poll());
    for (const event of ['resize', 'beforeprint', 'afterprint']) window.addEventListener(event, () => this.status && drawSharedGpus(this.status));
  }

  // A page that nobody looks at asks nothing.
  async poll() {
    if (document.hidden || this.asking) return;
    clearTimeout(this.timer);
    this.asking = true;
    const {data, error = ''} = await askPlanner('v1/status?shared_gpus');
    Object.assign(this, {error, asking: false}, data && {status: data, heard: Date.now()});
    this.timer = setTimeout(() => this.poll(), OVERVIEW_STATUS_MS);
    this.show();
  }

  show() {
    const {status, error} = this;
    const [state, level] = error ? ['disconnected', 'bad'] : status ? ['live', 'good'] : ['loading', 'none'];
    const age = status ? `; last update ${duration(Math.ceil((Date.now() - this.heard) / 1000))} ago` : '';
    document.getElementById('now').dataset.state = state;
    document.body.classList.toggle('old', Boolean(error));
    fill('connection', [element('p', LIVE_STATES[state] + (error ? `: ${error}${age}; reconnecting` : ''), {class: 'state', 'data-level': level})]);
    if (!status) return;
    const models = listedModels(status);
    fill('alerts', status.conditions.map((condition) => conditionNote(condition, status.now)));
    fill('figures', overviewTiles(models, status));
    const listing = models.length || !status.models_listed
      ? [element('p', 'Problems come first. The load is in replicas. A ~ marks an estimated attainment.'), modelTable(models, status.now)]
      : [element('p', 'There is no model yet. Label a workload with dynaplan/managed=true, or add an entry to deployments in the configuration.')];
    fill('models', [element('h2', 'Models'), ...listing, ...teamTable(status)]);
    fill('nodes', nodePicture(status));
    // The chart takes longer than the rest, which is shown first.
    requestAnimationFrame(() => setTimeout(() => drawSharedGpus(this.status)));
  }

  redraw() {
    this.show();
    this.redrawUsage();
  }
}

// A report of several models has only their costs.
function startOverview({live, usage}) {
  unfoldForPrint();
  if (!live) return {redraw: () => writeUsage(usage)};
  document.title = 'Dynaplan';
  document.querySelector('h1').textContent = 'Dynaplan';
  const overview = new Overview();
  overview.start();
  return overview;
}
