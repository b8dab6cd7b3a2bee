// The value of the selected key, a page at a time.
import { cluster, nameOf } from './cluster.js';
import { byId, facts, make, options, show } from './dom.js';
import { bytes, count, counted, duration, hexLines, indented } from './format.js';
import { ask, reasonOf } from './requests.js';
import { showSeries } from './series.js';

const numberColumns = ['Expires in', 'Score', 'Count'];

// The key, the positions of the pages up to the shown one, and that page.
let view = null;
let latestRequest = 0;

// A name or an element. A long one comes without its end.
export const textOf = cell => typeof cell === 'string' ? cell : `${cell.head}… (${bytes(cell.length)} in all)`;

export function openValue(key) {
  load({ key, positions: [''] });
}

export function closeValue() {
  latestRequest++;
  byId('value-body').hidden = true;
  byId('no-value').hidden = false;
}

async function load({ key, positions }) {
  const request = ++latestRequest;
  // Its slot may have another owner than when the key was listed. While it moves key by key, either node may have the key.
  const nodes = [...new Set([cluster.owners[key.slot ?? 0]?.id ?? key.node, key.node])];
  const next = { key, positions, fault: 'The name is too long for the key browser to ask for the value.' };
  for (const node of key.id === undefined ? [] : nodes) {
    try {
      Object.assign(next, { node, page: await ask('/value.json', { node, db: key.db, key: key.id, from: positions.at(-1) }), fault: '' });
      break;
    } catch (error) {
      if (node === nodes[0]) next.fault = reasonOf(error);
    }
  }
  if (request !== latestRequest) return;
  const isSameKey = view?.key === key;
  view = next;
  showValue(isSameKey);
}

function showValue(isSameKey) {
  const { key, page, positions, fault } = view;
  byId('no-value').hidden = true;
  byId('value-body').hidden = false;
  show(byId('value-name'), textOf(key.name), 'code');
  show(byId('value-fault'), fault, 'bad');
  facts(byId('value-facts'), page ? factsOf(page) : []);
  showSeries(page?.chart);
  showTable(page);
  options(byId('value-form'), formsOf(page).map(form => [form, form]));
  if (!isSameKey) byId('value-form').selectedIndex = 0;
  showText();
  byId('value-pages').hidden = positions.length === 1 && page?.next === undefined;
  byId('value-previous').setAttribute('aria-disabled', positions.length === 1);
  byId('value-next').setAttribute('aria-disabled', page?.next === undefined);
  show(byId('value-page'), `Page ${positions.length}`, 'quiet');
  byId('value-content').scrollTop = 0;
}

function factsOf(page) {
  const expires = page.ttlMs === undefined ? 'never' : page.ttlMs !== null && `in ${duration(page.ttlMs * 1000)}`;
  return [
    ['Type', page.type], ['Size', page.unit && counted(page.size, page.unit)], ['Memory', bytes(page.memory)],
    ['Expires', expires], ['Encoding', page.encoding],
    ['Slot', page.slot?.toString()], ['Node', cluster.isCluster && nameOf(view.node)],
    ...Object.entries(page.facts).map(([name, value]) => [name, /^\d+$/.test(value) ? count(value) : value]),
  ].filter(([, value]) => value);
}

function showTable(page) {
  const columns = page?.columns ?? [], rows = [];
  for (let at = 0; columns.length > 0 && at < page.cells.length; at += columns.length) {
    const row = make('tr');
    for (const cell of page.cells.slice(at, at + columns.length)) {
      row.appendChild(make('td', '', textOf(cell).length > 24 ? 'code' : 'code short')).append(make('bdi', textOf(cell)));
    }
    rows.push(row);
  }
  byId('value-table').hidden = columns.length === 0;
  const wide = columns.findLast(title => !numberColumns.includes(title));
  const heads = columns.map(title => Object.assign(make('th', title, title === wide ? 'wide' : ''), { scope: 'col' }));
  byId('value-columns').replaceChildren(...heads);
  byId('value-rows').replaceChildren(...rows);
}

function isDocument(page) {
  if (page.isQuoted || page.next !== undefined || !/^\s*[{[]/.test(page.text)) return false;
  try {
    return JSON.parse(page.text) !== null;
  } catch {
    return false;
  }
}

// The ways to show a text, the best one first. A string is shown as it is stored, unless the viewer chooses otherwise.
function formsOf(page) {
  if (page?.text === undefined) return [];
  if (page.isQuoted) return ['Escaped', 'Hex'];
  return !isDocument(page) ? ['Text', 'Hex'] : page.type === 'JSON' ? ['Indented', 'Text'] : ['Text', 'Indented', 'Hex'];
}

function showText() {
  const { page, positions } = view, form = byId('value-form').value;
  byId('value-form').hidden = byId('value-text').hidden = form === '';
  if (form === 'Hex') show(byId('value-text'), hexLines(atob(page.bytes), Number(positions.at(-1))), 'code hex');
  else show(byId('value-text'), form === 'Indented' ? indented(page.text) : page?.text ?? '', 'code');
}

byId('value-form').addEventListener('change', showText);
byId('value-reload').addEventListener('click', () => load(view));
byId('value-previous').addEventListener('click', () => {
  if (view.positions.length > 1) load({ key: view.key, positions: view.positions.slice(0, -1) });
});
byId('value-next').addEventListener('click', () => {
  if (view.page?.next !== undefined) load({ key: view.key, positions: [...view.positions, view.page.next] });
});
