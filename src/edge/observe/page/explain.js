// What happened, in words. Everything that comes from outside goes through plain(): the plot library reads a little HTML.

const plain = (text) => String(text).replace(/&/g, '&amp;').replace(/</g, '&lt;').replace(/>/g, '&gt;');

// Made once: a formatter costs far more than a number.
const grouped = new Intl.NumberFormat('en-GB', {maximumFractionDigits: 4});
const number = (value, digits = 3) => grouped.format(Number(value.toPrecision(digits)));

// In the two largest units, rounded to the smaller one. A day is 24 h: that is how people speak of a run.
function duration(seconds) {
  const days = seconds >= 2 * 86400;
  const step = days ? 3600 : seconds >= 3600 ? 60 : 1;
  const whole = step * Math.round(seconds / step);
  const hours = Math.floor(whole / 3600);
  const parts = [[days ? Math.floor(hours / 24) : 0, 'd'], [days ? hours % 24 : hours, 'h'], [Math.floor(whole / 60) % 60, 'min'], [whole % 60, 's']];
  const from = parts.findIndex(([count]) => count > 0);
  if (from < 0) return seconds > 0 ? `${number(seconds, 2)} s` : '0 s';
  return parts.slice(from, from + 2).filter(([count]) => count > 0).map(([count, unit]) => `${count} ${unit}`).join(' ');
}

// Rounds down, so that only a full share reads 100%.
const percentText = (share) => `${grouped.format(Math.floor(1000 * share + 1e-6) / 10)}%`;

const UNKNOWN_ATTAINMENT = 'A router may be holding requests back from the engines, and Dynaplan cannot see its queue. Set traffic.scrape_urls to the frontends.';

const counted = (count, noun) => `${grouped.format(count)} ${noun}${count === 1 ? '' : 's'}`;
const capitalized = (text) => text[0].toUpperCase() + text.slice(1);

const ROLES = ['prefill', 'decode'];

// "3 → 5", or "5" where nothing changes; empty where the decision has no opinion on the role.
function change(decision, role) {
  const side = decision[role];
  if (!side || side.target === null) return '';
  const before = side.expected ?? side.ready;
  if (before === side.target) return String(side.target);
  return `${before ?? '?'} → ${side.target}`;
}

const grows = (decision, role) => {
  const side = decision[role];
  return Math.sign(side.target - (side.expected ?? side.ready ?? side.target));
};

const presentReason = (decision) => decisionReason(decision, ROLES.some((role) => change(decision, role) && grows(decision, role) > 0));

function fate(decision) {
  if (decision.advised) return 'dry run';
  if (decision.refused === 'not_ready' && decision.decision_id === undefined) return 'postponed';
  if (decision.refused && decision.decision_id === undefined) return `refused: ${decision.refused}`;
  if (decision.decision_id === undefined) return 'not published';
  const after = decision.outcome_t === undefined ? '' : ` after ${duration((decision.outcome_t - decision.t) / 1000)}`;
  return `#${decision.decision_id} ${decision.outcome ? decision.outcome.replace('_', ' ') + after : 'pending'}`;
}

const DEMAND_SOURCES = {
  measured: 'measured work', saturation: 'saturated engines', recurrence: 'a recurring pattern', predictor: 'the load predictor',
  traffic: 'traffic metrics', unserved: 'queued or rejected requests', bursts: 'earlier peaks', idle: 'idle engines', unknown: 'incomplete data',
};
const BOTTLENECKS = {itl: 'the ITL target', ttft: 'the TTFT target', sequences: 'the maximum batch size', kv_cache: 'the KV cache'};
const SYMPTOM_SHARES = {
  rejections: 'of the requests are rejected', late_requests: 'of the served requests are late',
  traffic_count: 'of the counted traffic does not reach the engines',
};
const SAFETY_LIMITS = {serving_replicas: 'to keep serving replicas', not_zero: 'to keep one replica', growth: 'to stop runaway growth'};

function symptomText({symptom, level}) {
  if (symptom === 'saturation') return 'the engines run at a limit';
  if (typeof level !== 'number') return symptom;
  return symptom === 'queue' ? `${number(level)} requests wait` : `${number(100 * level)}% ${SYMPTOM_SHARES[symptom] ?? symptom}`;
}

function breachText({kind, value, limit}) {
  const [what, unit] = {itl: ['an ITL', 'ms'], ttft: ['an expected TTFT', 'ms']}[kind] ?? ['a queue', 'requests'];
  return `one engine has ${what} of ${number(value)} ${unit}, above the limit of ${number(limit)}`;
}

function tuningText(tuning) {
  const chosen = [`forecast ${tuning.forecast}`, `margin ${number(100 * tuning.margin)}%`, `window ${duration(tuning.window_s)}`,
    ...(tuning.minimum ? [`minimum ${tuning.minimum}`] : [])];
  const reach = tuning.replicas_to_reach ? `; in hindsight, another tuning reaches slo_attainment on ${number(tuning.replicas_to_reach)}` : '';
  return `tuning: ${chosen.join(', ')}; would have attained ${percentText(tuning.attainment)} on ${number(tuning.replicas)} replicas${reach}`;
}

// One line for each stage of the pipeline policy.
function stageLines(stages) {
  const {demand = {}, capacity = {}} = stages;
  const known = (value, text) => typeof value === 'number' ? [text(value)] : [];
  const {attainment_source: source = 'estimated'} = capacity;
  const attainment = source === 'unknown' ? ['SLO attainment unknown'] : [
    ...known(capacity.attainment, (v) => `${source} SLO attainment ${percentText(v)}`),
    ...(source === 'measured' ? known(capacity.estimated_attainment, (v) => `estimated ${percentText(v)}`) : []),
  ];
  const lines = [
    [`demand: based on ${DEMAND_SOURCES[demand.basis] ?? demand.basis}`, ...known(demand.load, (v) => `load ${number(v)}${demand.most_load ? ` to ${number(demand.most_load)}` : ''} replicas over up to 2 min`),
     ...known(demand.forecast, (v) => `forecast ${number(v)} within ${duration(demand.horizon_s)}`),
     ...(demand.margin ? [`margin ${number(demand.margin)}`] : []),
     ...known(demand.forecast_error, (v) => `forecast error ${number(100 * v)}%`),
     ...(demand.waiting ? [`${number(demand.waiting)} requests waiting`] : []),
     ...(demand.rejected_rps ? [`${number(demand.rejected_rps)} requests/s rejected`] : []),
     ...(demand.traffic_disagrees ? ['traffic metrics ignored'] : [])].join(', '),
    [`capacity: limited by ${BOTTLENECKS[capacity.bottleneck] ?? capacity.bottleneck}`, ...known(capacity.utilization, (v) => `planned utilization ${number(100 * v)}%`),
     ...known(capacity.learned_limit, (v) => `serves ${number(100 * v)}% of its modelled capacity`),
     ...(stages.tuning ? [] : known(capacity.gain, (v) => `gain ${number(v)}`)),
     ...attainment].join(', '),
  ];
  if (stages.tuning) lines.push(tuningText(stages.tuning));
  if (stages.trial) lines.push(`trial: testing ${counted(stages.trial.replicas, 'extra replica')}, because ${symptomText(stages.trial)}`);
  for (const baseline of stages.baselines ?? []) lines.push(`scaling does not help: ${symptomText(baseline)}`);
  for (const name of ['recommend', 'stabilize', 'hold', 'limit']) {
    if (stages[name]) lines.push(`${name}: ${stages[name].replicas} (${describe(stages[name]).text})`);
  }
  const {safety} = stages;
  if (safety) lines.push(`a safety limit changed the proposed ${counted(safety.proposed, 'replica')} ${SAFETY_LIMITS[safety.limit] ?? safety.limit}`);
  for (const pool of stages.pools ?? []) {
    if (pool.replicas || pool.ready) lines.push(`pool ${pool.name}: ${pool.replicas} (${POOL_REASONS[pool.reason] ?? pool.reason}), ${pool.ready} ready`);
  }
  if (stages.breach) lines.push(breachText(stages.breach));
  for (const kind of ['hot', 'slow']) {
    const engine = stages[`${kind}_engine`];
    if (engine) lines.push(`${kind === 'hot' ? 'overloaded' : kind} engine: ${engine.worker_id} rank ${engine.dp_rank}`);
  }
  return lines;
}

// One role's part of the planner's own explanation, as sentences. A key that is not known here is shown as it stands.
function whyOf(role, why) {
  const told = new Set(['ready', 'expected', 'engines']);
  const take = (key) => { told.add(key); return why[key]; };
  const lines = [];
  const latency = role === 'prefill' ? 'TTFT' : 'ITL';
  const [most, least, target, threshold] = ['estimate_max_ms', 'estimate_min_ms', 'target_ms', 'threshold_ms'].map(take);
  if (most !== undefined && target !== undefined) {
    const range = least === undefined || least === most ? `${number(most)} ms` : `${number(least)} to ${number(most)} ms`;
    lines.push(`estimated ${latency} ${range}, target ${number(target)} ms` +
               (threshold === undefined ? '' : `, scale-down threshold ${number(threshold)} ms`));
  }
  const [demand, each] = ['demand_rps', 'engine_rps'].map(take);
  const stages = take('stages');
  if (demand !== undefined && each !== undefined) lines.push(`${stages && stages.demand?.basis !== 'traffic' ? 'recent arrivals' : 'forecast'} ${number(demand)} requests/s, capacity ${number(each)} per replica`);
  if (stages) lines.push(...stageLines(stages));
  for (const kind of ['load', 'throughput']) {
    const [reason, desired] = [take(`${kind}_reason`), take(`${kind}_desired`)];
    if (reason !== undefined && !stages) lines.push(`${kind} scaling: ${reason}` + (desired === undefined ? '' : `, recommends ${desired}`));
  }
  const reachable = take('best_reachable_ms');
  if (reachable !== undefined) lines.push(`an idle engine takes ${number(reachable)} ms`);
  const leftOut = take('engines_left_out');
  if (leftOut) lines.push(`${counted(leftOut, 'engine')} excluded: silent, stuck or without an estimate`);
  const untrusted = take('engines_untrusted');
  if (untrusted) lines.push(`inaccurate model for ${counted(untrusted, 'engine')}: using recent pass times`);
  const clamps = take('clamps');
  if (clamps && !stages) lines.push(`limited by ${[].concat(clamps).join(', ')}`);
  const [needed, held] = ['needed', 'held'].map(take);
  if (needed !== undefined) lines.push(`recent demand requires at least ${needed}`);
  if (held !== undefined) lines.push(`held: ${stages ? describe({reason: held}).text : held}`);
  for (const [key, value] of Object.entries(why)) {
    if (!told.has(key)) lines.push(`${key.replaceAll('_', ' ')}: ${typeof value === 'object' ? JSON.stringify(value) : value}`);
  }
  return lines;
}

// [role, sentences] for each role that the decision is about.
const why = (decision) => ROLES.filter((role) => decision.why && decision.why[role]).map((role) => [role, whyOf(role, decision.why[role])]);

// For explainOnHover(), which sets it as text.
function decisionHover(run, decision, role) {
  const lines = [`${run.withRole(role, change(decision, role))}: ${presentReason(decision)} (${decision.reason})`, `${run.time.text(decision.t)}, ${fate(decision)}`];
  if (decision.times > 1) lines.push(`proposed ${decision.times} times`);
  for (const [of, sentences] of why(decision)) {
    if (of === role) lines.push('', ...sentences);
  }
  return lines.join('\n');
}
