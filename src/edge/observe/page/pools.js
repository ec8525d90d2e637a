// Replicas and cost by pool: stacked charts, a table and a key figure.

const POOL_REASONS = {
  cheapest: 'Part of the preferred mix',
  not_needed: 'Other pools carry the load',
  fallback: 'Stands in for another pool',
  unavailable: 'Its replicas cannot start',
  leaving: 'Stays until its replacements are ready',
  bridge: 'Covers a rise in load until cheaper replicas are ready',
  loss_cover: 'A reserve in case another pool loses replicas',
  loss_limit: 'Loses replicas, so it gets no more load',
  probe: 'Runs so that its speed is measured',
  minimum: 'At its minimum',
  maximum: 'At its maximum',
  budget: 'Limited by a budget',
  too_slow: 'Misses a latency target even when idle',
};

// As many as the style sheet has colors. Smaller pools share the last one.
const POOL_LAYERS = 8;
// More points than a wide screen has columns.
const POOL_POINTS = 2000;

const poolsOf = (run) => run.data.pools ?? [];
const money = (value) => number(value, value < 1000 ? 3 : 6);

// [name, pools] for each layer of a stack, from the bottom.
function poolLayers(run) {
  const pools = poolsOf(run);
  if (pools.length <= POOL_LAYERS) return pools.map((pool) => [pool.name, [pool]]);
  const small = [...pools].sort((a, b) => b.replica_hours - a.replica_hours).slice(POOL_LAYERS - 1);
  return [...pools.filter((pool) => !small.includes(pool)).map((pool) => [pool.name, [pool]]), [`${small.length} other pools`, small]];
}

// A line's value at each of the ascending times; 0 where it has none.
function valuesAt(line, times) {
  let next = 0;
  return times.map((t) => {
    while (next < line.t.length && line.t[next] <= t) next++;
    return t > line.t.at(-1) ? 0 : line.v[next - 1] ?? 0;
  });
}

// Each line has its own times, and a stack needs the same ones in every layer.
function poolTraces(run, name) {
  const all = [...new Set(poolsOf(run).flatMap((pool) => pool[name].t))].sort((a, b) => a - b);
  const times = all.filter((_, i) => (all.length - 1 - i) % Math.ceil(all.length / POOL_POINTS) === 0);
  const x = run.x({t: times});
  return poolLayers(run).flatMap(([label, pools], i) => {
    const lines = pools.filter((pool) => pool[name].t.length).map((pool) => valuesAt(pool[name], times));
    return !lines.length ? [] : [{
      type: 'scatter', mode: 'lines', stackgroup: 'pools', name: plain(label), x, y: times.map((_, at) => sumOf(lines, (line) => line[at])),
      line: {color: look.color(`pool-${i}`), width: 0, shape: 'hv'}, fillcolor: look.faint(`pool-${i}`, 0.8), hovertemplate: '%{y:,.4~g}',
    }];
  });
}

function costFigures(run) {
  const priced = poolsOf(run).filter((pool) => pool.cost !== null);
  if (!priced.length) return [];
  const latest = sumOf(priced.filter((pool) => pool.current), (pool) => pool.cost_per_hour.v.at(-1) ?? 0);
  return [['Cost', money(sumOf(priced, (pool) => pool.cost)), `of ready replicas; ${money(latest)} per hour at the last tick`]];
}

function writePools(run) {
  if (!poolsOf(run).length) return fill('pool-table', []);
  const ifRoles = (cell) => run.roles().length > 1 ? [cell] : [];
  const figures = [
    ['Desired', 'replicas', number], ['Ready', 'ready', number], ['Unavailable', 'unavailable', number],
    ['Price', 'price', money, 'Of one replica for an hour'], ['Requests/s', 'replica_rps', number, 'Measured capacity of one replica'],
    ['Per 1M tokens', 'price_per_million_tokens', money, 'Price of a million input and output tokens, at capacity'],
    ['Start-up', 'startup_s', duration],
  ];
  const rows = poolsOf(run).map(({name, role, current, cost}) => [
    name, ...ifRoles(role), ...figures.map(([, key, text]) => typeof current?.[key] === 'number' ? text(current[key]) : '–'),
    cost === null ? '–' : money(cost),
    current ? [POOL_REASONS[current.reason] ?? '', ' ', element('code', current.reason)] : 'Removed from the configuration',
  ]);
  const columns = ['Pool', ...ifRoles('Role'), ...figures.map(([name, , , help]) => ({name, kind: 'number', help})),
                   {name: 'Cost', kind: 'number', help: 'Of the ready replicas, over the whole period'}, {name: 'Reason', kind: 'prose'}];
  fill('pool-table', [element('h2', 'Pools'), element('p', 'At the last tick.'), dataTable('Pools', columns, rows)]);
}

// For a finished run, which has no conditions.
function writePoolWarnings(run) {
  const short = poolsOf(run).filter(({current}) => current?.unavailable > 0);
  fill('pool-warnings', short.map(({name, current}) => note(`Pool ${name}: ${counted(current.unavailable, 'replica')} unavailable at the last tick.`, 'warn')));
}
