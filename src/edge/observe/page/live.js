// The page on a running planner: the state at the top, pushed by the server with each tick, and the panels, whose data are asked for
// when the state says that something has happened.

// The planner sends its state at least every 10 s.
const LONGEST_SILENCE_S = 25;
// Between the time of a tick and the wall clock.
const CLOCK_SLACK_MS = 500;
const LIVE_CHARTS_S = 4 * 3600;

const LIVE_STATES = {
  loading: 'Connecting to the planner',
  empty: 'Waiting for the first tick',
  live: 'Live',
  paused: 'Charts frozen; the status is still live',
  stale: 'Stale',
  disconnected: 'Disconnected',
  stopped: 'Not running',
};

class Live {
  constructor() {
    this.report = null;  // what drawReport gave
    this.state = null;  // the newest one
    this.data = null;  // the newest response of /v1/run, also while the charts are paused
    this.row = null;  // the model's newest row of /v1/status
    this.earlier = {decisions: [], run: null};  // what is stored of the time before the data begin
    this.stopped = null;  // while the model does not run: {record, now} from the root's /v1/status
    this.error = '';  // why the newest data are missing
    this.past = new HistoryView(() => this.paused);
    this.engines = new EngineView(() => this.paused);
    this.heard = Date.now();
    this.connected = false;
    this.paused = false;
    this.asking = false;
    this.wanted = false;  // something has happened since the data were asked for
  }

  start() {
    document.title = servedDeployment ? `Dynaplan: ${servedDeployment}` : 'Dynaplan';
    document.querySelector('h1').textContent = document.title;
    document.getElementById('now').hidden = false;
    document.getElementById('all-models').hidden = !servedDeployment;
    document.querySelector('#fold-cost > summary').after(document.getElementById('period'));
    const pause = document.getElementById('pause');
    pause.hidden = false;
    pause.onclick = () => {
      this.paused = !this.paused;
      pause.textContent = this.paused ? 'Unfreeze charts' : 'Freeze charts';
      pause.setAttribute('aria-pressed', this.paused);
      if (this.data) this.take(this.data);
      this.show();
    };
    const span = document.getElementById('span');
    span.hidden = false;
    if (!this.past.period) choices.keep(span, (value) => !HISTORY_PERIODS.some(([period]) => period === value));
    span.onchange = () => {
      this.past.followMenu();
      if (this.data) this.take(this.data);
      this.zoom();
    };
    document.addEventListener('visibilitychange', () => this.refresh());
    setInterval(() => this.show(), 1000);
    this.redrawUsage = followUsage();
    this.listen();
    this.show();
  }

  // The browser connects again by itself, unless the server refused.
  listen() {
    const events = new EventSource('v1/events');
    events.addEventListener('state', (event) => {
      this.connected = true;
      this.setStopped(null);
      this.heard = Date.now();
      this.state = JSON.parse(event.data);
      this.wanted = this.state.tick_at !== null;
      this.show();
      this.refresh();
    });
    events.onerror = () => {
      this.connected = false;
      this.show();
      if (events.readyState === EventSource.CLOSED) this.lookUp().then(() => setTimeout(() => this.listen(), 3000));
    };
  }

  // The root also knows the models that do not run.
  async lookUp() {
    const {data: status} = servedDeployment ? await askPlanner('../../v1/status') : {};
    if (!status || status.deployments.some(({name}) => name === servedDeployment)) return;
    this.heard = Date.now();
    this.setStopped({record: status.models.find(({name}) => name === servedDeployment), now: status.now});
    this.show();
  }

  setStopped(stopped) {
    this.stopped = stopped;
    document.getElementById('pause').hidden = stopped !== null;
    this.past.setStopped(stopped !== null);
  }

  // One question at a time; a page that nobody looks at asks none.
  async refresh() {
    if (!this.wanted || this.asking || document.hidden) return;
    this.asking = true;
    this.wanted = false;
    this.engines.refresh();
    const [run, status] = await Promise.all([askPlanner('v1/run'), askPlanner('v1/status')]);
    this.asking = false;
    this.row = status.data?.deployments[0] ?? null;
    this.error = this.data ? run.error ?? '' : '';
    if (run.data) this.take(run.data);
    this.show();
  }

  // The data end at the last tick, before its decision was published. The state has that decision, unless it was refused.
  addPublication({decisions, run}) {
    const [last, newest] = [decisions.at(-1), this.state?.decision];
    if (!last || !newest || last.advised || last.refused || last.decision_id !== undefined) return;
    const proposedAt = new TimeAxis(run).at(last.t);
    if (!(Date.parse(newest.published_at) >= proposedAt - CLOCK_SLACK_MS)) return;
    if (decisions.some((decision) => decision.decision_id === newest.decision_id)) return;
    last.decision_id = newest.decision_id;
    if (newest.state !== 'published') last.outcome = newest.state;
  }

  async readEarlier({from, to}) {
    const asked = [`last=32d&limit=${OVERVIEW_ROWS}`, ...(to - from < LIVE_CHARTS_S ? [`from=${to - LIVE_CHARTS_S}&limit=1&lines`] : [])];
    const [decided, drawn] = await Promise.all(asked.map((query) => askPlanner(`v1/history?${query}&to=${from}`, LEDGER_WAIT_S)));
    if (from !== this.data.run.from) return;
    const run = drawn?.data ? new Run(pastRunData(drawn.data)) : null;
    // The last step before a first start can have this planner's own first seconds.
    const hasLines = run?.data.lines.some(({t}) => run.time.at(t[0]) < 1000 * (from - run.data.resolution_s));
    this.earlier = {decisions: decided.data?.deployments[0].decisions ?? [], run: hasLines ? run : null};
    this.take(this.data);
  }

  take(data) {
    if (data.run.from !== this.data?.run.from) this.readEarlier(data.run);
    this.addPublication(data);
    this.data = data;
    writeRecentDecisions(new Run(data), this.earlier.decisions);
    if (this.paused || this.past.period) return;
    const isFirst = !this.report;
    this.report ??= drawReport(data, 'totals');
    const {run} = this.report;
    const {run: earlier} = this.earlier;
    run.earlier = earlier;
    run.time.earliest = earlier ? earlier.time.at(Math.min(...earlier.data.lines.map(({t}) => t[0]))) : Infinity;
    if (isFirst) this.zoom(); else this.report.take(data);
  }

  zoom() {
    if (!this.report || this.past.period) return;
    this.report.run.time.span = 1000 * Number(document.getElementById('span').value) || null;
    this.report.run.time.zoom(null);
    this.report.redraw();
  }

  // Seconds since the last tick, by the planner's clock as it was then and ours since.
  silence() {
    const since = (Date.now() - this.heard) / 1000;
    return this.state && this.state.tick_at !== null ? this.state.now - this.state.tick_at + since : since;
  }

  name() {
    if (this.stopped) return Date.now() - this.heard > 1000 * ANSWER_WAIT_S ? 'disconnected' : 'stopped';
    if (Date.now() - this.heard > 1000 * LONGEST_SILENCE_S) return 'disconnected';
    if (!this.connected) return this.state ? 'disconnected' : Date.now() - this.heard > 3000 ? 'disconnected' : 'loading';
    if (this.silence() > Math.max(15, 3 * this.state.tick_every_s)) return 'stale';
    if (!this.data) return 'empty';
    return this.paused ? 'paused' : 'live';
  }

  show() {
    const name = this.name();
    const section = document.getElementById('now');
    section.dataset.state = name;
    document.body.classList.toggle('old', name === 'stale' || name === 'disconnected');
    const age = (Date.now() - this.heard) / 1000;
    const conditions = (this.stopped ? this.stopped.record : this.state)?.conditions ?? [];
    const problems = ['live', 'paused', 'empty', 'stopped'].includes(name) ? problemsIn(conditions) : [];
    let text = LIVE_STATES[name];
    if (name === 'stopped') text += `: ${this.stopped.record?.state ?? 'unknown model'}`;
    else if (problems.length) text += `, ${counted(problems.length, 'problem')}`;
    if (name === 'disconnected') text += `: last update ${duration(Math.ceil(age))} ago; reconnecting`;
    if (name === 'stale') text += `: last tick ${duration(Math.round(this.silence()))} ago`;
    const level = problems.length ? levelOf(problems) : {live: 'good', stale: 'bad', disconnected: 'bad'}[name] ?? 'none';
    fill('connection', [element('p', text, {class: 'state', 'data-level': level})]);
    if (this.stopped) writeStopped(this.stopped);
    else if (this.state) writeStatus(this.state, this.row, this.state.now + (this.connected ? age : 0), this.error);
  }

  redraw() {
    this.show();
    if (this.data) writeRecentDecisions(new Run(this.data), this.earlier.decisions);
    this.past.redraw();
    this.redrawUsage();
    this.engines.redraw();
    if (this.report && !this.past.period) this.report.redraw();
  }
}

function startLive() {
  const live = new Live();
  live.start();
  return live;
}
