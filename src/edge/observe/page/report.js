// Puts a run on the page. Panels are drawn one at a time, visible ones first, so that the page responds at once.

const config = {displayModeBar: false, responsive: true, doubleClick: 'reset'};

// A live update redraws an off-screen panel at most this often.
const OFF_SCREEN_REDRAW_MS = 30000;

const panelText = (run, value) => typeof value === 'function' ? value(run) : value;

const panelTraces = (run, panel) => panel.needs && !['', ...ROLES].some((role) => run.line(panel.needs, role)) ? [] : panel.traces(run);

function panelCard(panel) {
  const chart = element('div', [], {class: 'chart', role: 'img'});
  return element('section', [element('h2'), element('p'), chart], {class: panel.wide ? 'card wide' : 'card', id: panel.id});
}

// Labels the panels and reserves their space. Panels without data are hidden and listed in one folded section.
function arrangePanels(run, shown) {
  const empty = [];
  // The traces are only counted here, so their timestamps need no formatting.
  const probe = Object.assign(Object.create(run), {x: (line) => line.t});
  for (const panel of shown) {
    const card = document.getElementById(panel.id);
    const [heading, caption, chart] = card.children;
    const [title, about] = [panel.title, panel.about].map((value) => panelText(run, value));
    heading.textContent = title;
    caption.textContent = about;
    chart.setAttribute('aria-label', `${title}. ${about}`);
    chart.style.minHeight = `${panelHeight(run, panel)}px`;
    card.hidden = !panelTraces(probe, panel).length;
    if (card.hidden) {
      if (chart.dataset.drawn === 'yes') Plotly.purge(chart);
      run.time.plots.delete(chart);
      chart.dataset.drawn = 'unknown';
      empty.push(element('li', [element('strong', `${title}: `), panel.unknown]));
    } else if (chart.dataset.drawn === 'unknown') {
      delete chart.dataset.drawn;
    }
  }
  fill('empty', empty.length ? [element('summary', `${counted(empty.length, 'chart')} without data`), element('ul', empty)] : []);
}

function panelHeight(run, panel) {
  const rows = panel.rows ? new Set(panel.rows(run).map(rowName)).size : 0;
  return rows ? 48 + 26 * rows : panel.height || 230;
}

const wholeTicks = (highest) => highest < 8 ? {dtick: 1} : {};

function panelLayout(run, panel, traces) {
  const layout = look.layout(panelHeight(run, panel));
  layout.hovermode = panel.hover || 'x unified';
  layout.showlegend = !panel.rows;
  layout.legend.uirevision = 'keep';  // lines that the user hid stay hidden
  layout.hoverdistance = 30;
  layout.barmode = 'overlay';
  let unit = panelText(run, panel.unit);
  const stacked = traces.some((trace) => trace.stackgroup);
  const highest = stacked ? sumOf(traces, (trace) => highestOf([trace])) : panel.whole || panel.latency ? highestOf(traces) : 0;
  if (panel.whole) Object.assign(layout.yaxis, wholeTicks(highest));  // of replicas and GPUs there are no halves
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
  return layout;
}

function drawPanel(run, panel) {
  const card = document.getElementById(panel.id);
  const chart = card.querySelector('.chart');
  if (!card.offsetParent) return;  // it is hidden
  const traces = panelTraces(run, panel);
  // The width changes when a neighbor appears.
  Plotly.react(chart, panel.whole ? sideBySide(traces) : traces, {...panelLayout(run, panel, traces), width: chart.clientWidth}, {...config, responsive: false});
  if (!panel.timeless && !run.time.plots.has(chart)) run.time.add(chart);
  chart.dataset.drawn = 'yes';
}

// Draws panels one after the other, so that the first is seen while the next is drawn. Those near the window come first.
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
  }

  go() {
    if (this.busy) return;
    const due = this.panels.filter((panel) => this.due.has(panel) && !document.getElementById(panel.id).hidden);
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
      if (!document.querySelector(`#${panel.id} .hovertext`)) this.due.add(panel);
    }
    this.go();
  }
}

// Gives what draws it again: in another look, or with what the run has become. `totalsId` names the place of the key figures.
function drawReport(data, totalsId) {
  const run = new Run(data);
  const shown = panels.filter((panel) => !(panel.hidden && panel.hidden(run)));
  const write = () => {
    writeRun(run);
    fill(totalsId, keyFigures(run).map((figure) => tile(...figure)));
    writeNotes(run);
    writePools(run);
    writeDecisions(run);
    arrangePanels(run, shown);
  };
  document.getElementById('panels').replaceChildren(...shown.map(panelCard));
  const queue = new PanelQueue(run, shown);
  const drawAll = () => {
    queue.drawnAt.clear();
    queue.again();
  };
  window.addEventListener('resize', drawAll);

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
