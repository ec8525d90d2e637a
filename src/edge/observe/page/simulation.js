// The page of `dynaplan simulate`: what each policy made of the same load.

const SIMULATED = [
  {id: 'load', title: 'Request rate', about: 'The same for every policy.', unit: 'requests/s', value: (course, data) => course.requests.map((n) => n / data.stretch_s), once: true},
  {id: 'pools', title: 'Replicas by pool', about: 'Ready replicas of the mix. Equal counts are drawn side by side.', unit: 'replicas', steps: true},
  {id: 'prefill', title: 'Prefill replicas', about: 'Ready replicas. Equal counts are drawn side by side.', unit: 'replicas', value: (course) => course.prefill, steps: true, roles: ['disagg', 'prefill']},
  {id: 'decode', title: 'Decode replicas', about: 'Ready replicas. Equal counts are drawn side by side.', unit: 'replicas', value: (course) => course.decode, steps: true, roles: ['disagg', 'decode', 'agg']},
  {id: 'ttft', title: 'TTFT p95', about: 'Time to first token of simulated requests, by arrival time.', unit: 'ms', value: (course) => course.ttft_p95_ms, target: 'target_ttft_ms', roles: ['disagg', 'prefill', 'agg']},
  {id: 'itl', title: 'ITL p95', about: 'Mean inter-token latency per simulated request, by arrival time.', unit: 'ms', value: (course) => course.itl_p95_ms, target: 'target_itl_ms', roles: ['disagg', 'decode', 'agg']},
];
const POLICY_DASHES = ['solid', '9px,4px', '5px,6px', '2px,4px'];
const POLICY_COLORS = ['decode', 'prefill', 'good', 'forecast', 'limit', 'fleet'];
// The data keeps the baseline names of `simulate --json`.
const BASELINE_LABELS = new Map([['clairvoyant schedule', 'oracle'], ['never short', 'overprovisioned']]);
const policyLabel = ({name}) => BASELINE_LABELS.get(name) ?? name;

class Simulated {
  constructor(data) {
    this.data = data;
    this.time = new TimeAxis({from: 0, to: data.length_s, unix_offset: null});
    this.panels = SIMULATED.filter((panel) => (!panel.roles || panel.roles.includes(data.mode)) && (panel.id !== 'pools' || data.pools))
      .map((panel) => ROLES.includes(panel.id) && data.mode !== 'disagg' ? {...panel, title: 'Replicas'} : panel);
  }

  x(values) { return values.map((_, index) => this.time.x(1000 * this.data.stretch_s * index)); }

  poolTraces() {
    const pools = this.data.pools.mix;
    return sideBySide(pools.map(({name, ready}, index) => {
      const points = [...ready, [this.data.length_s, ready.at(-1)[1]]];
      return {
        type: 'scatter', mode: 'lines', name: plain(name), x: points.map(([s]) => this.time.x(1000 * s)), y: points.map(([, count]) => count),
        hovertemplate: '%{y:,.4~g} replicas', lane: (pools.length - 1) / 2 - index,
        line: {color: look.color(POLICY_COLORS[index % POLICY_COLORS.length]), width: 2, shape: 'hv', dash: POLICY_DASHES[index % POLICY_DASHES.length]},
      };
    }));
  }

  traces(panel) {
    if (panel.id === 'pools') return this.poolTraces();
    const courses = panel.once ? this.data.courses.slice(0, 1) : this.data.courses;
    const lines = courses.map((course, index) => {
      const y = panel.value(course, this.data);
      return {
        type: 'scatter', mode: 'lines', name: plain(panel.once ? 'load' : policyLabel(course)), x: this.x(y), y, hovertemplate: `%{y:,.4~g} ${panel.unit}`,
        lane: (courses.length - 1) / 2 - index,
        line: {color: look.color(panel.once ? 'fleet' : POLICY_COLORS[index % POLICY_COLORS.length]), width: panel.steps ? 2 : 1.5, shape: panel.steps ? 'hv' : 'linear', dash: POLICY_DASHES[index % POLICY_DASHES.length]},
      };
    });
    if (!panel.target) return panel.steps ? sideBySide(lines) : lines;
    const target = this.data[panel.target];
    return [...lines, {
      type: 'scatter', mode: 'lines', name: 'target', x: [this.time.x(0), this.time.x(1000 * this.data.length_s)], y: [target, target],
      line: {color: look.color('limit'), width: 1, dash: 'dash'}, hoverinfo: 'skip',
    }];
  }

  draw(panel) {
    const traces = this.traces(panel);
    const layout = look.layout(panel.once ? 180 : 250);
    let unit = panel.unit;
    const highest = highestOf(traces);
    if (panel.steps) Object.assign(layout.yaxis, wholeTicks(highest));
    if (panel.target && highest > 8 * this.data[panel.target]) {
      Object.assign(layout.yaxis, {type: 'log', dtick: 1});
      unit += ', log scale';
    }
    drawChart(panel.id, this.time, traces, layout, unit);
  }
}

function tableCard(title, about, columns, rows) {
  return element('section', [element('h2', title), element('p', about), dataTable(title, columns, rows)], {class: 'card wide'});
}

const fixed = (value, digits) => value?.toLocaleString('en-GB', {minimumFractionDigits: digits, maximumFractionDigits: digits}) ?? '';

const COMPARED = [
  {name: 'SLO attainment', help: 'Share of requests that met both latency targets', cell: (row) => `${fixed(100 * row.attainment, 1)}%`},
  {name: 'Spread', help: 'Difference in SLO attainment between the best and the worst run', cell: (row) => `${fixed(100 * row.attainment_spread, 1)}%`},
  {name: 'TTFT p95', cell: (row) => `${fixed(row.ttft_ms[1], 0)} ms`},
  {name: 'ITL p95', cell: (row) => `${fixed(row.itl_ms[1], 1)} ms`},
  {name: 'GPU-hours', cell: (row) => fixed(row.gpu_hours, 2)},
  {name: 'vs. oracle', help: 'GPU-hours relative to a schedule that knows the load in advance', cell: (row) => fixed(row.gpu_hours_over_clairvoyant, 2)},
  {name: 'Goodput/GPU', help: 'Requests per second and GPU that met both targets', cell: (row) => fixed(row.goodput_per_gpu_rps, 2)},
  {name: 'Changes/h', cell: (row) => fixed(row.changes_per_hour, 1)},
  {name: 'Reversals/h', cell: (row) => fixed(row.reversals_per_hour, 1)},
  {name: 'Above target', help: 'Time in which most requests missed a target', cell: (row) => `${fixed(row.above_target_s, 0)} s`},
  {name: 'Unexplained', help: 'Longest time above target without a decision or a hold reason', cell: (row) => `${fixed(row.silent_hold_s, 0)} s`},
];

function comparisonCard(data) {
  const card = tableCard('Policy comparison', data.seeds === 1 ? '1 run.' : `Mean of ${data.seeds} runs. The charts show the first run.`,
    ['Policy', ...COMPARED.map((column) => ({...column, kind: 'number'}))],
    data.rows.map((row) => [[policyLabel(row), element('small', row.about)], ...COMPARED.map((column) => column.cell(row))]));
  for (const row of data.rows.filter((one) => one.policy)) {
    const causes = Object.entries(row.above_target_by_reason_s).sort((a, b) => b[1] - a[1]).map(([reason, s]) => `${reason} ${fixed(s, 0)} s`);
    if (causes.length) card.append(element('p', `Planner state while ${row.name} was above target: ${causes.join(', ')}.`));
  }
  return card;
}

function periodCard({costs}) {
  const rows = [...costs.rows.filter((row) => !row.hindsight), ...costs.rows.filter((row) => row.hindsight)];
  const saving = (row) => 'saving' in row ? `${fixed(100 * row.saving, 0)}%` : '';
  return tableCard('Cost of the period', costs.text, ['Fleet', ...['Cost', 'SLO attainment', `${costs.rows[0].name} saves`].map((name) => ({name, kind: 'number'}))],
    rows.map((row) => [[row.name, element('small', row.about)], fixed(row.cost, 2), `${fixed(100 * row.attainment, 1)}%`,
      row.hindsight ? 'yardstick' : saving(row)]));
}

function poolCards({pools, rows}) {
  if (!pools) return [];
  const numbers = (...names) => names.map((name) => ({name, kind: 'number'}));
  return [
    tableCard('Cost', pools.text, ['Fleet', ...numbers('Cost/h', 'SLO attainment', 'The mix saves')],
      rows.map((row) => [row.name, fixed(row.cost_per_hour, 2), `${fixed(100 * row.attainment, 1)}%`, row.saving ? `${fixed(100 * row.saving, 0)}%` : ''])),
    tableCard('Pools of the mix', 'Starting and draining replicas count, and those that wait for stock do not.', ['Pool', ...numbers('Price', 'Mean replicas', 'Cost/h', 'Lost replicas')],
      pools.mix.map((pool) => [pool.name, String(pool.price), fixed(pool.mean_replicas, 2), fixed(pool.cost_per_hour, 2), String(pool.lost_replicas)])),
  ];
}

function inputsCard({inputs}) {
  return tableCard('Inputs', 'What the simulation was told, measured or assumed.', ['Input', {name: 'Value', kind: 'prose'}, 'Origin', {name: 'Change with', kind: 'prose'}],
    Object.entries(inputs).map(([name, input]) => [name, String(input.value), [input.origin, element('small', input.from)], input.change]));
}

function decisionCards({data, time, panels: shown}) {
  const roles = ROLES.filter((role) => shown.some((panel) => panel.id === role));
  const columns = ['Time', ...roles.map((role) => ({name: roles.length > 1 ? capitalized(role) : 'Replicas', kind: 'number'})),
    ...data.pools ? [{name: 'Pools', kind: 'prose'}] : [], {name: 'Reason', kind: 'prose'}];
  return data.courses.filter((course) => course.decisions.length).map((course) => {
    const desired = {prefill: course.prefill[0], decode: course.decode[0]};
    const rows = course.decisions.map((decision) => {
      const changes = roles.map((role) => change({[role]: {expected: desired[role], target: decision[role] ?? null}}, role));
      for (const role of roles) desired[role] = decision[role] ?? desired[role];
      const pools = decision.pools ? [decision.pools.map(([name, count]) => `${name} ${count}`).join(', ')] : [];
      return [time.text(1000 * decision.t_s), ...changes, ...pools, reasonLabel(decision)];
    });
    return tableCard(`Decisions: ${course.name}`, `${counted(rows.length, 'decision')} in the first run.`, columns, rows);
  });
}

function verdictParagraphs({verdict}) {
  if (!verdict) return [];
  const [conclusion, ...details] = verdict.sentences;
  const {baseline, policy} = verdict;
  const figures = (fleet) => `attains ${fixed(100 * fleet.attainment, 1)}% on ${fixed(fleet.gpu_hours, 2)} GPU-hours`;
  return [element('p', [element('strong', conclusion)]),
    element('p', `The comparison is with ${baseline.title}: ${baseline.name} (${baseline.about}). It ${figures(baseline)}, and ${policy.name} ${figures(policy)}.`),
    element('p', details.join(' '))];
}

function drawSimulation(data) {
  const simulated = new Simulated(data);
  document.title = 'Dynaplan simulation';
  document.querySelector('h1').textContent = 'Dynaplan simulation';
  document.getElementById('run').textContent = [data.workload, data.trace?.text, data.mode, data.engines, `startup time ${data.startup_s} s`].filter(Boolean).join('  ·  ');
  document.getElementById('figures').replaceChildren();
  const notes = document.getElementById('notes');
  notes.replaceChildren(...verdictParagraphs(data), ...data.notes.map((note) => element('p', note)));
  notes.hidden = !notes.children.length;
  document.getElementById('panels').replaceChildren(...poolCards(data), comparisonCard(data), periodCard(data), ...simulated.panels.map(chartCard), inputsCard(data),
    ...decisionCards(simulated));
  connectReset(simulated.time);
  return () => simulated.panels.forEach((panel) => simulated.draw(panel));
}
