// Building blocks that all pages share. Strings always become text nodes, never markup.

// `content` is a string, a node or a list of them.
function element(tag, content = [], attributes = {}) {
  const made = document.createElement(tag);
  made.append(...[content].flat());
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, value);
  return made;
}

// Makes a node like `wanted`, and returns it. Returns `wanted` if they are of different kinds.
function updated(node, wanted) {
  if (node?.nodeName !== wanted.nodeName) return wanted;
  if (node.isEqualNode(wanted)) return node;
  if (node.nodeType === Node.TEXT_NODE) return Object.assign(node, {data: wanted.data});
  for (const name of node.getAttributeNames()) if (!wanted.hasAttribute(name)) node.removeAttribute(name);
  for (const {name, value} of wanted.attributes) if (node.getAttribute(name) !== value) node.setAttribute(name, value);
  updateChildren(node, [...wanted.childNodes]);
  return node;
}

// Children with the same data-key correspond to each other, and those without one by their order.
function updateChildren(parent, wanted) {
  const keyOf = (node) => node.dataset?.key;
  const present = [...parent.childNodes];
  const keyed = new Map(present.filter(keyOf).map((node) => [keyOf(node), node]));
  const others = present.filter((node) => !keyOf(node)).values();
  const children = new Set(wanted.map((child) => {
    const node = keyOf(child) ? keyed.get(keyOf(child)) : others.next().value;
    keyed.delete(keyOf(child));
    return updated(node, child);
  }));
  for (const node of present) if (!children.has(node)) node.remove();
  let next = parent.firstChild;
  for (const child of children) {
    if (child === next) next = next.nextSibling; else parent.insertBefore(child, next);
  }
}

// Changes only what differs, so that a live update does not reset the selection, the focus or the scroll position.
function fill(id, children) {
  const parent = document.getElementById(id);
  const focused = document.activeElement;
  parent.hidden = !children.length;
  updateChildren(parent, children);
  if (document.activeElement !== focused && focused.isConnected) focused.focus({preventScroll: true});  // it was moved
}

// `level` sets the color: good, warn, bad or none.
function tile(name, value, about, level = 'none') {
  const kind = about.length > 40 ? 'figure wordy' : 'figure';
  return element('dl', [element('dt', name), element('dd', value), element('dd', about)], {class: kind, 'data-level': level});
}

const note = (content, level = 'none') => element('p', content, {class: 'note', 'data-level': level});

// A column is a name, or {name, kind, help}. The kind "number" aligns right, and "prose" wraps.
function dataTable(label, columns, rows) {
  const all = columns.map((column) => column.name ? column : {name: column});
  const head = all.map(({name, kind = '', help = ''}) => element('th', name, {scope: 'col', class: kind, title: help}));
  const body = rows.map((cells) => element('tr', cells.map((cell, i) => element('td', cell, {class: all[i].kind ?? ''}))));
  const table = element('table', [element('thead', element('tr', head)), element('tbody', body)]);
  return element('div', table, {class: 'table', tabindex: '0', role: 'region', 'aria-label': label, 'data-key': label});
}

// The reason in words, then its code as logs and metrics show it.
const reasonLabel = (item) => [describe(item).text, ...(item.warm_up ? [] : [' ', element('code', item.reason)])];

// Shows the reset button while the time axis is zoomed.
function connectReset(time) {
  const reset = document.getElementById('reset');
  time.moved = (range) => { reset.hidden = !range; };
  reset.onclick = () => time.zoom(null);
}

function chartCard({id, title, about}) {
  const chart = element('div', [], {class: 'chart', role: 'img', 'aria-label': title});
  return element('section', [element('h2', title), element('p', about), chart], {class: 'card wide', id});
}

// One of several charts in a .stack. `share` is its part of their height.
function stackedCard({id, share}, title = '', about = '') {
  const heading = element('div', [element('h2', title), ' ', element('p', about)], {class: 'heading'});
  return element('section', [heading, element('div', [], {class: 'chart', role: 'img', 'aria-label': title})], {id, style: `--share: ${share}`});
}

// Tells the style sheet where a .stack begins, so that it ends with the window however many warnings stand above it.
const fitStack = (stack) => stack.style.setProperty('--above', `${Math.ceil(stack.getBoundingClientRect().top + scrollY)}px`);

// On a phone, each entry of a legend can have a row of its own.
const legendRoom = (traces) => innerWidth > 600 ? 0 : 19 * traces.filter((trace) => trace.showlegend !== false).length;

// Fits a layout into a stackedCard(). Only the lowest chart labels the time axis.
function stackLayout(layout, card, traces) {
  card.style.setProperty('--legend', `${legendRoom(traces)}px`);
  fitStack(card.parentNode);
  const isLowest = card === [...card.parentNode.querySelectorAll('section:not([hidden])')].at(-1);
  const chart = card.querySelector('.chart');
  Object.assign(layout, {width: chart.clientWidth, height: chart.clientHeight});
  Object.assign(layout.margin, {t: 40, b: isLowest ? 34 : 8});
  layout.xaxis.showticklabels = isLowest;
  layout.yaxis.nticks = Math.max(4, Math.round(layout.height / 32));
  layout.legend.font.size = 11;
  layout.minreducedheight = 30;  // a legend of several rows takes its room from the plot, not from the heading
  return layout;
}

// A decision's marker lies on a corner of a line, and the plot library may report either.
function markerTextAt(chart, {x, y, xaxis, yaxis}) {
  const radius = 5;
  const distance = (trace, i) => Math.hypot(xaxis.d2p(trace.x[i]) - xaxis.d2p(x), yaxis.d2p(trace.y[i]) - yaxis.d2p(y));
  const markers = chart.data.filter((trace) => trace.hoverinfo === 'none').flatMap((trace) => trace.text.map((text, i) => ({text, away: distance(trace, i)})));
  return markers.filter(({away}) => away <= radius).sort((a, b) => a.away - b.away)[0]?.text;
}

// Shows the text of a marker that has no label of its own. The plot library drops a label that is higher than its chart.
function explainOnHover(chart) {
  const box = document.getElementById('explained');
  chart.on('plotly_hover', ({points: [point], event}) => {
    const text = point.data.hoverinfo === 'none' ? point.text : markerTextAt(chart, point);
    box.hidden = !text;
    if (box.hidden) return;
    box.textContent = text;
    const beside = (at, size, room) => `${Math.max(8, Math.min(at + 14, room - size - 8))}px`;
    Object.assign(box.style, {left: beside(event.clientX, box.offsetWidth, innerWidth), top: beside(event.clientY, box.offsetHeight, innerHeight)});
  });
  const hide = () => { box.hidden = true; };
  chart.on('plotly_unhover', hide);
  chart.addEventListener('mouseleave', hide);  // a redraw forgets what was pointed at
}

// Draws the chart of a chartCard() or a stackedCard().
function drawChart(id, time, traces, layout, unit) {
  const chart = document.querySelector(`#${id} .chart`);
  layout.hovermode = 'x unified';
  layout.yaxis.title = {...layout.yaxis.title, text: unit};
  Object.assign(layout.xaxis, time.layout());
  Plotly.react(chart, traces, layout, {...config, responsive: !layout.width});
  if (!chart.dataset.drawn) time.add(chart);
  chart.dataset.drawn = 'yes';
}
