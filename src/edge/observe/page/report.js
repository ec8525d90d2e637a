// Puts a run on the page. Panels are drawn one at a time, visible ones first, so that the page responds at once.

const config = {displayModeBar: false, responsive: true, doubleClick: 'reset'};

// A live update redraws an off-screen panel at most this often.
const OFF_SCREEN_REDRAW_MS = 30000;

const panelText = (run, value) => typeof value === 'function' ? value(run) : value;

const panelTraces = (run, panel) => panel.needs && !['', ...ROLES].some((role) => run.line(panel.needs, role)) ? [] : panel.traces(run);

function panelCard(panel) {
  if (panel.share) return stackedCard(panel);
  const chart = element('div', [], {class: 'chart', role: 'img'});
  return element('section', [element('h2'), element('p'), chart], {class: panel.wide ? 'card wide' : 'card', id: panel.id});
}

// Labels the panels and reserves their space. Panels without data are hidden and listed in one folded section.
function arrangePanels(run, shown) {
  const empty = [];
  const missing = [];
  // The traces are only counted here, so their timestamps need no formatting.
  const probe = Object.assign(Object.create(run), {x: (line) => line.t});
  for (const panel of shown) {
    const card = document.getElementById(panel.id);
    const [heading, caption, chart] = card.querySelectorAll('h2, p, .chart');
    const [title, about, unknown] = [panel.title, panel.about, panel.unknown].map((value) => panelText(run, value));
    heading.textContent = title;
    caption.textContent = about;
    chart.setAttribute('aria-label', `${title}. ${about}`);
    if (!panel.share) chart.style.minHeight = `${panelHeight(run, panel)}px`;
    card.hidden = !panelTraces(probe, panel).length;
    if (card.hidden) {
      if (chart.dataset.drawn === 'yes') Plotly.purge(chart);
      run.time.plots.delete(chart);
      chart.dataset.drawn = 'unknown';
      empty.push(element('li', [element('strong', `${title}: `), unknown]));
      if (panel.share) missing.push(element('div', [element('strong', `${title}: `), unknown]));
    } else if (chart.dataset.drawn === 'unknown') {
      delete chart.dataset.drawn;
    }
  }
  fill('first-missing', missing);
  fill('empty', empty.length ? [element('summary', `${counted(empty.length, 'chart')} without data`), element('ul', empty)] : []);
}

function panelHeight(run, panel) {
  const rows = panel.rows ? new Set(panel.rows(run).map(rowName)).size : 0;
  return rows ? 48 + 26 * rows : 230;
}

const wholeTicks = (highest, most = 8) => highest < most ? {dtick: 1} : highest < 2 * most ? {dtick: 2} : {};

function panelLayout(run, panel, traces) {
  const layout = look.layout(panelHeight(run, panel) + (panel.rows ? 0 : legendRoom(traces)));
  layout.hovermode = panel.hover || 'x unified';
  layout.showlegend = !panel.rows;
  layout.legend.uirevision = 'keep';  // lines that the user hid stay hidden
  layout.hoverdistance = 30;
  layout.barmode = 'overlay';
  let unit = panelText(run, panel.unit);
  const stacked = traces.some((trace) => trace.stackgroup);
  const highest = stacked ? sumOf(traces, (trace) => highestOf([trace])) : panel.whole || panel.latency ? highestOf(traces) : 0;
  if (panel.whole) Object.assign(layout.yaxis, wholeTicks(highest, panel.share ? 5 : 8));  // of replicas and GPUs there are no halves
  if (panel.range) layout.yaxis.range = panel.range(traces);
  // A queue of a minute would press the target to the ground.
  const target = panel.latency ? run.data.run[`target_${panel.id}_ms`] : null;
  if (target && highest > 8 * target) {
    Object.assign(layout.yaxis, {type: 'log', dtick: 1});
    unit += ', log scale';
  }
  if (unit) layout.yaxis.title = {...layout.yaxis.title, text: unit};
  if (panel.rows) {
    Object.assign(layout.yaxis, {type: 'category', showgrid: false, rangemode: 'normal'});
    layout.margin.l = 14 + 6.3 * Math.max(...run.data.spans.map((row) => rowName(row).length));
  }
  if (!panel.timeless) Object.assign(layout.xaxis, run.time.layout());
  if (panel.rows && innerWidth <= 600) Object.assign(layout.xaxis, {nticks: 2, tickangle: 0});  // the names leave little room
  const own = panel.layout ? panel.layout(run) : {};
  if (own.xaxis) Object.assign(layout.xaxis, own.xaxis, {title: {...layout.xaxis.title, ...own.xaxis.title}, fixedrange: true});
  if (own.xaxis) layout.margin.b = 40;
  layout.shapes = own.shapes ?? [];
  return panel.share ? stackLayout(layout, document.getElementById(panel.id), traces) : layout;
}

function drawPanel(run, panel) {
  const card = document.getElementById(panel.id);
  const chart = card.querySelector('.chart');
  if (isFolded(card) || !card.offsetParent) return;  // it is hidden
  const traces = panelTraces(run, panel);
  // The width changes when a neighbor appears.
  Plotly.react(chart, panel.whole ? sideBySide(traces) : traces, {...panelLayout(run, panel, traces), width: chart.clientWidth}, {...config, responsive: false});
  if (!panel.timeless && !run.time.plots.has(chart)) {
    run.time.add(chart);
    if (panel.id === 'replicas') explainOnHover(chart);
  }
  chart.dataset.drawn = 'yes';
}

const chartOf = (panel) => document.querySelector(`#${panel.id} .chart`);
const fitsCard = (chart) => chart.layout?.width === chart.clientWidth && chart.layout.height === chart.clientHeight;

// Draws panels one after the other, so that the first is seen while the next is drawn. Those near the window come first,
// and folded ones wait until they are opened.
class PanelQueue {
  constructor(run, panels) {
    this.run = run;
    this.panels = panels;
    this.near = new Set();
    this.due = new Set(panels);
    this.drawnAt = new Map();
    this.busy = false;
    const observer = new IntersectionObserver((entries) => {
      for (const entry of entries) {
        const panel = panels.find((one) => one.id === entry.target.id);
        if (entry.isIntersecting) this.near.add(panel); else this.near.delete(panel);
      }
      this.go();
    }, {rootMargin: '400px'});
    for (const panel of panels) observer.observe(document.getElementById(panel.id));
    const resized = new ResizeObserver((entries) => this.soon((chart) => entries.some(({target}) => target === chart) && !fitsCard(chart)));
    for (const panel of panels) resized.observe(chartOf(panel));
    document.addEventListener('toggle', ({target}) => this.soon((chart) => target.contains(chart)), true);
  }

  // Draws the chosen charts anew, also off screen.
  soon(isChosen) {
    for (const panel of this.panels.filter((one) => isChosen(chartOf(one)))) {
      this.due.add(panel);
      this.drawnAt.delete(panel);
    }
    this.go();
  }

  go() {
    if (this.busy) return;
    const due = this.panels.filter((panel) => this.due.has(panel) && !document.getElementById(panel.id).hidden && !isFolded(chartOf(panel)));
    const outdated = (panel) => Date.now() - (this.drawnAt.get(panel) ?? 0) > OFF_SCREEN_REDRAW_MS;
    const next = due.find((panel) => !this.drawnAt.has(panel) && this.near.has(panel)) ?? due.find(outdated) ??
                 due.find((panel) => this.near.has(panel));
    if (!next) return;
    this.busy = true;
    setTimeout(() => {
      this.due.delete(next);
      this.drawnAt.set(next, Date.now());
      drawPanel(this.run, next);
      this.busy = false;
      this.go();
    });
  }

  // All of them anew. One whose label is being read is left until the next time.
  again() {
    for (const panel of this.panels) {
      if (!document.querySelector(`#${panel.id} .hovertext, body:has(#explained:not([hidden])) #${panel.id}:hover`)) this.due.add(panel);
    }
    this.go();
  }
}

// Gives what draws it again: in another look, or with what the run has become. `totalsId` names the place of the key figures.
function drawReport(data, totalsId) {
  const run = new Run(data);
  const shown = panels.filter((panel) => !(panel.hidden && panel.hidden(run)));
  let linked = !location.hash;
  const write = () => {
    writeRun(run);
    fill(totalsId, keyFigures(run).map((figure) => tile(...figure)));
    writeNotes(run);
    writePools(run);
    writeDecisions(run);
    arrangePanels(run, shown);
    linked ||= unfoldLinked(location.hash);
  };
  document.getElementById('first-charts').prepend(...shown.map(panelCard));
  fillFolds();
  const queue = new PanelQueue(run, shown);
  const drawAll = () => {
    queue.drawnAt.clear();
    queue.again();
  };
  window.addEventListener('beforeprint', () => shown.forEach((panel) => drawPanel(run, panel)));

  connectReset(run.time);
  return {
    run,
    redraw: () => {
      write();
      drawAll();
    },
    take: (newer) => {
      run.take(newer);
      write();
      queue.again();
    },
  };
}
