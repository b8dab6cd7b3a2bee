// The cluster as the other parts of the page see it, made from /status.json.
import { findingsIn } from './findings.js';

export const slotCount = 16384, slotsPerGroup = 64;

// Nodes report once a second.
const staleMs = 3500;
const recentMs = 300_000;

export const cluster = { nodes: [], shards: [], durable: [], moves: [], endedMoves: [], owners: [], findings: [] };

export const isRecent = at => cluster.at - at < recentMs;

export const nameOf = id => cluster.nodes.find(node => node.id === id)?.title ?? id;

export const withNames = text => text.replace(/\b[0-9a-f]{40}\b( \([^)]*\))?/g, match => nameOf(match.slice(0, 40)));

export const isAlive = node => node.health === 'ok';

// The cluster suspects a node only after the node timeout. The page knows sooner.
export const isSilent = node => !isAlive(node) || node.faultCode === 'silent';

// Neither a node that is still joining, nor one that this page has lost sight of together with its own node.
export const isMissing = node => isSilent(node) && !['joining', 'unknown'].includes(node.health);

export const servesSlots = node => node.role === 'primary' && Boolean(node.slots);

// A single shard has all slots, so they say nothing.
export const showsSlots = () => cluster.isCluster && !cluster.nodes.some(node => node.figures?.cluster_single_shard === '1');

// The shards that have data: those with slots, or a single server.
export const servingShards = () => cluster.shards.filter(([first]) => !cluster.isCluster || first.slots);

// "0-5460 6000": the slots one by one.
export function* slotsIn(text) {
  for (const range of String(text).split(' ')) {
    if (range === '') continue;
    const [from, to = from] = range.split('-').map(Number);
    for (let slot = from; slot <= Math.min(to, slotCount - 1); slot++) yield slot;
  }
}

export function take(status) {
  const before = new Map(cluster.nodes.map(node => [node.id, node]));
  for (const node of status.nodes) {
    Object.assign(node, { id: node.id ?? '', title: node.address, health: node.health ?? 'ok' });
    if (!isReadable(node.report)) Object.assign(node, { report: undefined, fault: 'Its report cannot be read.' });
    if (node.ageMs > staleMs && !node.fault) Object.assign(node, { fault: 'It does not answer.', faultCode: 'silent' });
    setFigures(node, node.fault || node.health === 'failed' ? undefined : node.report?.figures);
    node.cpu = cpuOf(node, before.get(node.id));
  }
  const { at, nodes, isHealthy, hasKeyBrowser } = status;
  Object.assign(cluster, { at, nodes, isHealthy, hasKeyBrowser, isCluster: isHealthy !== undefined, lostBecause: undefined });
  cluster.doctor = status.doctor;
  cluster.standbyCauses = new Map(Object.entries(status.standbyCauses ?? {}));
  arrange();
  cluster.findings = findingsIn(status, cluster.shards.flat().map(node => node.figures));
  noteHandOver();
}

// In a planned hand-over, all primaries answer, but reports of different ages can show a shard without one.
// That is a fault only if it lasts.
function noteHandOver() {
  const isOfGap = found => ['no-primary', 'nodes-down'].includes(found.code);
  const hasGap = cluster.isHealthy === false || cluster.findings.some(isOfGap);
  if (!hasGap) cluster.servedAt = cluster.at;
  const allAnswer = servingShards().every(([primary]) => !isSilent(primary));
  cluster.isHandingOver = hasGap && allAnswer && cluster.at - cluster.servedAt < staleMs
    && cluster.findings.every(found => isOfGap(found) || found.level !== 'bad');
  if (cluster.isHandingOver) cluster.findings = cluster.findings.filter(found => !isOfGap(found));
}

// The node of the page does not answer, so nothing is known about the others either.
export function lose(reason) {
  Object.assign(cluster, { lostBecause: reason, findings: [] });
  for (const node of cluster.nodes) {
    node.webPort = node.report?.webPort ?? node.webPort;
    Object.assign(node, { health: node.isMyself ? 'suspected' : 'unknown', fault: '', faultCode: '', cpu: null });
    setFigures(node, undefined);
  }
  arrange();
}

// The last figures of a silent node are not true any more; what it has seen still is.
function setFigures(node, figures) {
  node.hasFigures = figures !== undefined;
  node.figures = figures ?? {};
  if (!node.hasFigures && (node.fault || !isAlive(node))) node.report = { events: node.report?.events, slow: node.report?.slow };
}

function arrange() {
  cluster.shards = shardsOf(cluster.nodes);
  cluster.durable = durableShardsOf(cluster.shards.flat());
  cluster.moves = movesOf('moves');
  cluster.endedMoves = movesOf('endedMoves');
  cluster.owners = new Array(slotCount);
  cluster.shards.forEach((shard, index) => {
    for (const node of shard) node.shard = index;
    for (const slot of slotsIn(shard[0].slots ?? '')) cluster.owners[slot] = shard[0];
  });
}

// Of a size that a time can have, too.
const isNumber = value => Number.isFinite(value) && Math.abs(value) < 8.64e15;

export const isSample = item => Array.isArray(item) && item.length >= 11 && item.every(Number.isFinite) && isNumber(item[0]);

// Other nodes write their reports, perhaps of another version or with bad intentions. One of them must not break the page.
function isReadable(report) {
  const isText = value => typeof value === 'string';
  const areNumbers = (...values) => values.every(value => isNumber(value ?? 0));
  const isMove = item => (isText(item.slots) || isNumber(item.slots)) && [item.from, item.to, item.state, item.reason ?? ''].every(isText)
    && areNumbers(item.keys, item.received, item.at);
  const lists = {
    events: item => isNumber(item.at) && isText(item.text),
    slow: item => [item.id, item.at, item.us].every(isNumber) && isText(item.call),
    groups: group => isText(group.name) && isText(group.prefixes) && areNumbers(group.slot, group.keys, group.bytes, group.calls),
    indexes: index => isText(index.name) && isText(index.on) && areNumbers(index.documents, index.bytes, index.percent, index.failures),
    hot: item => isText(item.key) && [item.db, item.perSecond].every(isNumber),
    moves: isMove,
    endedMoves: item => isMove(item) && isNumber(item.at),
    keys: (item, index) => isNumber(item) && index < slotCount / slotsPerGroup,
    history: isSample,
  };
  try {
    return Object.values(report?.figures ?? {}).every(isText) && areNumbers(report?.at, report?.webPort, report?.clientCommandsPerSecond)
      && areNumbers(report?.applicationCallsPerSecond, report?.applicationConnections)
      && Object.entries(lists).every(([name, isItem]) => (report?.[name] ?? []).every(isItem));
  } catch {
    return false;
  }
}

// In percent of one core. Nodes can share a process, so it is that of the main thread. For other servers, it is that of the process
// between two reports.
function cpuOf(node, before) {
  const used = ({ figures }) => Number(figures.used_cpu_sys) + Number(figures.used_cpu_user);
  node.measuredAt = node.report?.at ?? Date.now() - (node.ageMs ?? 0);
  if (node.hasFigures && node.figures.main_thread_cpu_percent !== undefined) return Number(node.figures.main_thread_cpu_percent);
  if (!node.hasFigures || !before?.hasFigures) return null;
  const elapsedMs = node.measuredAt - before.measuredAt;
  if (elapsedMs < 100) return before.cpu;
  const percent = (used(node) - used(before)) * 100000 / elapsedMs;
  return percent >= 0 ? percent : null;
}

const order = (a, b) => a.title.localeCompare(b.title, 'en', { numeric: true });

// Each primary with its replicas, in the order of their slots.
function shardsOf(nodes) {
  const first = node => node.slots ? parseInt(node.slots, 10) : slotCount;
  const primaries = nodes.filter(node => node.role === 'primary').sort((a, b) => first(a) - first(b) || order(a, b));
  const shards = primaries.map(primary => [primary, ...nodes.filter(node => node.primary && node.primary === primary.id).sort(order)]);
  const placed = new Set(shards.flat());
  return [...shards, ...nodes.filter(node => !placed.has(node)).map(node => [node])];
}

// Each durable shard as its best informed member sees it: a replaced primary may not have heard of its successor.
function durableShardsOf(nodes) {
  const rank = ({ figures }) => [figures.durability_takeover_time, figures.durability_term,
    ['stopped', 'primary'].indexOf(figures.durability_state)].map(Number);
  const knowsMore = (a, b) => rank(a).map((value, index) => value - rank(b)[index]).find(Boolean) > 0;
  const best = new Map();
  for (const node of nodes.filter(node => node.figures.durability_shard)) {
    const known = best.get(node.figures.durability_shard);
    if (!known || knowsMore(node, known)) best.set(node.figures.durability_shard, node);
  }
  // Nobody reports a shard without a living member, so its primary stands for it.
  const isGone = node => !node.hasFigures && isSilent(node);
  const lost = cluster.shards.filter(shard => shard[0].isDurable && shard[0].slots && shard.every(isGone)).map(([primary]) => primary);
  return [...best.values(), ...lost];
}

// Both sides of a move report it, each with what it knows. Of two tries with the same slots, the later one counts.
function movesOf(list) {
  const all = new Map();
  for (const move of cluster.nodes.flatMap(node => node.report?.[list] ?? []).sort((a, b) => (a.at ?? 0) - (b.at ?? 0))) {
    const key = `${move.slots} ${move.to}`;
    all.set(key, { ...all.get(key), ...move, key });
  }
  return [...all.values()];
}

// The commands of clients. Another server reports only a sum, which on a replica has the writes of its primary.
export function commandsOf(node) {
  if (!node.hasFigures) return undefined;
  const all = Number(node.figures.instantaneous_ops_per_sec);
  return node.report.clientCommandsPerSecond ?? (Number.isNaN(all) || (cluster.isCluster && node.role === 'replica') ? undefined : all);
}

// The requests of its own clients, wherever they run.
export const callsOf = node => node.hasFigures ? node.report.applicationCallsPerSecond ?? commandsOf(node) : undefined;

// The connections of applications. Other servers report only the number of all clients.
export const connectionsOf = node => node.hasFigures ? node.report.applicationConnections ?? node.figures.connected_clients : undefined;

// In what a node differs from most nodes of its version: 'users', 'options', both, or ''.
export function driftOf(node) {
  const alike = cluster.nodes.filter(other => other.hasFigures && other.figures.hexad_version === node.figures.hexad_version);
  return ['users', 'options'].filter(kind => {
    const digestOf = member => member.report?.[`${kind}Digest`], counts = new Map();
    for (const digest of alike.map(digestOf).filter(Boolean)) counts.set(digest, (counts.get(digest) ?? 0) + 1);
    return node.hasFigures && digestOf(node) && digestOf(node) !== [...counts].sort((a, b) => b[1] - a[1])[0][0];
  }).join(' and ');
}
