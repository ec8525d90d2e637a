// The first screen of the dashboard: warnings, status tiles and what blocks scaling. `state` is an event of /v1/events. `run` is the
// data of /v1/run, and `row` is the model's row of /v1/status. Both are null before the first tick.

const NOT_READY = {
  bus: 'Not connected to the engines. Check the bus settings or scrape.targets, and that the engines are running.',
  engines: 'Engine metrics are missing: at least one role has no engine that reports.',
  store: 'The decision store is unavailable.',
};

const hasRoles = (state) => state.mode === 'disagg';

const warningsOf = (state) => [...state.missing.flatMap((name) => NOT_READY[name] ?? []), ...state.warnings];

const attainmentUnknown = (state) => Object.values(state.attainment).some(({source}) => source === 'unknown');
const meetsTarget = (state, share) => 100 * share >= state.slo_attainment - 1e-9;

// What goes wrong for the fleet's users, as [text, level].
function outcomeNotes(state) {
  const {attainment, rejected_rps: rejected, window_s: seconds} = state.measured ?? {};
  const notes = [];
  if (rejected > 0) notes.push([`The frontend rejects ${number(rejected)} requests/s for lack of capacity.`, 'bad']);
  if (attainment !== undefined && !meetsTarget(state, attainment)) {
    notes.push([`The SLO is missed: the measured attainment is ${percentText(attainment)} over the last ${duration(seconds)}, and the target is ${state.slo_attainment}%.`, 'bad']);
  }
  if (attainmentUnknown(state)) notes.push([`SLO attainment is unknown. ${UNKNOWN_ATTAINMENT}`, 'warn']);
  return notes;
}

const problemsOf = (state) => [...outcomeNotes(state), ...warningsOf(state).map((text) => [text, 'warn'])];

function statusNotes(state, now) {
  const notes = problemsOf(state);
  if (!state.leader) notes.push(['This planner is a standby. Only the leader makes decisions.', 'none']);
  if (state.measure_only) notes.push(['This model is only measured. To scale it, choose latency targets.', 'none']);
  else if (state.advisory) notes.push(['Dry run (advisory mode): decisions are shown but not applied.', 'none']);
  const {decision} = state;
  if (decision?.state === 'published') {
    const counts = ROLES.filter((role) => decision[role] !== null).map((role) => hasRoles(state) ? `${role} ${decision[role]}` : counted(decision[role], 'replica'));
    const age = Math.max(0, Math.round(now - Date.parse(decision.published_at) / 1000));
    const published = Number.isNaN(age) ? '' : ` Published ${duration(age)} ago.`;
    notes.push([`Decision #${decision.decision_id} is awaiting acknowledgement: ${counts.join(', ')}.${published}`, 'none']);
  }
  return notes.map(([text, level]) => element('p', text, {class: 'note', 'data-level': level}));
}

function replicaTile(state, role) {
  const {ready} = state.roles[role];
  const pending = state.decision?.state === 'published' ? state.decision[role] : null;
  const desired = pending ?? state.roles[role].desired;
  const unverified = ready > 0 && state.missing.some((name) => name === 'bus' || name === 'engines');
  const level = ready === desired && !unverified ? (ready ? 'good' : 'none') : (ready ? 'warn' : 'bad');
  return tile(hasRoles(state) ? `${capitalized(role)} replicas` : 'Replicas', `${ready} / ${desired}`,
              unverified ? 'assumed ready / desired: metrics are missing' : 'ready / desired', level);
}

// The classic policy measures no load in replicas.
function loadTile(state, row) {
  const loads = Object.values(row?.roles ?? {}).map(({load}) => load);
  const rate = typeof row?.requests_per_second === 'number' ? `${amount(row.requests_per_second)} requests/s` : null;
  if (loads.every((load) => load === null)) return tile('Load', rate ?? 'No data', 'not measured in replicas');
  return tile('Load', loads.map((load) => orDash(load, (value) => grouped.format(Number(value.toFixed(1))))).join(' + '),
              ['in replicas', rate].filter(Boolean).join('; '));
}

// A measured value takes the place of the estimate, which moves to the caption.
function latencyTile(state, name) {
  const [measured, estimate, target] = [state.measured?.[`${name}_ms`] ?? null, state[`estimated_${name}_ms`], state[`target_${name}_ms`]];
  const [title, limit] = [`${name.toUpperCase()} (${measured === null ? 'estimated' : 'measured'})`, `target of ${number(target)} ms`];
  const value = measured ?? estimate;
  if (state.measure_only) return tile(title, value === null ? 'No data' : millisecondsText(value), 'no target is set');
  if (value === null) return tile(title, 'No data', limit);
  const within = value <= target;
  const text = `${number(value)} ms`;
  if (within && measured === null && name === 'ttft' && attainmentUnknown(state)) return tile(title, text, `without the wait in the router; ${limit}`);
  const beside = measured !== null && estimate !== null ? `; estimated ${number(estimate)} ms` : '';
  return tile(title, text, `${measured === null ? '' : 'mean, '}${within ? 'within' : 'above'} the ${limit}${beside}`, within ? 'good' : 'bad');
}

// The classic policy states no attainment. The estimate is that of the role which misses most.
function attainmentTiles(state) {
  const roles = Object.values(state.attainment);
  if (!roles.length || state.measure_only) return [];
  const target = `target ${state.slo_attainment}%`;
  const estimates = roles.flatMap(({estimated}) => estimated ?? []);
  const estimate = estimates.length && !attainmentUnknown(state) ? Math.min(...estimates) : null;
  const level = (share) => meetsTarget(state, share) ? 'good' : 'bad';
  const {attainment, attainment_min: low, attainment_max: high} = state.measured ?? {};
  if (attainment !== undefined) {
    const about = [target, high - low >= 0.01 && `between ${percentText(low)} and ${percentText(high)}`, estimate !== null && `estimated ${percentText(estimate)}`];
    return [tile('SLO attainment (measured)', percentText(attainment), about.filter(Boolean).join('; '), level(attainment))];
  }
  if (attainmentUnknown(state)) return [tile('SLO attainment', 'Unknown', target, 'warn')];
  const title = 'SLO attainment (estimated)';
  return [estimate === null ? tile(title, 'No data', target) : tile(title, percentText(estimate), target, level(estimate))];
}

function unservedTiles(state) {
  const {waiting, rejected_rps: rejected} = state.measured ?? {};
  if (waiting === undefined && rejected === undefined) return [];
  const rate = rejected === undefined ? 'rejections are not measured' : `${number(rejected)} requests/s rejected`;
  return [tile('Waiting requests (measured)', waiting === undefined ? 'No data' : number(waiting), rate, rejected > 0 ? 'bad' : waiting > 0 ? 'warn' : 'none')];
}

function gpuTile({roles, gpu_budget: budget}) {
  const all = Object.values(roles);
  if (all.some((role) => (role.pool_gpus ?? role.gpus_per_replica) === null)) return tile('GPUs', 'No data', 'GPUs per replica unknown');
  const used = all.reduce((sum, role) => sum + (role.pool_gpus ?? role.ready * role.gpus_per_replica), 0);
  if (budget === null) return tile('GPUs', String(used), 'in use, no budget set');
  const full = all.every((role) => used + (role.pool_gpus === undefined ? role.gpus_per_replica : 1) > budget);
  const [level, remark] = used > budget ? ['bad', ': exceeded'] : full ? ['warn', ': no room to scale up'] : ['none', ''];
  return tile('GPUs', `${used} / ${budget}`, `in use / ${budgetName()}${remark}`, level);
}

function statusTiles(state, row) {
  return [
    ...Object.keys(state.roles).map((role) => replicaTile(state, role)),
    loadTile(state, row),
    ...attainmentTiles(state),
    ...(state.mode === 'decode' ? [] : [latencyTile(state, 'ttft')]),
    ...(state.mode === 'prefill' ? [] : [latencyTile(state, 'itl')]),
    ...unservedTiles(state),
    gpuTile(state),
  ];
}

function isWarmUp(hold, state, run) {
  if (hold.reason !== 'engines_missing' || state.missing.includes('bus')) return false;
  if (!run) return true;
  const deadline = 1000 * (hold.deadline - run.run.from);
  return run.spans.some((row) => row.warm_up && row.role === hold.role && Math.abs(row.spans.at(-1).deadline - deadline) <= 1);
}

// The holds of a role, and the last tick's reason if it adds something.
function conditionsOf(role, state, run) {
  const holds = state.holds.filter((hold) => hold.role === role).map((hold) => ({...hold, warm_up: isWarmUp(hold, state, run)}));
  const {reason, scale_down_at: earliest, conclusion} = state.roles[role];
  const blocks = describe({reason}).ends && !holds.some((hold) => hold.reason === reason);
  return reason && (blocks || !holds.length) ? [...holds, {reason, earliest, conclusion}] : holds;
}

function endOf(condition, state, now) {
  const {ends, expires} = describe(condition);
  if (!ends) return condition.conclusion || 'No hold.';
  const clock = (seconds) => `${timeZone.text(1000 * seconds).slice(11)} ${timeZone.name()}`;
  const start = `${condition.since ? `Since ${clock(condition.since)}. ` : ''}Ends when ${ends}`;
  const {reason, earliest} = condition;
  // This reason has several causes, and the conclusion names the present one.
  if (reason === 'scale_down_refused_consolidation') return earliest ? `${start}, or at about ${clock(earliest)}.` : condition.conclusion ?? `${start}.`;
  const length = reason === 'scale_down_stabilizing' && state.scale_down_window_s ? ` (${duration(state.scale_down_window_s)})` : '';
  if (!condition.deadline) return `${start}${length}.${earliest ? ` Not before about ${clock(earliest)}.` : ''}`;
  const left = duration(Math.max(0, Math.ceil(condition.deadline - now)));
  return expires ? `${start}, at the latest in ${left} (${clock(condition.deadline)}).` : `${start}. Next check in ${left}.`;
}

const rolePrefix = (state, role) => hasRoles(state) ? `${capitalized(role)}: ` : '';

function scalingStatus(state, run, row, now) {
  // Roles in the same condition share one entry.
  const entries = new Map();
  for (const role of Object.keys(state.roles)) {
    for (const condition of conditionsOf(role, state, run)) {
      const end = endOf(condition, state, now);
      const key = condition.reason + end;
      entries.set(key, {condition, end, roles: [...(entries.get(key)?.roles ?? []), role]});
    }
  }
  const notes = [...entries.values()].map(({condition, end, roles}) => {
    const {ends, fault} = describe(condition);
    const subject = hasRoles(state) ? `${capitalized(roles.join(' and '))}: ` : '';
    return element('div', [element('strong', [subject, ...reasonLabel(condition)]), element('p', end)],
                   {class: 'note', 'data-level': fault ? 'bad' : ends ? 'none' : 'good'});
  });
  for (const [role, {findings = [], trial_text: trial}] of Object.entries(state.roles)) {
    if (trial) notes.push(element('p', rolePrefix(state, role) + trial, {class: 'note', 'data-level': 'none'}));
    notes.push(...findings.map((text) => element('p', rolePrefix(state, role) + text, {class: 'note', 'data-level': 'bad'})));
  }
  notes.push(...(row?.notes ?? []).map((text) => element('p', text, {class: 'note', 'data-level': 'none'})));
  // Faults come first, so that a long list does not push them off the screen.
  const rank = (note) => note.dataset.level === 'bad' ? 0 : 1;
  return [element('h2', 'Scaling status'), ...(notes.length ? notes.sort((a, b) => rank(a) - rank(b)) : [element('p', 'No hold.')])];
}

function writeStatus(state, run, row, now) {
  fill('alerts', statusNotes(state, now));
  fill('figures', statusTiles(state, row));
  writeTargets(state);
  fill('blocking', scalingStatus(state, run, row, now));
  const explained = Object.entries(state.roles).filter(([, {conclusion}]) => conclusion);
  fill('explanation', explained.map(([role, {conclusion, lines}]) =>
    element('p', [element('strong', rolePrefix(state, role) + conclusion), ...lines.map((line) => element('div', line))])));
  document.getElementById('details').hidden = !explained.length;
  document.getElementById('overview').hidden = false;
  document.getElementById('overview').classList.toggle('measuring', Boolean(state.measure_only));
}
