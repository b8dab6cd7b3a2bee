// What is wrong with the cluster, as far as the figures of its nodes show it. Doctor also reads options, users and clocks.
import { addReplica, addressesOf, addressOf, atNode, finding, ownAddress, ownFinding, tool, typed } from './advice.js';
import { cluster, driftOf, isMissing, servesSlots, slotCount, slotsIn, storageFaultOf } from './cluster.js';
import { logFindings } from './log-findings.js';
import { hasOneCopy, shardFaults, shardRisks } from './shard-findings.js';
import { standbyFindings } from './standby-findings.js';

const saturatedPercent = 90, starvedPercent = 75, nearlyFull = 0.9;

// As in the cluster tool.
export const oldTransactionMs = 5000;

const responding = () => cluster.nodes.filter(node => !isMissing(node));
const replicasOf = primary => responding().filter(node => node.primary && node.primary === primary.id);
const hasStopped = node => node.figures.durability_state === 'stopped';
const coveredSlots = () => responding().filter(servesSlots).reduce((sum, node) => sum + [...slotsIn(node.slots ?? '')].length, 0);

// The worst first, and among equals the cause before its effects.
export function findings() {
  if (cluster.lostBecause !== undefined) return [];
  // As in doctor: while a node runs a long script, most other findings would only follow from that.
  const finders = cluster.nodes.some(node => node.isBusy) ? [busy, missing] : [losses, storage, shardFaults, standbyFindings, missing,
    coverage, shardRisks, replicas, memory, threads, transactions, logFindings, reports];
  const all = finders.flatMap(find => [...find()]);
  return ['bad', 'warn'].flatMap(level => all.filter(found => found.level === level));
}

const busy = () => cluster.nodes.filter(node => node.isBusy).map(node =>
  finding('bad', `Node ${addressOf(node)} runs a long script.`, 'It replies BUSY until that has ended.',
    'Wait, or send it SCRIPT KILL (for a function, FUNCTION KILL), which ends a script that has not written. The primary of a durable '
    + 'shard gives way to a replica after cluster-durable-script-timeout.'));

// A member that is back without its primary speaks for its durable shard.
function* losses() {
  const speaksFor = (lost, node) => node.figures.durability_shard && (node.primary === lost.id
    || node.figures.durability_in_sync?.includes(lost.id) || node.figures.durability_slots === lost.slots.replaceAll(' ', ','));
  for (const lost of cluster.nodes.filter(node => isMissing(node) && servesSlots(node))) {
    if (responding().some(node => speaksFor(lost, node))) continue;
    yield finding('bad',
      replicasOf(lost).length > 0 ? `No replica has replaced ${lost.title}.` : `No member of the shard of ${lost.title} responds.`,
      `Nobody serves slots ${lost.slots.replaceAll(' ', ',')}.`, 'Start its nodes. If that is impossible: ', tool('recover'));
  }
}

function* storage() {
  for (const node of cluster.nodes) {
    const fault = storageFaultOf(node), isReplica = node.role === 'replica';
    const mayHandOver = replicasOf(node).some(other => other.figures.durability_state === 'in-sync' && !storageFaultOf(other));
    if (fault) {
      yield finding('bad', `Node ${addressOf(node)} cannot store: ${fault}.`,
        isReplica ? 'As a replica, it cannot take over.' : 'As a primary, it refuses writes.',
        'Free space on its disk, or repair it.', ...mayHandOver ? [' Or hand its shard over: ', tool('recover')] : []);
    }
    if (node.figures.aof_load_failed_commands > 0 || node.figures.durability_data_incomplete === '1') {
      yield finding('bad', `Node ${addressOf(node)} lacks commands of its append-only file, which have failed at its start.`,
        'Its data is incomplete. Its log names the commands.',
        cluster.isCluster ? tool('recover') : 'Start it with the release and the options that have written the file.');
    }
  }
}

function* missing() {
  const gone = cluster.nodes.filter(node => isMissing(node) && !node.isBusy);
  const isServing = gone.length > 0 && coveredSlots() === slotCount && !cluster.nodes.some(hasStopped);
  for (const node of gone) {
    yield finding(servesSlots(node) ? 'bad' : 'warn', `Node ${node.title} does not respond.`,
      servesSlots(node) ? 'Until a replica has taken its place, nobody serves its slots.' : 'Its shard has a replica less.',
      'Start it again. If it runs, but has a new address: ', atNode(ownAddress(), 'CLUSTER MEET NEW-HOST NEW-PORT'),
      '. If it is gone for good: ', isServing ? tool('del-node', node.id) : tool('recover'));
  }
}

// The slots of a missing primary are among the losses.
function* coverage() {
  if (!cluster.isCluster || cluster.isHealthy || cluster.nodes.some(node => isMissing(node) && servesSlots(node))) return;
  const covered = coveredSlots();
  const create = [typed('hexad cli --cluster create HOST:PORT HOST:PORT HOST:PORT'), '. To use this node alone: '];
  if (covered < slotCount) {
    yield finding('bad', `No node that responds serves ${slotCount - covered} of ${slotCount} slots.`,
      'By default, the whole cluster accepts no commands then (cluster-require-full-coverage).',
      ...cluster.nodes.length === 1 && covered === 0 ? create : [], tool('fix'));
  } else if (!cluster.nodes.some(hasStopped)) {
    yield ownFinding('bad', `Node ${ownAddress()} accepts no commands.`, 'It has just started, or reaches no majority of the masters.',
      'Wait some seconds. If it stays so, look whether these machines reach the bus ports of the others, and whether all nodes have the '
      + 'same cluster-bus-secret.');
  }
}

function* replicas() {
  const remedy = 'Wait if the replica has just started. Otherwise, its log names the reason. If the nodes need a password, set it as '
    + 'masterauth on all of them.', reason = 'If the master is lost, so are keys that this replica does not have.';
  const isCutOff = node => node.figures.master_link_status === 'down' && !hasStopped(node);
  if (!cluster.isCluster) {
    if (cluster.nodes.some(isCutOff)) yield ownFinding('bad', 'This replica has no connection to its primary.', reason, remedy);
    return;
  }
  for (const primary of responding().filter(servesSlots)) {
    if (replicasOf(primary).length === 0 && !hasOneCopy(primary)) {
      yield finding('warn', `Master ${primary.title} has no replica.`, 'If it is lost, so are its keys, and nobody serves its slots.',
        addReplica('--cluster-master-id', primary.id));
    }
    for (const replica of replicasOf(primary).filter(isCutOff))
      yield finding('warn', `Replica ${replica.title} does not follow its master ${primary.title}.`, reason, remedy);
  }
}

function* memory() {
  for (const node of cluster.nodes.filter(node => cluster.isCluster ? servesSlots(node) : node.role === 'primary')) {
    const { maxmemory: limit, maxmemory_policy: policy, expires } = node.figures;
    const used = node.figures.used_memory - (node.figures.mem_not_counted_for_evict ?? 0), raise = 'CONFIG SET maxmemory BYTES';
    const cannotEvict = policy === 'noeviction' || (policy?.startsWith('volatile') && expires === '0');
    if (!(limit > 0 && used >= limit * nearlyFull && cannotEvict)) continue;
    yield finding(used >= limit ? 'bad' : 'warn',
      `Master ${addressOf(node)} uses ${Math.floor(used * 100 / limit)}% of maxmemory, and can evict no keys (${policy}).`,
      'At the limit, it refuses writes with the error OOM.', 'Delete keys, add a shard, or raise the limit: ',
      cluster.isCluster ? tool('call', raise) : atNode(ownAddress(), raise), '. For a cache, set maxmemory-policy to allkeys-lru.');
  }
}

// A node that loads data is as busy as it can be.
function* threads() {
  for (const node of cluster.nodes) {
    const { main_thread_busy_percent: busy, main_thread_cpu_percent: cpu, io_threads: count, loading } = node.figures;
    if (!(busy >= saturatedPercent) || loading === '1' || node.figures.master_link_status === 'down') continue;
    const remedy = cpu < starvedPercent
      ? `The thread gets only ${cpu}% of a CPU, so it waits for one or for the disk. Raise the CPU limit of its container, or move other `
        + 'work off its machine.'
      : `If the machine has idle CPUs, raise io-threads${count ? ` (now ${count})` : ''} in the configuration file, and restart the node.`;
    yield finding('warn', `The thread that runs the commands of ${addressOf(node)} is ${busy}% busy.`,
      'Calls wait for each other, and the node cannot take more of them.', 'If ', atNode(addressOf(node), 'SLOWLOG GET'),
      ` shows long calls, change those. ${remedy} Otherwise, add a shard.`);
  }
}

function* transactions() {
  const nodes = cluster.nodes.filter(node => node.figures.txn_oldest_record_ms >= oldTransactionMs);
  if (nodes.length === 0) return;
  yield ownFinding('bad', `A transaction stays open on ${addressesOf(nodes)}.`, 'Calls wait for the slots that it has locked.',
    'See what it waits for: ', tool('check'));
}

function* reports() {
  const drifting = cluster.nodes.filter(driftOf), loading = cluster.nodes.filter(node => node.figures.loading === '1');
  if (loading.length > 0)
    yield ownFinding('warn', `Data is being loaded on ${addressesOf(loading)}.`, 'Clients get LOADING there.', 'Wait.');
  if (drifting.length > 0) {
    yield ownFinding('warn', `These nodes have other users or options than most: ${addressesOf(drifting)}.`,
      'What a client may do depends on the node, and changes with a failover.', 'List the differences: ', tool('doctor'));
  }
  const refusing = responding().filter(node => node.fault);
  for (const fault of new Set(refusing.map(node => node.fault))) {
    yield ownFinding('warn', `This page gets no figures from ${addressesOf(refusing.filter(node => node.fault === fault))}.`, fault,
      'Examine them with your own login: ', tool('doctor'));
  }
}
