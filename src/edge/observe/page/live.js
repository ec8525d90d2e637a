// The page on a running planner: the state at the top, pushed by the server with each tick, and the panels, whose data are asked for
// when the state says that something has happened.

const LIVE_STATES = {
  loading: 'Connecting to the planner',
  empty: 'Waiting for the first tick',
  live: 'Live',
  paused: 'Charts frozen; the status is still live',
  stale: 'Stale',
  disconnected: 'Disconnected',
};

class Live {
  constructor() {
    this.report = null;  // what drawReport gave
    this.state = null;  // the newest one
    this.data = null;  // the newest response of /v1/run, also while the charts are paused
    this.row = null;  // the model's newest row of /v1/status
    this.earlier = [];  // the last stored decisions before the data begin
    this.past = new HistoryView(() => this.paused);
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
    span.onchange = () => {
      this.past.followMenu();
      if (this.data) this.take(this.data);
      this.zoom();
    };
    document.addEventListener('visibilitychange', () => this.refresh());
    setInterval(() => this.show(), 1000);
    followUsage();
    this.listen();
    this.show();
  }

  // The browser connects again by itself, unless the server refused.
  listen() {
    const events = new EventSource('v1/events');
    events.addEventListener('state', (event) => {
      this.connected = true;
      this.heard = Date.now();
      this.state = JSON.parse(event.data);
      this.wanted = this.state.tick_at !== null;
      this.show();
      this.refresh();
    });
    events.onerror = () => {
      this.connected = false;
      this.show();
      if (events.readyState === EventSource.CLOSED) setTimeout(() => this.listen(), 3000);
    };
  }

  // One question at a time; a page that nobody looks at asks none.
  async refresh() {
    if (!this.wanted || this.asking || document.hidden) return;
    this.asking = true;
    this.wanted = false;
    try {
      const [answer, status] = await Promise.all([fetch('v1/run'), fetchJson('v1/status')]);
      this.row = status?.deployments[0] ?? null;
      if (answer.ok) this.take(await answer.json());
    } catch {
      this.connected = false;  // the stream's end says the same
    }
    this.asking = false;
    this.show();
  }

  // The data end at the last tick, before its decision was published. The state already has that decision.
  addPublication({decisions}) {
    const [last, newest] = [decisions.at(-1), this.state?.decision];
    if (!last || !newest || last.advised || last.refused || last.decision_id !== undefined) return;
    if (decisions.some((decision) => decision.decision_id === newest.decision_id)) return;
    last.decision_id = newest.decision_id;
    if (newest.state !== 'published') last.outcome = newest.state;
  }

  async readEarlier(begin) {
    const answer = await fetchJson(`v1/history?last=32d&to=${begin}&limit=${OVERVIEW_ROWS}`);
    this.earlier = answer?.deployments[0].decisions ?? [];
    writeRecentDecisions(new Run(this.data), this.earlier);
  }

  take(data) {
    if (data.run.from !== this.data?.run.from) this.readEarlier(data.run.from);
    this.addPublication(data);
    this.data = data;
    writeRecentDecisions(new Run(data), this.earlier);
    if (this.paused || this.past.period) return;
    if (this.report) return this.report.take(data);
    this.report = drawReport(data, 'totals');
    this.zoom();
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
    const warnings = name === 'live' ? problemsOf(this.state).length : 0;
    let text = LIVE_STATES[name];
    if (warnings) text += `, ${counted(warnings, 'warning')}`;
    if (name === 'disconnected') text += `: last update ${duration(Math.ceil(age))} ago; reconnecting`;
    if (name === 'stale') text += `: last tick ${duration(Math.round(this.silence()))} ago`;
    const level = warnings ? 'warn' : {live: 'good', stale: 'bad', disconnected: 'bad'}[name] ?? 'none';
    fill('connection', [element('p', text, {class: 'state', 'data-level': level})]);
    if (this.state) writeStatus(this.state, this.data, this.row, this.state.now + (this.connected ? age : 0));
  }

  redraw() {
    this.show();
    if (this.data) writeRecentDecisions(new Run(this.data), this.earlier);
    this.past.redraw();
    if (this.report && !this.past.period) this.report.redraw();
  }
}

function startLive() {
  const live = new Live();
  live.start();
  return live;
}
