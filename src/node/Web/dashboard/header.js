// The state of the whole cluster in a sentence, and its totals.
import { cluster, commandsOf, damageOf, driftOf, isAlive, isSilent, lacksReplica, servingShards } from './cluster.js';
import { byId, facts, fill, show } from './dom.js';
import { bytes, count } from './format.js';

export function showHeader() {
  show(byId('state'), ...state());
  document.body.classList.toggle('lost', cluster.lostBecause !== undefined);
  showTotals();
  showOtherDashboards();
}

function state() {
  if (cluster.lostBecause !== undefined) return [cluster.lostBecause, 'bad'];
  if (!cluster.isCluster) return singleServer(cluster.nodes[0]);
  const stopped = cluster.durable.filter(node => node.figures.durability_state === 'stopped').length;
  if (stopped > 0) return [`Durable shards that have stopped: ${stopped} of ${cluster.durable.length}`, 'bad'];
  if (!cluster.isHealthy) return ['The cluster is down: not every slot can be served', 'bad'];
  const all = cluster.nodes.length, shards = servingShards();
  const silent = shards.filter(shard => shard.every(isSilent)).length;
  if (silent > 0) return [`Shards of which no node answers: ${silent} of ${shards.length}`, 'bad'];
  const withOneCopy = new Set(cluster.durable.filter(node => node.figures.durability_copies === '1').map(node => node.shard));
  const warnings = [
    ['Not answering', cluster.nodes.filter(node => !isAlive(node)).length, ` of ${all} nodes`],
    ['No figures', cluster.nodes.filter(node => isAlive(node) && node.fault).length, ` of ${all} nodes`],
    ['Loading', cluster.nodes.filter(node => node.figures.loading === '1').length, ` of ${all} nodes`],
    ['Cannot store, or lack data', cluster.nodes.filter(damageOf).length, ` of ${all} nodes`],
    ['Other users or options', cluster.nodes.filter(driftOf).length, ` of ${all} nodes`],
    ['Durable shards with one copy', withOneCopy.size, ''],
    ['Shards without a replica', shards.filter(shard => lacksReplica(shard) && !withOneCopy.has(shard[0].shard)).length, ''],
  ].filter(([, number]) => number > 0).map(([text, number, rest]) => `${text}: ${number}${rest}`);
  if (warnings.length > 0) return [['The cluster is up', ...warnings].join('. '), 'warn'];
  if (cluster.nodes.some(node => !node.hasFigures)) return ['The cluster is up. Asking its nodes …', 'quiet'];
  return [`The cluster is up: ${all} nodes`, 'good'];
}

function singleServer({ figures }) {
  if (figures.loading === '1') return ['A single server, which loads its data', 'warn'];
  return figures.master_link_status === 'down' ? ['A replica without a connection to its primary', 'bad'] : ['A single server', 'good'];
}

// A sum that lacks a part says so.
function total(name, values, unit, format) {
  const known = values.map(Number).filter(Number.isFinite);
  const sum = format(known.reduce((a, b) => a + b, 0));
  if (known.length === values.length && known.length > 0) return [name, sum];
  return known.length === 0 ? [name, '–'] : [name, `≥ ${sum}`, `${known.length} of ${values.length} ${unit}`];
}

function showTotals() {
  const nodes = cluster.nodes.filter(node => node.health !== 'failed');
  const follows = node => node.role === 'primary' || !cluster.isCluster || node.figures.master_link_status === 'up';
  facts(byId('totals'), [
    total('Keys', servingShards().map(shard => shard.find(node => node.hasFigures && follows(node))?.figures.keys), 'shards', count),
    total('Memory', nodes.map(node => node.figures.used_memory), 'nodes', bytes),
    total('Commands/s', nodes.map(commandsOf), 'nodes', count),
    total('Connections', nodes.map(node => node.figures.connected_clients), 'nodes', count),
  ]);
}

function showOtherDashboards() {
  const hostOf = node => node.address.slice(0, node.address.lastIndexOf(':'));
  const others = cluster.lostBecause === undefined ? [] : cluster.nodes.filter(node => !node.isMyself && node.webPort).slice(0, 6);
  byId('others').hidden = others.length === 0;
  fill(byId('other-links'), others, node => node.id, (link, node) => {
    link.href = `http://${hostOf(node).includes(':') ? `[${hostOf(node)}]` : hostOf(node)}:${node.webPort}/`;
    show(link, node.title);
  }, 'a');
}
