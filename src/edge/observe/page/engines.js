// A running model's engines side by side: each one's pass time as a curve through its measured passes, and a table.

const ENGINE_ROWS = 50;
// A large fleet has a long answer, and what the planner has learned changes slowly.
const ENGINES_EVERY_MS = 5000;

const BATCH_NAMES = {requests: 'requests', prompt_tokens: 'prompt tokens'};

const markedFigure = (figure) => figure ? `${figure.measured ? '' : '~'}${number(figure.value)}` : '–';
const capacityRange = ({rps_min: least, rps_max: most}) => most ? `${number(least)} to ${number(most)}` : '–';

function engineLabel(engine, list) {
  return engine.worker_id + (list.some(({dp_rank: rank}) => rank) ? `/${engine.dp_rank}` : '') + (engine.silent ? ' (silent)' : '');
}

function passTraces(list, phase, unit) {
  return list.filter((engine) => engine[phase].passes).flatMap((engine, i) => {
    const {passes, curve = [], curve_min: fastest = [], curve_max: slowest = []} = engine[phase];
    const name = plain(engineLabel(engine, list));
    const [from, to] = [passes[0][0], passes.at(-1)[0]];
    const trace = (points, what, more) => ({
      type: 'scatter', name, legendgroup: name, showlegend: false, x: points.map(([batch]) => batch), y: points.map(([, ms]) => ms),
      hovertemplate: `%{x:,.4~g} ${unit}: %{y:,.3~g} ms ${what}<extra>%{fullData.name}</extra>`, ...more,
    });
    const line = (isPart, dash) => trace(curve.filter(([batch]) => isPart(batch)), 'by the model',
      {mode: 'lines', line: {color: look.color(`pool-${i}`), width: 1.8, dash}});
    return [
      trace([...fastest, ...[...slowest].reverse()], '',
        {mode: 'none', fill: 'toself', fillcolor: look.faint(`pool-${i}`, 0.12), hoverinfo: 'skip', hovertemplate: null}),
      trace(passes, 'measured', {mode: 'markers', showlegend: true, marker: {color: look.faint(`pool-${i}`, 0.6), size: 6}}),
      line((batch) => batch >= from && batch <= to, 'solid'), line((batch) => batch <= from, 'dot'), line((batch) => batch >= to, 'dot'),
    ];
  });
}

// The speed and the capacity are those of the whole engine, so only its first table has them.
function passTable(list, phase, {batches}, isFirst) {
  const ifPools = (cell) => list.some(({pool}) => pool) ? [cell] : [];
  const ifFirst = (...cells) => isFirst ? cells : [];
  const columns = [
    'Engine', ...ifPools('Pool'), ...numberColumns(...batches.map((batch) => `At ${grouped.format(batch)}`), 'Largest batch'),
    ...ifFirst({name: 'Speed', kind: 'number', help: 'Relative to the median engine'},
               {name: 'Requests/s', kind: 'number', help: 'Its capacity within the targets'},
               {name: 'Range', kind: 'number', help: 'Holds the true capacity about nine times in ten'}, 'Bottleneck'),
  ];
  return dataTable(`${capitalized(phase)} passes`, columns, list.slice(0, ENGINE_ROWS).map((engine) => [
    engineLabel(engine, list), ...ifPools(engine.pool ?? '–'), ...engine[phase].pass_ms.map(markedFigure),
    engine[phase].largest_batch === null ? '–' : grouped.format(engine[phase].largest_batch),
    ...ifFirst(markedFigure(engine.speed), markedFigure(engine.capacity_rps), capacityRange(engine), engine.bottleneck ?? '–'),
  ]));
}

function passCard(phase) {
  const id = `passes-${phase}`;
  if (!document.getElementById(id)) {
    const card = chartCard({id, title: `${capitalized(phase)} passes by engine`, about: ''});
    card.append(element('div', [], {id: `${id}-table`}));
    document.getElementById('engine-passes').append(card);
  }
  return document.getElementById(id);
}

function drawPasses({engines: list, note: remark}, phase, scale, isFirst) {
  const card = passCard(phase);
  const unit = BATCH_NAMES[scale.unit];
  const traces = passTraces(list, phase, unit);
  const charted = traces.filter(({showlegend}) => showlegend).length;
  card.querySelector('p').textContent = [
    traces.length ? "Dots are measured passes, and lines are each engine's model, dotted beyond its passes." : '',
    list.some((engine) => engine[phase].curve_min) ? 'Each band holds the true time about nine times in ten.' : '', scale.note,
    charted && charted < list.length ? `The chart has ${charted} of ${counted(list.length, 'engine')}.` : '',
  ].filter(Boolean).join(' ');
  const cut = list.length > ENGINE_ROWS ? ` These are the ${ENGINE_ROWS} slowest; dynaplan status --engines lists all.` : '';
  const legend = `Times are in ms, by ${unit} in a pass. A ~ marks an estimate that no measured pass confirms.${cut}`;
  fill(`${card.id}-table`, [...(list.length ? [passTable(list, phase, scale, isFirst), element('p', legend)] : []),
                            ...(isFirst && remark ? [element('p', remark)] : [])]);
  const chart = card.querySelector('.chart');
  chart.hidden = !traces.length;
  chart.dataset.drawn = traces.length ? 'yes' : 'unknown';
  if (chart.hidden) return;
  const layout = {...look.layout(300 + legendRoom(traces)), hovermode: 'closest', showlegend: true, width: chart.clientWidth};
  Object.assign(layout.legend, {uirevision: 'keep', tracegroupgap: 0});
  layout.margin.b = 40;
  layout.yaxis.title.text = 'ms';
  Object.assign(layout.xaxis, {rangemode: 'tozero', fixedrange: true, title: {...layout.xaxis.title, text: `${unit} per pass`}});
  Plotly.react(chart, traces, layout, {...config, responsive: false});
}

// Asks the planner only while the fold is open.
class EngineView {
  constructor(isFrozen) {
    this.isFrozen = isFrozen;
    this.roles = {};
    this.askedAt = 0;
    this.asking = false;
    this.area = element('div', element('div', [], {id: 'engine-error', class: 'wide', hidden: ''}), {id: 'engine-passes', class: 'panels wide'});
    const fold = document.getElementById('fold-engines');
    fold.querySelector('.panels').prepend(this.area);
    fold.addEventListener('toggle', () => this.refresh());
    new ResizeObserver(() => requestAnimationFrame(() => this.redraw())).observe(fold.querySelector('summary'));
    window.addEventListener('beforeprint', () => this.redraw());
  }

  async refresh() {
    const isDue = !this.askedAt || (!this.isFrozen() && Date.now() - this.askedAt >= ENGINES_EVERY_MS);
    if (this.asking || isFolded(this.area) || !isDue) return;
    this.asking = true;
    const {data, error} = await askPlanner('v1/engines?passes');
    this.asking = false;
    this.askedAt = Date.now();
    this.roles = data?.deployments[0].roles ?? this.roles;
    fill('engine-error', error ? [note(`The pass times are not up to date: ${error}.`, 'warn')] : []);
    if (!this.area.querySelector('.hovertext')) this.redraw();
  }

  redraw() {
    if (isFolded(this.area)) return;
    const drawn = Object.values(this.roles).flatMap((role) => Object.entries(role.scales).map(([phase, scale], i) => {
      drawPasses(role, phase, scale, i === 0);
      return passCard(phase);
    }));
    for (const card of this.area.querySelectorAll('section')) if (!drawn.includes(card)) card.remove();
  }
}
