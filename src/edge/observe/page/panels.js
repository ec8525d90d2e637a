// The panels, in their order: what each says, when it has nothing to say, and what it draws. `traces(run)` gives what the plot
// library draws; where it is empty the panel says `unknown` instead, never a zero. `needs` names a line without which the rest says
// nothing.

const panels = [
  {
    id: 'replicas', title: 'Replicas', wide: true, height: 300, hover: 'closest',
    about: 'Ready replicas, the target, and each decision: up or down, hollow where it was refused or failed. Point at one to see why.',
    unknown: 'The recording holds no replica counts.',
    traces: (run) => [
      ...run.roles().flatMap((role) => {
        const name = run.roleName(role);
        return [
          ...run.trace('ready', {role, label: `${name} ready`, color: role, width: 2, steps: true, hovertemplate: `${name} ready: %{y}<br>%{x}<extra></extra>`}),
          ...run.trace('target', {role, label: `${name} target`, color: role, dash: 'dot', steps: true, hovertemplate: `${name} target: %{y}<br>%{x}<extra></extra>`}),
          ...run.trace('expected', {role, label: `${name} expected`, color: role, dash: 'dash', width: 1, steps: true, visible: 'legendonly', legendrank: 1100, hovertemplate: `${name} expected: %{y}<br>%{x}<extra></extra>`}),
          ...lowerBound(run, role),
        ];
      }),
      ...decisionTraces(run),
    ],
    whole: true,
  },
  {
    id: 'ttft', title: 'Time to first token', unit: 'ms',
    about: 'The largest estimate at each tick, and what was observed on average.',
    latency: true, hidden: (run) => run.data.run.mode === 'decode',
    unknown: 'TTFT was neither estimated nor observed.',
    traces: (run) => latency(run, 'ttft', 'prefill'),
  },
  {
    id: 'itl', title: 'Inter-token latency', unit: 'ms',
    about: 'The largest estimate at each tick, and what was observed on average.',
    latency: true, hidden: (run) => run.data.run.mode === 'prefill',
    unknown: 'ITL was neither estimated nor observed.',
    traces: (run) => latency(run, 'itl', 'decode'),
  },
  {
    id: 'traffic', title: 'Traffic', unit: 'requests/s',
    about: 'What came in each window, and what had been forecast for it.',
    unknown: 'Traffic is not known: the planner had no source for it.',
    traces: (run) => [
      ...bandTrace(run, 'forecast_rps_low', 'forecast_rps_high', {label: '8 of 10 windows, by earlier misses', color: 'forecast'}),
      ...run.trace('observed_rps', {label: 'observed', color: 'fleet', width: 2}),
      ...run.trace('forecast_rps', {label: forecastName(run), color: 'forecast', dash: 'dash'}),
    ],
  },
  {
    id: 'lengths', title: 'Sequence lengths', unit: 'tokens',
    about: 'Mean prompt (ISL) and answer (OSL) of each window, and their forecasts.',
    unknown: 'Lengths are not known: the planner had no source for traffic.',
    traces: (run) => [['isl', 'prefill'], ['osl', 'decode']].flatMap(([length, color]) => [
      ...run.trace(`observed_${length}`, {label: `${length.toUpperCase()} observed`, color, width: 2}),
      ...run.trace(`forecast_${length}`, {label: `${length.toUpperCase()} forecast`, color, dash: 'dash', width: 1.2}),
    ]),
  },
  {
    id: 'waiting', title: 'Prompts waiting, by engine', unit: 'tokens', hover: 'closest',
    about: (run) => engineAbout(run, 'prompt_tokens', 'Prompt tokens in the queue of each engine.'),
    unknown: 'No prompt ever waited, or no engine reported.',
    traces: (run) => engineTraces(run, 'prompt_tokens'),
  },
  {
    id: 'kv', title: 'KV cache in use, by engine', unit: 'tokens', hover: 'closest',
    about: (run) => engineAbout(run, 'kv_tokens', 'KV tokens of requests that decode or wait to go on.'),
    unknown: 'No engine reported requests that decode.',
    traces: (run) => [...engineTraces(run, 'kv_tokens'), ...kvCapacity(run)],
  },
  {
    id: 'capacity', title: 'Capacity', unit: 'requests/s',
    about: 'What the ready replicas carry within the targets, by the planner’s models, against what came.',
    unknown: 'Capacity is not known: throughput scaling was off, or its models had too few samples.',
    needs: 'capacity_rps',
    traces: (run) => [
      ...run.roles().flatMap((role) => run.trace('capacity_rps', {role, label: run.roleName(role), color: role, width: 2, steps: true})),
      ...run.trace('observed_rps', {label: 'observed traffic', color: 'fleet', dash: 'dot'}),
    ],
  },
  {
    id: 'gpus', title: 'GPUs', unit: 'GPUs',
    about: 'GPUs of the ready replicas, against the budget.',
    unknown: 'GPUs are not known: neither the configuration nor the engines say how many a replica has.',
    needs: 'gpus_in_use', whole: true,
    traces: (run) => [
      ...run.trace('gpus_in_use', {label: 'in use', color: 'fleet', width: 2, steps: true, fill: 'tozeroy', fillcolor: look.faint('fleet', 0.12)}),
      ...(run.roles().length < 2 ? [] : run.roles().flatMap((role) => run.trace('gpus', {role, label: run.roleName(role), color: role, width: 1.2, steps: true}))),
      ...run.trace('gpu_budget', {label: 'budget', color: 'limit', dash: 'dash', width: 1.2, steps: true}),
    ],
  },
  {
    id: 'gpu-hours', title: 'GPU-hours', unit: 'GPU-hours',
    about: 'Since the start. Time for which nobody knows the number of GPUs adds nothing.',
    unknown: 'GPU-hours are not known: neither the configuration nor the engines say how many GPUs a replica has.',
    traces: (run) => run.trace('gpu_hours', {label: 'in all', color: 'fleet', width: 2}),
  },
  {
    id: 'corrections', title: 'Correction factors',
    about: 'Observed latency over what the profile expects.',
    unknown: 'Correction factors are not known: the recording does not hold them.',
    traces: (run) => run.roles().flatMap((role) => run.trace('correction', {role, label: run.roleName(role), color: role, steps: true})),
  },
  {
    id: 'audit', title: 'Observed latency over its estimate',
    about: 'What the frontends measured in each window, over what had been estimated in it: 1 is as expected.',
    unknown: 'Latencies were not both observed and estimated.',
    traces: (run) => [
      ...run.trace('ttft_over_estimate', {label: 'TTFT', color: 'prefill'}),
      ...run.trace('itl_over_estimate', {label: 'ITL', color: 'decode'}),
    ],
  },
  {
    id: 'answers', title: 'How long decisions take', wide: true, unit: 's', hover: 'closest',
    about: 'From a decision until the scheduler acknowledged it, and until the fleet was as wanted.',
    unknown: 'No decision was answered.',
    traces: (run) => answerTraces(run),
  },
  {
    id: 'holds', title: 'What kept the planner from acting', wide: true, rows: ['guard'], hover: 'closest',
    about: 'Every hold has a reason, a deadline and an end. Prefill above decode.',
    unknown: 'Nothing held the planner back.',
    traces: (run) => spanTraces(run, ['guard']),
  },
  {
    id: 'conclusions', title: 'What each tick concluded', wide: true, rows: ['load', 'throughput'], hover: 'closest',
    about: 'The reason that load and throughput scaling gave, for doing something or nothing.',
    unknown: 'The recording holds no tick.',
    traces: (run) => spanTraces(run, ['load', 'throughput']),
  },
  ...ROLES.map((role) => ({
    id: `model-${role}`, title: (run) => `How long a pass takes: ${run.roleName(role)}`, timeless: true, hover: 'closest', unit: 'ms',
    hidden: (run) => !run.roles().includes(role),
    about: (run) => modelAbout(run, role),
    unknown: 'What the planner had learnt is not known: the recording has no samples of it, or was written by another version.',
    traces: (run) => modelTraces(run, role),
    layout: (run) => ({xaxis: {title: {text: modelView(modelOf(run, role)).title}}}),
  })),
];

function lowerBound(run, role) {
  const line = run.line('lower_bound', role);
  if (!line || Math.max(...line.v) <= 1) return [];
  const name = `${run.roleName(role)} least for the forecast`;
  return run.trace('lower_bound', {role, label: name, color: role, dash: 'dashdot', width: 1, steps: true, visible: 'legendonly', legendrank: 1200, hovertemplate: `${name}: %{y}<br>%{x}<extra></extra>`});
}

function latency(run, name, color) {
  const [estimated, observed] = [run.line(`estimated_${name}`), run.line(`observed_${name}`)];
  if (!estimated && !observed) return [];
  return [
    ...run.trace(`estimated_${name}`, {label: 'estimated', color, width: 1.4}),
    ...run.trace(`observed_${name}`, {label: 'observed', color: 'fleet', width: 1.8}),
    ...run.trace(`target_${name}`, {label: 'target', color: 'limit', dash: 'dash', width: 1.2, steps: true}),
    ...run.trace(`reachable_${name}`, {label: 'of an empty engine', color: 'forecast', dash: 'dot', width: 1.2}),
  ];
}

function forecastName(run) {
  const quantile = run.data.run.forecast_quantile;
  return quantile === null ? 'forecast' : `forecast, not exceeded in ${number(quantile * 100)} % of windows`;
}

function engineAbout(run, name, text) {
  const left = ROLES.map((role) => run.data.engines[name][role]).filter((group) => group && group.engines > group.lines.length);
  return left.length ? `${text} Of ${left[0].engines} engines, the ${left[0].lines.length} with the highest peaks.` : text;
}

function kvCapacity(run) {
  const group = run.data.engines.kv_tokens.decode;
  if (!group || group.kv_capacity === null) return [];
  return [{
    type: 'scatter', mode: 'lines', name: 'capacity of an engine', x: run.time.whole(), y: [group.kv_capacity, group.kv_capacity],
    line: {color: look.color('limit'), width: 1.2, dash: 'dash'}, hovertemplate: 'capacity of an engine: %{y:,} tokens<extra></extra>',
  }];
}

const modelOf = (run, role) => run.data.models.find((model) => model.role === role);

const expected = (fit, sample) => Math.max(fit.s_least, fit.s + fit.s_per_x[0] * sample[0] + fit.s_per_x[1] * sample[1]);

const predicted = (model, i) => model.predicted_s[i] ?? expected(model.fit, model.samples[i]);

// Where samples lie from left to right, and the line of a fit there. Passes that decode have two features: the line goes through
// those with as many requests for each KV token as the samples have on average. Passes that do both kinds of work have no such
// middle: they lie where the fit expects them, and the line is what they would be if it were right.
function modelView(model) {
  if (model.kind === 'prefill') {
    return {title: 'prompt tokens of the pass', x: (sample) => sample[0], line: (fit, x) => 1000 * expected(fit, [x, 0])};
  }
  if (model.kind === 'agg' && model.fit.state === 'accepted') {
    return {title: 'ms expected', x: (_, i) => 1000 * predicted(model, i), line: (fit, x) => fit === model.fit ? x : null};
  }
  const sum = (at) => model.samples.reduce((total, sample) => total + sample[at], 0);
  const share = sum(0) / Math.max(sum(1), 1);
  return {title: 'KV tokens of the pass', x: (sample) => sample[1], line: (fit, x) => 1000 * expected(fit, [share * x, x])};
}

function modelAbout(run, role) {
  const model = modelOf(run, role);
  if (!model) return '';
  if (model.fit.state !== 'accepted') return `The samples that the planner keeps. It has no line through them yet: ${model.fit.state.replace('_', ' ')}.`;
  const off = model.samples.reduce((total, sample, i) => total + Math.abs(sample[2] - predicted(model, i)) / sample[2], 0) / model.samples.length;
  return `The ${model.samples.length} samples that the planner keeps, and its line through them: ${number(100 * off, 2)} % off on average.`;
}

function modelTraces(run, role) {
  const model = modelOf(run, role);
  if (!model || !model.samples.length) return [];
  const view = modelView(model);
  const x = model.samples.map(view.x);
  const edges = [0, Math.max(...x) * 1.05];
  const work = {
    prefill: ([prompt]) => `${grouped.format(prompt)} prompt tokens`,
    decode: ([requests, kv]) => `${requests} requests, ${grouped.format(kv)} KV tokens`,
    agg: ([prompt, kv]) => `${grouped.format(prompt)} prompt tokens, ${grouped.format(kv)} KV tokens`,
  }[model.kind];
  const traces = model.engines.filter((engine) => engine.fit.state === 'accepted' && model.kind !== 'agg').map((engine) => ({
    type: 'scatter', mode: 'lines', showlegend: false, x: edges, y: edges.map((edge) => view.line(engine.fit, edge)),
    line: {color: look.faint(role, 0.25), width: 1}, hovertemplate: `engine ${plain(engine.worker_id)}: ${engine.samples} samples<extra></extra>`,
  }));
  traces.push({
    type: 'scatter', mode: 'markers', name: 'passes', x, y: model.samples.map((sample) => 1000 * sample[2]),
    marker: {color: look.color(role), size: 6, opacity: 0.75}, text: model.samples.map(work), hovertemplate: '%{text}: %{y:.1f} ms<extra></extra>',
  });
  if (model.fit.state === 'accepted') {
    // A prefill model can have knees, so its line follows the prediction for each sample.
    const points = model.kind === 'prefill' ? x.map((at, i) => [at, 1000 * predicted(model, i)]).sort((a, b) => a[0] - b[0])
                                            : edges.map((edge) => [edge, view.line(model.fit, edge)]);
    traces.push({type: 'scatter', mode: 'lines', name: 'what the planner expects', x: points.map((p) => p[0]), y: points.map((p) => p[1]),
                 line: {color: look.color('fleet'), width: 2}, hovertemplate: '%{y:.1f} ms expected<extra></extra>'});
  }
  return traces;
}

function answerTraces(run) {
  const kinds = [['outcome_t', 'answered', 'fleet', 'circle'], ['reached_t', 'fleet as wanted', 'good', 'diamond']];
  return kinds.flatMap(([when, name, color, symbol]) => {
    const answered = run.data.decisions.filter((decision) => decision[when] !== undefined);
    if (!answered.length) return [];
    return [{
      type: 'scatter', mode: 'markers', name, x: answered.map((decision) => run.time.at(decision.t)),
      y: answered.map((decision) => (decision[when] - decision.t) / 1000), marker: {color: look.color(color), size: 7, symbol},
      text: answered.map((decision) => `#${decision.decision_id} ${when === 'outcome_t' ? plain(decision.outcome) : 'as wanted'}`),
      hovertemplate: '%{text} after %{y:,.3~g} s<br>%{x}<extra></extra>',
    }];
  });
}
