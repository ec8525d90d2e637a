// The parts of a model's page that lie below its first screen. Each is a native <details>, which a live update leaves as it is.

// `parts` has the ids of panels and of other cards, in their order.
const FOLDS = [
  {id: 'fold-pools', title: 'Pools', about: 'Replicas, price and capacity of each pool', parts: ['pool-table', 'pool-replicas', 'pool-cost']},
  {id: 'fold-latency', title: 'Latency', about: 'TTFT, ITL, and waiting or rejected requests', parts: ['ttft', 'itl', 'unserved', 'rejected']},
  {id: 'fold-decisions', title: 'Decisions and holds', about: 'Every decision with its explanation, and when scaling was restricted',
   parts: ['decisions', 'answers', 'holds', 'conclusions']},
  {id: 'fold-cost', title: 'GPUs and cost', about: 'GPUs in use, GPU-hours, cost and saving', parts: ['totals', 'gpus', 'gpu-hours', 'usage']},
  {id: 'fold-engines', title: 'Engines', about: 'Pass times, capacity, sequence lengths, queues and KV cache', parts: ['capacity', 'lengths', 'waiting', 'kv']},
  {id: 'fold-model', title: 'Performance model', about: 'How well the planner predicts the engines',
   parts: ['corrections', 'audit', 'model-prefill', 'model-decode']},
];

const isFolded = (node) => node.closest('details:not([open])') !== null;

// Moves the cards that exist into their folds. The style sheet hides a fold while none of its cards has content.
function fillFolds() {
  for (const {id, parts} of FOLDS) document.querySelector(`#${id} > .panels`).append(...parts.flatMap((part) => document.getElementById(part) ?? []));
}

// Shows the part that a link names. Returns false if that is not on the page yet.
function unfoldLinked(hash) {
  const target = document.getElementById(hash.slice(1));
  if (!target || target.hidden) return false;
  const fold = target.closest('details');
  if (fold) fold.open = true;
  target.scrollIntoView();
  return true;
}

function connectUnfoldButton() {
  const button = document.getElementById('unfold');
  const area = document.getElementById('panels');
  const isAllOpen = () => area.offsetHeight > 0 && [...area.children].every((fold) => fold.open || !fold.offsetHeight);
  button.onclick = () => {
    const open = !isAllOpen();
    for (const fold of area.children) fold.open = open;
  };
  new ResizeObserver(() => { button.textContent = isAllOpen() ? 'Collapse all' : 'Expand all'; }).observe(area);
}

// Paper has every part, at its own width. Listeners that are added later draw the charts.
function unfoldForPrint() {
  let closed = [];
  window.addEventListener('beforeprint', () => {
    closed = [...document.querySelectorAll('details:not([open])')];
    for (const fold of closed) fold.open = true;
    document.body.classList.add('paper');
  });
  window.addEventListener('afterprint', () => {
    for (const fold of closed) fold.open = false;
    document.body.classList.remove('paper');
  });
}

function fitFirstScreen() {
  // A change of size within the observer's own call would be reported as an error.
  const observer = new ResizeObserver(() => requestAnimationFrame(() => document.querySelectorAll('.stack').forEach(fitStack)));
  for (const part of document.querySelectorAll('header, main > *')) observer.observe(part);
}

function startModelPage() {
  const folds = FOLDS.map(({id, title, about}) =>
    element('details', [element('summary', [element('strong', title), ' ', about]), element('div', [], {class: 'panels'})], {class: 'fold', id}));
  document.getElementById('panels').append(...folds);
  document.getElementById('fold-latency').after(document.getElementById('targets'));
  document.getElementById('first-charts').hidden = false;
  document.body.classList.add('model');
  fillFolds();
  connectUnfoldButton();
  unfoldForPrint();
  window.addEventListener('hashchange', () => unfoldLinked(location.hash));
  // A second click on a link does not change the address.
  document.addEventListener('click', ({target}) => target.matches('a[href^="#"]') && unfoldLinked(target.hash));
}
