// The table of the nodes, machine by machine.
import { cluster, commandsOf, connectionsOf, driftOf, isAlive, isMissing, showsSlots, slotsIn } from './cluster.js';
import { byId, cells, fill, make, show } from './dom.js';
import { bytes, count, counted } from './format.js';
import { damageOf, lacksReplica } from './shard-findings.js';
import { shardColor } from './slots.js';
import { isSpare } from './upkeep.js';

export function showNodes() {
  const wanted = byId('filter').value.toLowerCase();
  const nodes = cluster.shards.flat().filter(node => textOf(node).includes(wanted));
  const machines = [...new Set(cluster.nodes.map(machineOf))].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  // With one machine, or one for each node, the order of the shards says more.
  const isByMachine = machines.length > 1 && machines.length < cluster.nodes.length;
  const rows = !isByMachine ? nodes : machines.flatMap(heading => {
    const shown = nodes.filter(node => machineOf(node) === heading);
    return shown.length > 0 ? [{ id: `machine ${heading}`, heading }, ...shown] : [];
  });
  byId('node-rows').classList.toggle('by-machine', isByMachine);
  fill(byId('node-rows'), rows, item => item.id,
    (row, item) => 'heading' in item ? showMachine(row, item.heading) : showNode(row, item, isByMachine), 'tr');
  byId('node-rows').closest('table').classList.toggle('without-slots', cluster.isCluster && !showsSlots());
  byId('no-nodes').hidden = nodes.length > 0;
}

const machineOf = node => node.machine ?? node.title;

function showMachine(row, name) {
  const nodes = cluster.nodes.filter(node => machineOf(node) === name);
  if (!row.firstChild) {
    const head = Object.assign(row.appendChild(make('th')), { colSpan: row.closest('table').tHead.rows[0].cells.length });
    head.append(make('strong', `Machine ${name}`), make('span'));
  }
  row.className = 'machine';
  show(row.firstChild.lastChild, ...nodes.every(isMissing) ? ['no node answers', 'bad'] : [counted(nodes.length, 'node'), 'quiet']);
}

function showNode(row, node, namesShard) {
  const figures = node.figures;
  row.className = node.role;
  if (cluster.isCluster) row.style.setProperty('--shard', isSpare(node) ? 'var(--line)' : shardColor(node.shard));
  cells(row, [
    null, health(node), node.role === 'primary' && node.slots !== undefined ? count([...slotsIn(node.slots)].length) : '',
    count(figures.keys),
    bytes(figures.used_memory) + (Number(figures.maxmemory) > 0 ? ` of ${bytes(figures.maxmemory)}` : ''),
    count(commandsOf(node) ?? figures.instantaneous_ops_per_sec), cpu(node),
    count(connectionsOf(node)), replication(node),
  ]);
  const shard = namesShard && cluster.shards[node.shard][0].slots ? `shard ${node.shard + 1}` : '';
  const name = [shard, node.name, zoneOf(node), node.isMyself ? 'this node' : '', version(figures)].filter(Boolean).join(', ');
  const cell = row.firstElementChild;
  if (!cell.firstChild) cell.append(make('strong'), make('span'));
  show(cell.firstChild, node.title);
  show(cell.lastChild, name, 'name');
}

function roleOf(node) {
  if (!isSpare(node)) return node.role;
  // A primary that a failover has replaced looks like a spare until it returns.
  return isMissing(node) ? 'no role' : 'spare';
}

function zoneOf(node) {
  const zone = node.zone ?? node.figures.availability_zone;
  return zone ? `zone ${zone}` : '';
}

const textOf = node =>
  [node.title, node.name, zoneOf(node), node.machine, node.id, roleOf(node), node.health, version(node.figures)].join(' ').toLowerCase();

// A build that does not know its commit reports zeros.
function commit(figures) {
  if (!/[^0]/.test(figures.redis_git_sha1 ?? '')) return '';
  return ` (${figures.redis_git_sha1}${figures.redis_git_dirty === '1' ? '-modified' : ''})`;
}

function version(figures) {
  if (figures.hexad_version) return `Hexad ${figures.hexad_version}${commit(figures)}`;
  if (figures.valkey_version) return `Valkey ${figures.valkey_version}`;
  return figures.redis_version ? `Redis ${figures.redis_version}` : '';
}

function health(node) {
  const role = roleOf(node);
  if (node.health === 'failed') return [`${role}, failed`, 'bad'];
  if (node.health === 'suspected') return [`${role}, does not answer`, node.isMyself ? 'bad' : 'warn'];
  if (node.health === 'unknown') return [`${role}, state unknown`, 'quiet'];
  if (node.health === 'joining') return ['joining', 'warn'];
  if (damageOf(node)) return [`${role}, ${damageOf(node)}`, 'bad'];
  if (node.figures.loading === '1') return [`${role}, loading its data`, 'warn'];
  return driftOf(node) ? [`${role}, has other ${driftOf(node)}`, 'warn'] : role;
}

// A thread that waits for a CPU or the disk is saturated too.
function cpu({ cpu: percent, figures }) {
  if (percent === null) return '';
  const text = `${Math.round(percent)} %`;
  return Number(figures.main_thread_busy_percent ?? figures.main_thread_cpu_percent) >= 90 && figures.loading !== '1'
    ? [`${text}, saturated`, 'warn'] : text;
}

function replication(node) {
  const figures = node.figures;
  if (node.fault && isAlive(node)) return [`No figures. ${node.fault}`, 'warn'];
  if (node.role === 'primary' && lacksReplica(cluster.shards[node.shard])) return ['no replica', 'warn'];
  if (!node.hasFigures || node.role !== 'replica') return '';
  if (figures.master_sync_in_progress === '1') return ['first copy of the data', 'warn'];
  // Its figures are up to a second old, and can be those of a primary.
  if (figures.master_link_status === undefined) return 'has just handed over';
  if (figures.master_link_status !== 'up')
    return ['no connection to its primary', isMissing(cluster.shards[node.shard][0]) || !cluster.isCluster ? 'bad' : 'warn'];
  if (figures.durability_state === 'syncing') return ['catching up with the in-sync set', 'warn'];
  if (figures.durability_state === 'in-sync') return 'in sync';
  const primary = cluster.nodes.find(other => other.id === node.primary)?.figures ?? {};
  if (primary.master_repl_offset === undefined) return 'connected';
  const behind = Number(primary.master_repl_offset) - Number(figures.slave_repl_offset);
  return behind > 0 ? `${bytes(behind)} behind` : 'in sync';
}

byId('filter').addEventListener('input', showNodes);
