// The overview's picture of the nodes, and what they cost.

// Beyond NODES_LISTED nodes, a map has all of them, and the list only the emptiest that have pods.
const NODES_LISTED = 24;
const EMPTIEST_LISTED = 12;
const NODES_MAPPED = 1000;
const PAID_PARTS = [['models', 'Models'], ['spare', 'Spare replicas'], ['other', 'Other workloads'], ['idle', 'Idle'], ['total', 'Total']];
const USE_NAMES = {spare: 'spare', terminating: 'stopping', other: 'other workloads'};

const useText = ({owner, use, gpus}) => `${owner} ${number(gpus)}${use === 'needed' ? '' : ` (${use})`}`;
const usedGpus = (node) => sumOf(node.uses, (use) => use.gpus);
const gpusOfNode = (node) => Math.max(node.gpus ?? 0, usedGpus(node));
const gpuBlock = (use, color, gpus) => element('span', [], {class: 'gpus', 'data-use': use, style: `--color: ${color}; --gpus: ${gpus}`});

// One cell for each GPU. `widest` is the number of cells that fill the width.
function nodeGpus(node, colors, widest) {
  const uses = [...node.uses].sort((a, b) => (a.use === 'other') - (b.use === 'other'));
  const blocks = uses.map(({owner, use, gpus}) => gpuBlock(use, colors.get(owner) ?? 'var(--fleet)', gpus));
  const size = gpusOfNode(node);
  if (size > usedGpus(node)) blocks.push(gpuBlock('idle', 'none', size - usedGpus(node)));
  const title = `${node.name}: ${uses.map(useText).join(', ') || 'no pods'}. ${node.message}`;
  return element('div', blocks, {class: 'node-gpus', role: 'img', title, style: `--cells: ${size}; width: ${100 * size / widest}%`});
}

function nodeCard(node, colors, widest) {
  const size = node.gpus === null ? counted(usedGpus(node), 'GPU') : `${number(usedGpus(node))} of ${counted(node.gpus, 'GPU')}`;
  return element('li', [element('div', [element('strong', node.name, {title: `${node.name} ${node.gpu_type}`}), element('small', size)], {class: 'node-name'}),
                        nodeGpus(node, colors, widest), element('small', node.message)], {'data-state': node.state});
}

function nodeLegend(layers, colors, list) {
  const uses = list.flatMap((node) => node.uses);
  const owners = new Set(uses.filter(({use}) => use !== 'other').map(({owner}) => owner));
  const entries = [
    ...layers.filter(([, models]) => models.some(({name}) => owners.has(name))).map(([text, [{name}]]) => ['needed', colors.get(name), text]),
    ...Object.entries(USE_NAMES).filter(([kind]) => uses.some(({use}) => use === kind)).map(([kind, text]) => [kind, 'var(--fleet)', text]),
    ...(list.some((node) => node.gpus !== null) ? [['idle', 'none', 'idle']] : [])];
  return element('p', entries.map(([use, color, text]) => element('span', [gpuBlock(use, color, 1), text])), {class: 'node-legend'});
}

function nodeSummary({list, gpus, cost_per_hour: cost}) {
  if (!gpus) return `The models' pods run on ${counted(list.length, 'node')}.`;
  const sum = (parts) => amount(sumOf(Object.values(parts), (part) => part));
  return `${counted(list.length, 'node')} with ${sum(gpus)} GPUs${cost ? `, for ${sum(cost)} an hour` : ''}: ${amount(gpus.models)} for models, `
    + `${amount(gpus.spare)} spare, ${amount(gpus.other)} for other workloads, ${amount(gpus.idle)} idle.`;
}

function mapCaption(list) {
  const empty = list.filter((node) => node.state === 'empty').length;
  return [list.length > NODES_MAPPED ? `The map has the ${amount(NODES_MAPPED)} emptiest nodes.` : '',
          empty ? `${counted(empty, 'node')} ${empty === 1 ? 'is' : 'are'} empty, and can go.` : '',
          empty < list.length ? 'These are the emptiest nodes that have pods:' : ''].join(' ').trim();
}

// A model has the color that it has in the chart of the shared GPUs.
function nodePicture({nodes, shared_gpus: {models}}) {
  if (!nodes) return [];
  const {list, notes} = nodes;
  const layers = gpuLayers(models);
  const colors = new Map(layers.flatMap(([, rows], i) => rows.map(({name}) => [name, `var(--pool-${i})`])));
  const widest = Math.max(1, ...list.map(gpusOfNode));
  const many = list.length > NODES_LISTED;
  const listed = many ? list.filter((node) => node.state !== 'empty').slice(0, EMPTIEST_LISTED) : list;
  const map = many ? [element('div', list.slice(0, NODES_MAPPED).map((node) => nodeGpus(node, colors, widest)), {class: 'node-map'}),
                      element('p', mapCaption(list))] : [];
  return [element('h2', 'Nodes'), element('p', nodeSummary(nodes)), nodeLegend(layers, colors, list), ...map,
          element('ul', listed.map((node) => nodeCard(node, colors, widest)), {class: 'nodes'}),
          ...notes.map((text) => note(text, 'warn'))];
}

// The rows of no namespace come last.
function billTable(bill) {
  const nameOf = ({namespace, use}) => namespace || (use === 'idle' ? '(idle)' : '(unknown)');
  const names = new Set([...bill.filter((line) => line.namespace), ...bill.filter((line) => !line.namespace)].map(nameOf));
  const cells = (name, lines) => [
    name, ...PAID_PARTS.map(([key]) => amount(sumOf(lines.filter(({use}) => key === 'total' || use === key), (line) => line.gpu_hours))),
    lines.some(({cost}) => cost === null) ? '–' : amount(sumOf(lines, (line) => line.cost))];
  const rows = [...names].map((name) => cells(name, bill.filter((line) => nameOf(line) === name)));
  const figures = [...PAID_PARTS.slice(0, -1).map(([, name]) => name), 'GPU-hours', 'Cost'].map((name) => ({name, kind: 'number'}));
  return [element('h2', 'Cost by namespace'),
          labelledTable('Cost by namespace', ['Namespace', ...figures], [...rows, cells(element('strong', 'Total'), bill)])];
}

function nodeCosts(nodes) {
  if (!nodes) return [];
  const {paid, bill, summary, warnings} = nodes;
  const cells = ([key, name]) => [key === 'total' ? element('strong', name) : name, amount(paid[key].gpu_hours),
                                  paid.total.gpu_hours ? `${Math.round(100 * paid[key].gpu_hours / paid.total.gpu_hours)}%` : '–', orDash(paid[key].cost, amount)];
  const columns = ['Paid for', ...['GPU-hours', 'Share', 'Cost'].map((name) => ({name, kind: 'number'}))];
  return [element('h2', 'Cost of the nodes'), ...(paid ? [labelledTable('Cost of the nodes', columns, PAID_PARTS.map(cells))] : []),
          element('p', summary), ...(bill ? billTable(bill) : []), ...warnings.map((text) => note(text, 'warn'))];
}

// A complete bill of the nodes has the same costs, and more.
function namespaceCosts({namespaces = [], nodes}) {
  if (namespaces.length < 2 || nodes?.bill_is_complete) return [];
  const title = nodes?.bill ? 'Cost of the models by namespace' : 'Cost by namespace';
  const columns = ['Namespace', ...['Models', 'GPU-hours', 'Cost', 'Requests', 'Attainment'].map((name) => ({name, kind: 'number'}))];
  const rows = namespaces.map((row) => [row.namespace || '–', String(row.models), orDash(row.gpu_hours, amount),
                                        orDash(row.cost, amount) + (row.cost === null || isPriced(row) ? '' : ' (part)'),
                                        orDash(row.requests, amount), orDash(row.attainment, percentText)]);
  return [element('h2', title), labelledTable(title, columns, rows)];
}
