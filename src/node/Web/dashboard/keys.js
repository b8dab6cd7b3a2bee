// The key browser: the form of a search, and the list of its keys.
import { cluster } from './cluster.js';
import { byId, fill, make, options, show } from './dom.js';
import { count, counted } from './format.js';
import { Search } from './search.js';
import { closeValue, openValue, textOf } from './value.js';

const typingMs = 250, maxKeys = 5000;
const collator = new Intl.Collator('en', { numeric: true });
const list = byId('key-list');
let search = null, selected = null, typing = 0, frame = 0;

// Called for each status while the browser is in view.
export function showKeyBrowser() {
  if (cluster.nodes.length === 0) return;
  const used = cluster.nodes.flatMap(node => (node.figures.databases ?? '').split(' ')).filter(Boolean);
  const databases = [...new Set(['0', byId('db').value || '0', ...used])].sort(collator.compare);
  options(byId('db'), databases.map(index => [index, `Database ${index}`]));
  byId('db').hidden = databases.length === 1;
  if (!cluster.hasKeyBrowser) search = null;
  else if (!search) startSearch();
  else if (search.keys.length < maxKeys) search.mend(showSoon);
}

function startSearch() {
  clearTimeout(typing);
  if (search) search.isCancelled = true;
  search = new Search({ db: byId('db').value, find: byId('find').value, type: byId('type').value });
  list.scrollTop = 0;
  searchOn();
}

function searchOn() {
  if (search.isRunning) return;
  search.run(showSoon);
  showSearch();
}

function showSoon() {
  frame ||= requestAnimationFrame(() => {
    frame = 0;
    if (search) showSearch();
  });
}

function showSearch() {
  const keys = search.keys.toSorted((a, b) => collator.compare(textOf(a.name), textOf(b.name)));
  fill(list, keys, key => key.id ?? `#${key.number}`, showKey, 'li');
  if (!list.querySelector('[tabindex="0"]') && list.firstChild) list.firstChild.tabIndex = 0;
  const faults = search.shards.filter(shard => shard.fault);
  const found = keys.length === 0 ? 'No key' : counted(keys.length, 'key');
  const progress = `${found} so far. Searched ${count(search.scanned)} of ${count(search.total)}`;
  const end = faults.length > 0 ? `${found}, without ${counted(faults.length, 'shard')}.` : `${found} found.`;
  const isFull = keys.length >= maxKeys;
  show(byId('search-state'), search.isRunning ? `${progress} …` : search.isDone ? end
    : `${progress}.${isFull ? ' Narrow the search to see others.' : ''}`, 'quiet');
  byId('search-on').hidden = search.isDone || isFull;
  byId('search-on').setAttribute('aria-disabled', search.isRunning);
  fill(byId('search-faults'), [...Map.groupBy(faults, shard => shard.fault)], ([fault]) => fault, (element, [fault, shards]) =>
    show(element, `${shards.length > 2 ? `${shards.length} nodes` : shards.map(({ node }) => node.title).join(', ')}: ${fault}`), 'li');
}

function showKey(item, key) {
  if (!item.firstChild) {
    item.append(make('bdi', textOf(key.name), 'code'), make('span'));
    item.setAttribute('role', 'option');
    item.tabIndex = -1;
  }
  item.key = key;
  show(item.lastChild, key.type, 'badge');
  item.setAttribute('aria-selected', key.id !== undefined && key.id === selected?.id && key.db === selected.db);
}

function select(item) {
  for (const other of list.querySelectorAll('[aria-selected="true"], [tabindex="0"]')) {
    other.setAttribute('aria-selected', false);
    other.tabIndex = -1;
  }
  item.setAttribute('aria-selected', true);
  item.tabIndex = 0;
  item.focus();
  selected = item.key;
  openValue(selected);
}

byId('search').addEventListener('submit', event => {
  event.preventDefault();
  startSearch();
});
byId('find').addEventListener('input', () => {
  clearTimeout(typing);
  typing = setTimeout(startSearch, typingMs);
});
byId('find').addEventListener('keydown', event => {
  if (event.key !== 'ArrowDown' || !list.firstChild) return;
  event.preventDefault();
  select(list.firstChild);
});
byId('type').addEventListener('change', startSearch);
byId('db').addEventListener('change', () => {
  closeValue();
  startSearch();
});
byId('search-on').addEventListener('click', searchOn);
list.addEventListener('click', event => {
  if (!event.target.closest('li')) return;
  select(event.target.closest('li'));
  // In a narrow window, the value is below the list.
  byId('value').scrollIntoView({ block: 'nearest' });
});
list.addEventListener('keydown', event => {
  const step = { ArrowUp: -1, ArrowDown: 1, PageUp: -10, PageDown: 10, Home: -Infinity, End: Infinity, Enter: 0, ' ': 0 }[event.key];
  if (step === undefined) return;
  event.preventDefault();
  const items = [...list.children];
  select(items[Math.max(0, Math.min(items.length - 1, items.indexOf(event.target) + step))]);
});
