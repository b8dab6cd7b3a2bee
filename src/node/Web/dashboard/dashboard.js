// The dashboard: reads /status.json once a second, and lets each part of the view that is open show it.
import { showChanges } from './changes.js';
import { showCharts } from './charts.js';
import { cluster, isAlive, lose, take } from './cluster.js';
import { showHotKeys, showSlowCommands } from './commands.js';
import { byId } from './dom.js';
import { showDurableShards } from './durable.js';
import { showEvents } from './events.js';
import { showHeader } from './header.js';
import { updateHistory } from './history.js';
import { showGroups } from './groups.js';
import { indexesByName, showIndexes } from './indexes.js';
import { showKeyBrowser } from './keys.js';
import { showMoves } from './moves.js';
import { showNodes } from './nodes.js';
import { showQuery } from './query.js';
import { ask, Refusal } from './requests.js';
import { isDark, showMap } from './slots.js';
import { showStandby } from './standby.js';
import { showTransactions } from './transactions.js';
import { showTrouble } from './trouble.js';
import { showUpkeep } from './upkeep.js';

const pollMs = 1000, firstPollMs = 150;
let lastAnswer = null;

async function poll() {
  const hadAnswer = cluster.nodes.length > 0 && cluster.lostBecause === undefined;
  try {
    take(await ask('/status.json'));
    lastAnswer = new Date();
    updateHistory(showCharts);
  } catch (error) {
    const silence = lastAnswer ? `This node has not answered since ${lastAnswer.toLocaleTimeString()}.` : 'This node does not answer.';
    lose(`${error instanceof Refusal ? error.message : silence} Trying again.`);
    console.warn(error);
  }
  // The first request makes the node ask the others.
  const isAsking = !hadAnswer && cluster.nodes.some(node => isAlive(node) && !node.hasFigures);
  setTimeout(poll, isAsking ? firstPollMs : pollMs);
  showAll();
}

const views = {
  overview: [showUpkeep, showStandby, showMoves, showNodes, showCharts, showMap, showEvents, showDurableShards, showChanges,
    showTransactions, showGroups, showIndexes, showSlowCommands, showHotKeys],
  keys: [showKeyBrowser],
  query: [showQuery],
};

function showAll() {
  const view = Object.keys(views).find(name => location.hash === `#${name}`) ?? 'overview';
  for (const name of Object.keys(views)) byId(`to-${name}`).setAttribute('aria-current', name === view ? 'page' : 'false');
  byId('overview').hidden = view !== 'overview';
  byId('data').hidden = view === 'overview';
  if (cluster.nodes.length === 0 && cluster.lostBecause === undefined) return;
  byId('to-query').hidden = view !== 'query' && indexesByName().size === 0;
  byId('keys-off').hidden = cluster.hasKeyBrowser !== false;
  byId('browser').hidden = !cluster.hasKeyBrowser;
  byId('key-pane').hidden = view !== 'keys';
  byId('query-pane').hidden = view !== 'query';
  showHeader();
  showTrouble();
  for (const showPart of views[view]) showPart();
}

addEventListener('hashchange', showAll);
isDark.addEventListener('change', showAll);
addEventListener('keydown', event => {
  if (event.key !== '/' || event.ctrlKey || event.metaKey || event.target.matches('input')) return;
  event.preventDefault();
  location.hash = 'keys';
  showAll();
  byId('find').focus();
  byId('find').select();
});
showAll();
poll();
