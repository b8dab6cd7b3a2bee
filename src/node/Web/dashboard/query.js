// A query of an index: its results, its time and its explanation. The key browser shows the document of a result.
import { cluster } from './cluster.js';
import { byId, fill, make, options, show } from './dom.js';
import { count, counted, duration, rate } from './format.js';
import { indexesByName } from './indexes.js';
import { ask, reasonOf } from './requests.js';
import { closeValue, openValue, textOf } from './value.js';

// As in the node.
const pageSize = 20, maxResults = 1000;
const excerptLength = 200;
const list = byId('result-list');

// The parameters of the shown results.
let asked = null;

// Called for each status while the query is in view.
export function showQuery() {
  const names = [...indexesByName().keys()].sort();
  // A choice stays while the shards that report the index are silent.
  options(byId('query-index'), [...new Set([...names, byId('query-index').value].filter(Boolean))].map(name => [name, name]));
  if (!asked && cluster.hasKeyBrowser && names.length > 0) submit();
}

function submit() {
  run({ index: byId('query-index').value, query: byId('query-text').value.trim() || '*', dialect: byId('query-dialect').value, from: 0 });
}

async function run(parameters) {
  asked = parameters;
  show(byId('query-state'), 'Searching …', 'quiet');
  const [results, explained] = await Promise.allSettled([ask('/query.json', parameters), ask('/explain.json', parameters)]);
  if (asked !== parameters) return;
  const { keys = [], total = 0, us, warnings = [] } = results.value ?? {}, hasFailed = results.status === 'rejected';
  show(byId('query-state'), hasFailed ? '' : `${counted(total, 'document')} in ${duration(us)}`);
  show(byId('query-fault'), hasFailed ? reasonOf(results.reason) : warnings.join(' '), hasFailed ? 'bad' : 'warn');
  byId('explanation').hidden = hasFailed;
  show(byId('explanation-text'), explained.value?.explanation.trimEnd() ?? reasonOf(explained.reason), explained.value ? 'code' : 'warn');
  showResults(keys);
  const hasNext = parameters.from + pageSize < Math.min(total, maxResults);
  byId('result-pages').hidden = parameters.from === 0 && !hasNext;
  byId('results-previous').setAttribute('aria-disabled', parameters.from === 0);
  byId('results-next').setAttribute('aria-disabled', !hasNext);
  show(byId('result-page'), keys.length === 0 ? '' : `${count(parameters.from + 1)} to ${count(parameters.from + keys.length)}`, 'quiet');
  for (const button of list.querySelectorAll('button')) {
    const excerpt = await excerptOf(button.key);
    if (asked !== parameters) return;
    show(button.lastChild, excerpt.slice(0, excerptLength), 'excerpt');
  }
}

// The values of a document in one line, or why there are none.
async function excerptOf({ node, db, id }) {
  if (id === undefined) return '';
  try {
    const { text, columns, cells } = await ask('/value.json', { node, db, key: id });
    return (text ?? cells.filter((_, index) => index % columns.length === 1).map(textOf).join(' · ')).replace(/\s+/g, ' ');
  } catch (error) {
    return reasonOf(error);
  }
}

function showResults(keys) {
  fill(list, keys, key => String(keys.indexOf(key)), (item, key) => {
    if (!item.firstChild) item.append(make('button'));
    const button = item.firstChild;
    if (!button.firstChild) button.append(make('bdi'), make('span'), make('bdi'));
    // The keys of a single shard come without a slot.
    button.key = { ...key, db: 0, node: cluster.owners[key.slot ?? 0]?.id ?? '' };
    show(button.firstChild, textOf(key.name), 'code');
    show(button.children[1], `score ${rate(Number(key.score))}`, 'badge');
    show(button.lastChild, '', 'excerpt');
  }, 'li');
  list.scrollTop = 0;
  if (keys.length > 0) select(list.querySelector('button'));
  else closeValue();
}

function select(button) {
  for (const other of list.querySelectorAll('button')) other.setAttribute('aria-current', other === button);
  openValue(button.key);
}

byId('query-form').addEventListener('submit', event => {
  event.preventDefault();
  submit();
});
for (const id of ['query-index', 'query-dialect']) byId(id).addEventListener('change', submit);
for (const [id, step] of [['results-previous', -pageSize], ['results-next', pageSize]]) {
  byId(id).addEventListener('click', () => {
    if (byId(id).getAttribute('aria-disabled') !== 'true') run({ ...asked, from: asked.from + step });
  });
}
list.addEventListener('click', event => {
  if (!event.target.closest('button')) return;
  select(event.target.closest('button'));
  // In a narrow window, the value is below the list.
  byId('value').scrollIntoView({ block: 'nearest' });
});
byId('index-rows').addEventListener('click', event => {
  if (!event.target.matches('a')) return;
  options(byId('query-index'), [[event.target.textContent, event.target.textContent]]);
  asked = null;
});
