// The stored history of one model (/v1/history): on the dashboard, and in a report of a period.

const HISTORY_PERIODS = [['24h', 'Last 24 hours'], ['7d', 'Last 7 days'], ['14d', 'Last 14 days'], ['32d', 'Last 32 days'], ['chosen', 'Chosen period']];
const HISTORY_DECISIONS = 2000;
const HISTORY_REFRESH_MS = 60000;

const HISTORY_CHARTS = [
  {
    id: 'past-replicas', title: 'Load and replicas', unit: 'replicas', share: 9,
    about: 'The load is in fully used replicas. With pools, both lines count the capacity of the first pool. Triangles mark decisions, and pauses are shaded.',
    traces: (run) => run.roles().flatMap((role) => [
      ...run.trace('load', {role, label: run.withRole(role, 'load'), color: run.roles().length > 1 ? role : 'fleet', width: 1}),
      ...run.trace('ready', {role, label: run.withRole(role, 'ready'), color: role, width: 2, steps: true}),
      ...pastDecisionTrace(run, role),
    ]),
  },
  {
    id: 'past-attainment', title: 'SLO attainment', unit: '%', share: 5, range: attainmentRange,
    about: 'Measured where a source reported latencies, and otherwise estimated.',
    traces: (run) => [
      ...run.trace('attainment', {label: 'attainment', color: 'fleet'}),
      ...run.trace('target_attainment', {label: 'target', color: 'limit', dash: 'dash', width: 1.2, steps: true}),
    ],
  },
  {
    id: 'past-gpus', title: 'GPUs', unit: 'GPUs', share: 6, about: 'Includes replicas that were starting or terminating.',
    traces: (run) => run.trace('gpus', {label: 'held', color: 'fleet', width: 2, steps: true}),
  },
];

const pastChange = (counts) => !counts ? '' : counts.from === counts.to ? String(counts.to) : `${counts.from ?? '?'} → ${counts.to}`;
const pastFate = ({decision_id: id, state}) => id === null ? 'dry run' : `#${id} ${state.replace('_', ' ')}`;
const pastReason = (decision) => !decision.reason ? 'Unknown' : decisionReason(decision, ROLES.some((role) => decision[role]?.to > (decision[role]?.from ?? Infinity)));

// For decisionColumns().
const pastDecisionCells = (run, decision) => [
  timeZone.text(Date.parse(decision.time)), ...run.roles().map((role) => pastChange(decision[role])), pastReason(decision), pastFate(decision),
];

function pastDecisionTrace(run, role) {
  const decisions = run.data.decisions.filter((decision) => decision[role] && decision[role].from !== decision[role].to);
  const shape = ({from, to}) => from === null ? 'circle' : to > from ? 'triangle-up' : 'triangle-down';
  const symbol = decisions.map((decision) => shape(decision[role]) + (['advised', 'failed', 'timed_out'].includes(decision.state) ? '-open' : ''));
  const words = (decision) => [run.withRole(role, pastChange(decision[role])), pastReason(decision), decision.detail, pastFate(decision)];
  return !decisions.length ? [] : [{
    type: 'scatter', mode: 'markers', name: run.withRole(role, 'decision'), showlegend: false, cliponaxis: false,
    x: decisions.map((decision) => plotTime(Date.parse(decision.time))), y: decisions.map((decision) => decision[role].to),
    marker: {symbol, color: look.color(role), size: 9},
    text: decisions.map((decision) => words(decision).filter(Boolean).map(plain).join('<br>')), hovertemplate: '%{text}<extra></extra>',
  }];
}

// The answer in the form that Run takes.
function pastRunData({from, to, deployments: [model]}) {
  const has = (role) => model.lines.some((line) => line.role === role) || model.decisions.some((decision) => decision[role]);
  const mode = !has('prefill') ? 'agg' : has('decode') ? 'disagg' : 'prefill';
  return {...model, run: {from: Date.parse(from) / 1000, to: Date.parse(to) / 1000, unix_offset: 0, mode}};
}

function writePastSummary({data, time}) {
  const [from, to] = [0, time.length].map((ms) => timeZone.text(time.at(ms)));
  const gaps = data.seconds_without_data >= 15 ? ` No load was recorded for ${duration(data.seconds_without_data)}.` : '';
  const thinned = data.resolution_s > 30 ? `. Only the extremes of each ${duration(data.resolution_s)} are drawn` : '';
  const about = data.lines.length ? `The lines are means over 15 s${thinned}.${gaps}`
                                  : 'No load was recorded: the planner did not run, had no engine metrics or latency targets, or used the classic policy.';
  fill('past-summary', [element('h2', `History of ${data.name}`), element('p', `${from} to ${to} ${timeZone.name()}. ${about}`),
                        ...data.warnings.map((text) => note(text, 'warn'))]);
}

function drawPast(run) {
  document.getElementById('past').hidden = false;
  writePastSummary(run);
  const stack = document.getElementById('past-charts');
  if (!stack.children.length) stack.append(...HISTORY_CHARTS.map((chart) => stackedCard(chart, chart.title, chart.about)));
  const charts = HISTORY_CHARTS.map((chart) => ({chart, card: document.getElementById(chart.id), traces: chart.traces(run)}));
  for (const {card, traces} of charts) card.hidden = !traces.length;
  stack.hidden = charts.every(({card}) => card.hidden);
  for (const {chart, card, traces} of charts.filter((one) => !one.card.hidden)) {
    const layout = {...stackLayout(look.layout(), card, traces), showlegend: true, shapes: shadedPeriods(run, 'paused')};
    if (chart.range) layout.yaxis.range = chart.range(traces);
    drawChart(chart.id, run.time, traces, layout, chart.unit);
  }
  const rows = run.data.decisions.map((decision) => [...pastDecisionCells(run, decision), decision.detail]).reverse();
  const columns = [...decisionColumns(run), {name: 'Detail', kind: 'prose'}];
  fill('past-decisions', [element('h2', 'Decisions'), element('p', rows.length ? 'Newest first.' : 'No decisions are recorded in this period.'),
                          ...(rows.length ? [dataTable('Past decisions', columns, rows)] : [])]);
}

function keepPastFitted(redraw) {
  new ResizeObserver(() => requestAnimationFrame(redraw)).observe(document.getElementById('past-charts'));
  window.addEventListener('beforeprint', redraw);
}

// Shows a period in place of the live charts. The page's address has the period, so that it can be shared.
class HistoryView {
  constructor(isFrozen) {
    this.period = null;  // {last} or {from, to}; null while the live charts are shown
    this.unzoomed = null;  // the period before a zoom
    this.run = null;
    this.isStopped = false;  // the model does not run, so only the root has its history
    [this.span, this.form] = ['span', 'past-period'].map((id) => document.getElementById(id));
    this.span.append(element('optgroup', HISTORY_PERIODS.map(([value, text]) => element('option', text, {value})), {label: 'Stored history'}));
    this.form.hidden = false;
    keepPastFitted(() => this.period && this.run && drawPast(this.run));
    this.form.onsubmit = (event) => {
      event.preventDefault();
      this.showBetween(this.inputs().map((input) => input.valueAsNumber - timeZone.offset));
    };
    this.form.elements.unzoom.onclick = () => this.show(this.unzoomed);
    const isEditing = () => this.form.contains(document.activeElement);
    setInterval(() => this.period?.last && !isFrozen() && !document.hidden && !isEditing() && this.refresh(), HISTORY_REFRESH_MS);
    const asked = [...new URLSearchParams(location.search)].filter(([name]) => ['last', 'from', 'to'].includes(name));
    if (asked.length) this.show(Object.fromEntries(asked));
  }

  inputs() { return [this.form.elements.from, this.form.elements.to]; }

  followMenu() {
    const {value} = this.span;
    if (value !== 'chosen') return this.show(HISTORY_PERIODS.some(([last]) => last === value) ? {last: value} : null);
    this.show({from: this.period?.last ?? '24h'});
  }

  showBetween(unixMs, unzoomed = null) {
    const [from, to] = unixMs.map((ms) => new Date(ms).toISOString().replace(/\.\d+/, ''));
    this.show({from, to}, unzoomed);
  }

  show(period, unzoomed = null) {
    Object.assign(this, {period, unzoomed});
    this.form.elements.unzoom.hidden = !unzoomed;
    document.body.classList.toggle('past', period !== null);
    document.getElementById('past').hidden = !period;
    window.history.replaceState(null, '', period ? `?${new URLSearchParams(period)}` : location.pathname + location.hash);
    if (!period) return;
    this.span.value = !period.to && HISTORY_PERIODS.some(([last]) => last === period.last) ? period.last : 'chosen';
    this.refresh();
  }

  // A model that does not run has only its history to show. That period stays out of the address.
  setStopped(isStopped) {
    if (isStopped === this.isStopped) return;
    this.isStopped = isStopped;
    for (const option of this.span.querySelectorAll(':scope > option')) option.disabled = isStopped;
    if (location.search) return this.period && this.refresh();
    this.show(isStopped ? {last: '24h'} : null);
    if (!isStopped) this.span.value = choices.get('span') ?? this.span.options[0].value;
    window.history.replaceState(null, '', location.pathname + location.hash);
  }

  async refresh() {
    const {period, isStopped} = this;
    const source = isStopped ? `../../v1/history?deployment=${servedDeployment}&` : 'v1/history?';
    const {data: answer, error, status} = await askPlanner(`${source}lines&limit=${HISTORY_DECISIONS}&${new URLSearchParams(period)}`, LEDGER_WAIT_S);
    if (period !== this.period || isStopped !== this.isStopped) return;
    const isUnknown = isStopped && status === 404;
    fill('past-error', !error ? [] : [isUnknown ? note('No history is stored for this model.') : note(`Cannot show this period: ${error}`, 'bad')]);
    this.form.hidden = isUnknown;
    if (error) return this.clear();
    const data = pastRunData(answer);
    this.run ??= new Run(data);
    this.run.take(data);
    this.run.time.range = null;
    // A shorter period has finer lines, and its own decisions.
    this.run.time.moved = (range) => range && this.showBetween(range, this.unzoomed ?? period);
    this.redraw();
  }

  // What is drawn belongs to another period.
  clear() {
    this.run?.time.plots.forEach((chart) => {
      Plotly.purge(chart);
      delete chart.dataset.drawn;
    });
    this.run = null;
    document.getElementById('past-charts').hidden = true;
    for (const id of ['past-summary', 'past-decisions']) fill(id, []);
  }

  redraw() {
    if (!this.period || !this.run) return;
    const {time} = this.run;
    this.inputs().forEach((input, i) => { input.value = time.x(i * time.length).slice(0, 19); });
    drawPast(this.run);
  }
}
