// The state of the whole cluster in a sentence, and its totals.
import { callsOf, cluster, connectionsOf, isSilent, servingShards } from './cluster.js';
import { byId, facts, fill, show } from './dom.js';
import { bytes, count, counted, durationOfMs } from './format.js';
import { lacksBackup, logFigures } from './log-findings.js';
import { lagFact } from './standby.js';
import { hasStopped, standbyShards } from './standby-findings.js';

export function showHeader() {
  show(byId('state'), ...state(cluster.findings.filter(found => found.severity !== 'note')));
  document.body.classList.toggle('lost', cluster.lostBecause !== undefined);
  showTotals();
  showOtherDashboards();
}

function state(found) {
  if (cluster.lostBecause !== undefined) return [cluster.lostBecause, 'bad'];
  const problems = counted(found.length, 'problem');
  if (!cluster.isCluster) return found.length > 0 ? [`A single server, with ${problems}`, found[0].level] : ['A single server', 'good'];
  const stopped = cluster.durable.filter(node => node.figures.durability_state === 'stopped').length;
  if (stopped > 0) return [`Durable shards that have stopped: ${stopped} of ${cluster.durable.length}`, 'bad'];
  if (cluster.isHandingOver) return ['A shard changes its primary', 'quiet'];
  if (!cluster.isHealthy) return ['The cluster is down: not every slot can be served', 'bad'];
  const shards = servingShards(), silent = shards.filter(shard => shard.every(isSilent)).length;
  if (silent > 0) return [`Shards of which no node answers: ${silent} of ${shards.length}`, 'bad'];
  if (standbyShards().some(hasStopped)) return ['The standby has stopped', 'bad'];
  const name = standbyShards().length > 0 ? 'standby' : 'cluster';
  if (found.length > 0) return [`The ${name} is up, with ${problems}`, found[0].level];
  if (cluster.nodes.some(node => !node.hasFigures)) return [`The ${name} is up. Asking its nodes …`, 'quiet'];
  return [`The ${name} is up: ${counted(cluster.nodes.length, 'node')}`, 'good'];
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
  const log = logFigures();
  facts(byId('totals'), [
    total('Keys', servingShards().map(shard => shard.find(node => node.hasFigures && follows(node))?.figures.keys), 'shards', count),
    total('Memory', nodes.map(node => node.figures.used_memory), 'nodes', bytes),
    total('Calls/s', nodes.map(callsOf), 'nodes', count),
    total('Connections', nodes.map(connectionsOf), 'nodes', count),
    ...log ? [['History', durationOfMs(log.changes_history_ms), lacksBackup(log) ? 'no backup' : '']] : [],
    ...lagFact(),
  ]);
}

function showOtherDashboards() {
  const hostOf = node => node.address.slice(0, node.address.lastIndexOf(':'));
  const others = cluster.lostBecause === undefined ? [] : cluster.nodes.filter(node => !node.isMyself && node.webPort).slice(0, 6);
  byId('others').hidden = others.length === 0;
  fill(byId('other-links'), others, node => node.id, (link, node) => {
    link.href = `${location.protocol}//${hostOf(node).includes(':') ? `[${hostOf(node)}]` : hostOf(node)}:${node.webPort}/`;
    show(link, node.title);
  }, 'a');
}
