// The dashboard: reads /status.json once a second, and lets each part of the view that is open show it.
import { showCharts } from './charts.js';
import { cluster, isAlive, lose, take } from './cluster.js';
import { showHotKeys, showSlowCommands } from './commands.js';
import { byId } from './dom.js';
import { showDurableShards } from './durable.js';
import { showEvents } from './events.js';
import { showHeader } from './header.js';
import { updateHistory } from './history.js';
import { showGroups } from './groups.js';
import { showIndexes } from './indexes.js';
import { showKeyBrowser } from './keys.js';
import { showMoves } from './moves.js';
import { showNodes } from './nodes.js';
import { ask, Refusal } from './requests.js';
import { isDark, showMap } from './slots.js';
import { showTransactions } from './transactions.js';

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

function showAll() {
  const view = location.hash === '#keys' ? 'keys' : 'overview';
  for (const name of ['overview', 'keys']) {
    byId(name).hidden = name !== view;
    byId(`to-${name}`).setAttribute('aria-current', name === view ? 'page' : 'false');
  }
  if (cluster.nodes.length === 0 && cluster.lostBecause === undefined) return;
  showHeader();
  const overview = [showMoves, showCharts, showMap, showDurableShards, showTransactions, showNodes, showGroups, showIndexes, showEvents,
    showSlowCommands, showHotKeys];
  for (const showPart of view === 'keys' ? [showKeyBrowser] : overview) showPart();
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
