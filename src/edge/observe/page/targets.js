// The card for choosing targets: the latency that requests get, and the replicas that other targets would need.

const millisecondsText = (value) => typeof value === 'number' ? `${number(value)} ms` : '–';
const numberColumns = (...names) => names.map((name) => ({name, kind: 'number'}));

function latencyTable(targets) {
  const rows = ['ttft', 'itl'].filter((name) => targets[name]).map((name) => {
    const latency = targets[name];
    return [name.toUpperCase(), ...['idle', 'p50', 'p90', 'p99'].map((key) => millisecondsText(latency[`${key}_ms`])),
            millisecondsText(latency.target_ms) + (latency.unreachable ? ' (unreachable)' : '')];
  });
  return dataTable('Latency percentiles', ['Latency', ...numberColumns('Idle', 'p50', 'p90', 'p99', 'Target')], rows);
}

function targetOptionsTable(options) {
  const counts = (byRole) => Object.values(byRole).join(' + ');
  return dataTable('Possible targets', ['TTFT', 'ITL', ...numberColumns('Replicas now', 'At peak')], options.map((option) =>
    [millisecondsText(option.ttft_ms), millisecondsText(option.itl_ms), counts(option.replicas), counts(option.peak_replicas)]));
}

// The card opens by itself when targets have to be chosen. After that, the reader opens and closes it.
function writeTargets({targets, measure_only: measuring, mode}) {
  const card = document.getElementById('targets');
  card.hidden = !targets;
  if (!targets) return;
  // While the model is only measured, the card takes the place of the reasons.
  const overview = document.getElementById('overview');
  if (measuring && card.parentNode !== overview) overview.append(card);
  if (!measuring && card.parentNode === overview) document.getElementById('fold-latency').after(card);
  if (!card.dataset.opened && (measuring || targets.ttft?.unreachable || targets.itl?.unreachable)) {
    card.open = true;
    card.dataset.opened = 'yes';
  }
  const roles = mode === 'disagg' ? ' Counts are prefill + decode.' : '';
  fill('target-tables', [latencyTable(targets), ...(targets.options.length ? [targetOptionsTable(targets.options)] : []),
                         element('p', `Percentiles cover about 10 minutes. ${targets.note}${roles}`)]);
}
