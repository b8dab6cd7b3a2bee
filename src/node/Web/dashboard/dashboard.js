// The dashboard: reads /status.json once a second and shows it. Everything that comes from there is set as text, never as HTML.
'use strict';

const slotCount = 16384, mapWidth = 256, slotsPerGroup = 64, pollMs = 1000, patienceMs = 5000;
const byId = id => document.getElementById(id);
const isDark = matchMedia('(prefers-color-scheme: dark)');
const numbers = new Intl.NumberFormat('en');
let cluster = { nodes: [], durable: [] };
let owners = new Array(slotCount);
let cursor = 0;
let lastAnswer = null;

// ---- reading

async function poll() {
  try {
    const response = await fetch('/status.json', { cache: 'no-store', signal: AbortSignal.timeout(patienceMs) });
    if (!response.ok) throw new Error(await response.text());
    take(await response.json());
    lastAnswer = new Date();
  } catch (error) {
    const text = lastAnswer ? `This node has not answered since ${lastAnswer.toLocaleTimeString()}` : 'This node does not answer';
    show(byId('state'), `${text}. Trying again.`, 'bad');
    console.warn(error);
  }
  setTimeout(poll, pollMs);
}

function take(status) {
  const before = new Map(cluster.nodes.map(node => [node.id, node]));
  for (const node of status.nodes) {
    if (!isReadable(node.report)) Object.assign(node, { report: undefined, fault: 'Its report cannot be read.' });
    // Its last figures are no longer true; what it has seen still is.
    if (node.health === 'failed') node.report = { events: node.report?.events };
    node.figures = node.report?.figures ?? {};
    node.cpu = cpuOf(node, before.get(node.id), status.at - cluster.at);
    node.title = node.address;
  }
  cluster = status;
  cluster.shards = shardsOf(status.nodes);
  cluster.durable = durableShardsOf(cluster.shards.flat());
  readOwners();
  showAll();
}

// Other nodes write their reports, perhaps of another version or with bad intentions. One of them must not break the page.
function isReadable(report) {
  const isText = value => typeof value === 'string';
  // Of a size that a time can have, too.
  const isNumber = value => Number.isFinite(value) && Math.abs(value) < 8.64e15;
  const lists = {
    events: item => isNumber(item.at) && isText(item.text),
    slow: item => [item.id, item.at, item.us].every(isNumber) && isText(item.call),
    hot: item => isText(item.key) && [item.db, item.perSecond].every(isNumber),
    moves: item => (isText(item.slots) || isNumber(item.slots)) && [item.from, item.to, item.state].every(isText),
    keys: (item, index) => isNumber(item) && index < slotCount / slotsPerGroup,
  };
  try {
    return Object.values(report?.figures ?? {}).every(isText)
      && Object.entries(lists).every(([name, isItem]) => (report?.[name] ?? []).every(isItem));
  } catch {
    return false;
  }
}

function showAll() {
  showState();
  showTotals();
  showMap();
  showDurableShards();
  showNodes();
  showEvents();
  showSlowCommands();
  showHotKeys();
}

// CPU time since the last answer, in percent of one core.
function cpuOf(node, before, elapsedMs) {
  const used = figures => Number(figures.used_cpu_sys) + Number(figures.used_cpu_user);
  if (!before || !(elapsedMs > 0)) return null;
  if (used(node.figures) === used(before.figures)) return before.cpu;
  const percent = (used(node.figures) - used(before.figures)) * 100000 / elapsedMs;
  return percent >= 0 ? percent : null;
}

// Each primary with its replicas, in the order of their slots.
function shardsOf(nodes) {
  const first = node => node.slots ? parseInt(node.slots, 10) : slotCount;
  const primaries = nodes.filter(node => node.role === 'primary').sort((a, b) => first(a) - first(b) || order(a, b));
  const shards = primaries.map(primary => [primary, ...nodes.filter(node => node.primary && node.primary === primary.id).sort(order)]);
  const placed = new Set(shards.flat());
  const others = nodes.filter(node => !placed.has(node)).map(node => [node]);
  return [...shards, ...others];
}

// Each durable shard as its best informed member sees it: a replaced primary may not have heard of its successor.
function durableShardsOf(nodes) {
  const rank = ({ figures }) => [figures.durability_takeovers, figures.durability_term,
    ['stopped', 'primary'].indexOf(figures.durability_state)].map(Number);
  const knowsMore = (a, b) => rank(a).map((value, index) => value - rank(b)[index]).find(Boolean) > 0;
  const best = new Map();
  for (const node of nodes.filter(node => node.figures.durability_shard && !node.fault)) {
    const known = best.get(node.figures.durability_shard);
    if (!known || knowsMore(node, known)) best.set(node.figures.durability_shard, node);
  }
  return [...best.values()];
}

const order = (a, b) => a.title.localeCompare(b.title, 'en', { numeric: true });

// "0-5460 6000": the slots one by one.
function* slotsIn(text) {
  for (const range of String(text).split(' ')) {
    if (range === '') continue;
    const [from, to = from] = range.split('-').map(Number);
    for (let slot = from; slot <= Math.min(to, slotCount - 1); slot++) yield slot;
  }
}

function readOwners() {
  owners = new Array(slotCount);
  cluster.moving = new Map();
  cluster.shards.forEach((shard, index) => {
    for (const node of shard) node.shard = index;
    for (const slot of slotsIn(shard[0].slots ?? '')) owners[slot] = shard[0];
  });
  for (const move of moves()) for (const slot of slotsIn(move.slots)) cluster.moving.set(slot, move);
}

// Both sides of a move report it.
function moves() {
  const all = new Map();
  for (const node of cluster.nodes)
    for (const move of node.report?.moves ?? []) all.set(`${move.slots} ${move.to}`, move);
  return [...all.values()];
}

// ---- writing

function show(element, text, style = '') {
  if (element.textContent !== text) element.textContent = text;
  if (element.className !== style) element.className = style;
}

function make(name, text = '', style = '') {
  const element = document.createElement(name);
  show(element, text, style);
  return element;
}

// Makes the children of an element match the items. A child whose item is still there stays, so that a selected text remains selected.
function fill(parent, items, keyOf, write, name) {
  const old = new Map([...parent.children].map(child => [child.dataset.key, child]));
  let next = parent.firstElementChild;
  for (const item of items) {
    const key = keyOf(item);
    let child = old.get(key);
    if (!child) {
      child = document.createElement(name);
      child.dataset.key = key;
    }
    old.delete(key);
    if (child === next) next = next.nextElementSibling;
    else parent.insertBefore(child, next);
    write(child, item);
  }
  for (const child of old.values()) child.remove();
}

// Writes the cells of a row: texts, or [text, style].
function cells(row, values, labels = []) {
  while (row.children.length < values.length) row.append(make('td'));
  values.forEach((value, index) => {
    const [text, style = ''] = Array.isArray(value) ? value : [value];
    show(row.children[index], text, style);
    if (labels[index]) row.children[index].dataset.label = labels[index];
  });
}

function bytes(value) {
  let size = Number(value);
  if (Number.isNaN(size)) return '';
  const units = ['B', 'KB', 'MB', 'GB', 'TB'];
  let unit = 0;
  for (; size >= 1024 && unit < units.length - 1; unit++) size /= 1024;
  return `${size < 10 && unit > 0 ? size.toFixed(1) : Math.round(size)} ${units[unit]}`;
}

const count = value => value === undefined ? '' : numbers.format(value);
const sum = name => cluster.nodes.reduce((total, node) => total + (Number(node.figures[name]) || 0), 0);
const nameOf = id => cluster.nodes.find(node => node.id === id)?.title ?? id;

function time(ms) {
  const at = new Date(ms), today = new Date().toDateString() === at.toDateString();
  const element = make('time', today ? at.toLocaleTimeString() : `${at.toLocaleDateString()} ${at.toLocaleTimeString()}`);
  element.dateTime = at.toISOString();
  return element;
}

function showState() {
  const silent = cluster.nodes.filter(node => node.health && node.health !== 'ok').length;
  const stopped = cluster.durable.filter(node => node.figures.durability_state === 'stopped').length;
  const single = cluster.durable.filter(node => node.figures.durability_copies === '1').length;
  const copies = single > 0 ? `. Durable shards with one copy: ${single}` : '';
  if (cluster.isHealthy === undefined) show(byId('state'), 'A single server', 'good');
  else if (stopped > 0) show(byId('state'), `Durable shards that have stopped: ${stopped} of ${cluster.durable.length}`, 'bad');
  else if (!cluster.isHealthy) show(byId('state'), 'The cluster is down: not every slot can be served', 'bad');
  else if (silent > 0) show(byId('state'), `The cluster is up. Not answering: ${silent} of ${cluster.nodes.length} nodes${copies}`, 'warn');
  else show(byId('state'), `The cluster is up: ${cluster.nodes.length} nodes${copies}`, copies ? 'warn' : 'good');
}

function showTotals() {
  const primaries = cluster.nodes.filter(node => node.role === 'primary');
  const keys = primaries.reduce((total, node) => total + (Number(node.figures.keys) || 0), 0);
  const totals = [['Keys', count(keys)], ['Memory', bytes(sum('used_memory'))],
    ['Commands/s', count(sum('instantaneous_ops_per_sec'))], ['Clients', count(sum('connected_clients'))]];
  fill(byId('totals'), totals, item => item[0], (element, [name, value]) => {
    if (!element.firstChild) element.append(make('dt', name), make('dd'));
    show(element.lastChild, value);
  }, 'div');
}

// Neighbours get colours that differ much, however many shards there are.
const hue = shard => (172 + shard * 137.508) % 360;
const shardColor = shard => `hsl(${hue(shard)} 55% ${isDark.matches ? 60 : 42}%)`;

function rgb(hueOf, saturation, lightness) {
  const channel = n => {
    const k = (n + hueOf / 30) % 12;
    return 255 * (lightness - saturation * Math.min(lightness, 1 - lightness) * Math.max(-1, Math.min(k - 3, 9 - k, 1)));
  };
  return [channel(0), channel(8), channel(4)];
}

// The keys in each group of slots. Several nodes may share a group.
function loadOfGroups() {
  const loads = Array.from({ length: slotCount / slotsPerGroup }, () => ({ keys: 0, slots: 0 }));
  for (let slot = 0; slot < slotCount; slot++) if (owners[slot]?.report?.keys) loads[Math.floor(slot / slotsPerGroup)].slots++;
  for (const node of cluster.nodes) (node.report?.keys ?? []).forEach((keys, group) => { loads[group].keys += keys; });
  for (const load of loads) load.perSlot = load.slots === 0 ? 0 : load.keys / load.slots;
  return loads;
}

// One pixel for each slot, which the browser enlarges.
function showMap() {
  byId('slots').hidden = cluster.isHealthy === undefined;
  const context = byId('map').getContext('2d');
  const image = context.createImageData(mapWidth, slotCount / mapWidth);
  const loads = loadOfGroups(), most = Math.max(...loads.map(load => load.perSlot), 0) || 1;
  for (let slot = 0; slot < slotCount; slot++) {
    const owner = owners[slot], load = loads[Math.floor(slot / slotsPerGroup)].perSlot / most;
    const isMoving = cluster.moving.has(slot) && (slot + Math.floor(slot / mapWidth)) % 2 === 0;
    const [light, dark] = isDark.matches ? [0.72, 0.34] : [0.78, 0.4];
    const lightness = isDark.matches ? dark + (light - dark) * load : light + (dark - light) * load;
    const color = isMoving ? [255, 255, 255] : owner ? rgb(hue(owner.shard), 0.5, lightness) : [180, 35, 24];
    image.data.set([...color, 255], slot * 4);
  }
  context.putImageData(image, 0, 0);
  fill(byId('moves'), moves(), move => `${move.slots} ${move.to}`, (element, move) =>
    show(element, `${movingSlots(move.slots)} from ${nameOf(move.from)} to ${nameOf(move.to)}: ${stateOfMove(move.state)}`), 'li');
  if (!byId('cursor').hidden) point(cursor);
}

const movingSlots = slots => /^\d+$/.test(slots) ? `Slot ${slots} moves` : `Slots ${slots} move`;

const stateOfMove = state => ({
  Waiting: 'waiting', Copying: 'copying the keys', Following: 'all keys copied', HandingOver: 'changing the owner', KeyByKey: 'key by key',
})[state] ?? state;

function point(slot) {
  cursor = Math.max(0, Math.min(slotCount - 1, slot));
  const owner = owners[cursor], group = Math.floor(cursor / slotsPerGroup), first = group * slotsPerGroup;
  const load = owner?.report?.keys ? `, ${count(loadOfGroups()[group].keys)} keys in slots ${first} to ${first + slotsPerGroup - 1}` : '';
  const text = `Slot ${cursor}: ${owner ? owner.title : 'no owner'}${load}`;
  show(byId('slot'), text);
  const map = byId('map'), mark = byId('cursor');
  map.setAttribute('aria-valuenow', cursor);
  map.setAttribute('aria-valuetext', text);
  mark.hidden = false;
  mark.style.left = `${(cursor % mapWidth + 0.5) * 100 / mapWidth}%`;
  mark.style.top = `${(Math.floor(cursor / mapWidth) + 0.5) * 100 * mapWidth / slotCount}%`;
}

function pointAt(event) {
  const box = byId('map').getBoundingClientRect();
  const column = Math.floor((event.clientX - box.left) * mapWidth / box.width);
  const row = Math.floor((event.clientY - box.top) * slotCount / mapWidth / box.height);
  point(row * mapWidth + Math.max(0, Math.min(mapWidth - 1, column)));
}

const withNames = text => text.replace(/\b[0-9a-f]{40}\b( \([^)]*\))?/g, match => nameOf(match.slice(0, 40)));

function showDurableShards() {
  const labels = ['', '', 'Term', 'In sync', 'Voters', 'Commit lag'];
  const names = ids => withNames(ids ?? '').replaceAll(',', ', ');
  byId('durable').hidden = cluster.durable.length === 0;
  fill(byId('durable-rows'), cluster.durable, node => node.figures.durability_shard, (row, { figures, shard }) => {
    row.style.setProperty('--shard', shardColor(shard));
    const lag = `${bytes(figures.durability_commit_lag_bytes)}, ${count(figures.durability_commit_lag_ms)} ms`;
    cells(row, [
      names(figures.durability_primary), durability(figures), count(figures.durability_term), names(figures.durability_in_sync),
      names(figures.durability_voters), figures.durability_state === 'primary' ? lag : '',
    ], labels);
  }, 'tr');
}

const warnings = new Map([
  ['one-copy', 'one copy: a single node has the data'],
  ['no-majority', 'most voters do not answer'],
  ['few-machines', 'one machine has all copies or most voters'],
  ['no-persistence', 'nothing is saved to disk'],
]);

function durability(figures) {
  if (figures.durability_state === 'stopped') return [`stopped: ${withNames(figures.durability_stop_reason ?? '')}`, 'bad'];
  if (figures.durability_state !== 'primary') return ['no primary answers', 'bad'];
  if (figures.durability_mode !== 'on') return ['being switched on', 'warn'];
  const found = (figures.durability_warnings ?? '').split(',').filter(Boolean).map(name => warnings.get(name) ?? name);
  return found.length > 0 ? [found.join('; '), 'warn'] : [`${figures.durability_copies} copies of every write`, 'good'];
}

function showNodes() {
  const wanted = byId('filter').value.toLowerCase();
  const labels = ['', '', 'Slots', 'Keys', 'Memory', 'Commands/s', 'CPU', 'Clients', ''];
  const nodes = cluster.shards.flat().filter(node => textOf(node).includes(wanted));
  fill(byId('node-rows'), nodes, node => node.id ?? '', (row, node) => {
    const figures = node.figures;
    row.className = node.role;
    if (cluster.isHealthy !== undefined) row.style.setProperty('--shard', shardColor(node.shard));
    cells(row, [
      '', health(node), node.role === 'primary' && node.slots !== undefined ? count([...slotsIn(node.slots)].length) : '', count(figures.keys),
      bytes(figures.used_memory) + (Number(figures.maxmemory) > 0 ? ` of ${bytes(figures.maxmemory)}` : ''),
      count(figures.instantaneous_ops_per_sec), node.cpu === null ? '' : `${Math.round(node.cpu)} %`, count(figures.connected_clients),
      replication(node),
    ], labels);
    const name = [node.name, node.isMyself ? 'this node' : '', version(figures)].filter(Boolean).join(', ');
    const cell = row.firstElementChild;
    cell.replaceChildren(make('strong', node.title), make('span', name, 'name'));
  }, 'tr');
  byId('no-nodes').hidden = nodes.length > 0;
}

const textOf = node => [node.title, node.name, node.id, node.role, node.health, version(node.figures)].join(' ').toLowerCase();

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
  if (node.health === 'failed') return [`${node.role}, failed`, 'bad'];
  if (node.health === 'suspected') return [`${node.role}, does not answer`, 'warn'];
  if (node.health === 'joining') return ['joining', 'warn'];
  return node.figures.loading === '1' ? [`${node.role}, loading its data`, 'warn'] : node.role;
}

function replication(node) {
  const figures = node.figures;
  if (node.fault && (node.health ?? 'ok') === 'ok') return [`No figures. ${node.fault}`, 'warn'];
  if (!node.report || node.role !== 'replica') return '';
  if (figures.master_sync_in_progress === '1') return ['first copy of the data', 'warn'];
  if (figures.master_link_status !== 'up') return ['no connection to its primary', 'bad'];
  if (figures.durability_state === 'syncing') return ['catching up with the in-sync set', 'warn'];
  if (figures.durability_state === 'in-sync') return 'in sync';
  const primary = cluster.nodes.find(other => other.id === node.primary)?.figures ?? {};
  const behind = Number(primary.master_repl_offset) - Number(figures.slave_repl_offset);
  return behind > 0 ? `${bytes(behind)} behind` : 'in sync';
}

// ---- events

const important = new RegExp('^(Failover completed|Marking node|Clear FAIL|Cluster state|No majority|Handing over|Migration of|Manual failover'
  + '|Taking over|Currently unable|Address updated|Migrating to|My last slot|No replica|Voters|Failover auth denied'
  + '|Durability is|The durable shard|No hand-over)|slots are mine|in-sync set|durable shard ends|primary of the durable shard');
const grave = /^(Marking node|Cluster state changed: fail|No majority|Currently unable|No replica|Migration of|The durable shard)/;

// Several nodes log the same: one line, with all of them.
function showEvents() {
  const lines = new Map();
  for (const node of cluster.nodes) {
    for (const event of node.report?.events ?? []) {
      if (!byId('details').checked && !important.test(event.text)) continue;
      const text = withNames(event.text);
      const key = `${Math.floor(event.at / pollMs)} ${text}`;
      const line = lines.get(key) ?? { key, text, at: event.at, nodes: [] };
      line.at = Math.min(line.at, event.at);
      line.nodes.push(node.title);
      lines.set(key, line);
    }
  }
  const latest = [...lines.values()].sort((a, b) => b.at - a.at).slice(0, 200);
  byId('events').hidden = cluster.isHealthy === undefined;
  byId('no-events').hidden = latest.length > 0;
  fill(byId('event-rows'), latest, line => line.key, (element, line) => {
    if (!element.firstChild) element.append(time(line.at), make('span'));
    const style = grave.test(line.text) ? 'bad' : /^Failover completed|slots are mine/.test(line.text) ? 'good' : '';
    const who = line.nodes.length > 2 ? `${line.nodes.length} nodes` : line.nodes.join(', ');
    show(element.lastChild, `${who}: ${line.text}`, style);
  }, 'li');
}

// ---- slow commands and hot keys

const allOf = name => cluster.nodes.flatMap(node => (node.report?.[name] ?? []).map(item => ({ ...item, node: node.title })));

const duration = us => us < 1000 ? `${us} µs` : `${(us / 1000).toFixed(us < 10000 ? 1 : 0)} ms`;

function showSlowCommands() {
  const slow = allOf('slow').sort((a, b) => b.at - a.at || b.us - a.us).slice(0, 10);
  byId('slow').hidden = slow.length === 0;
  byId('no-slow').hidden = slow.length > 0;
  fill(byId('slow-rows'), slow, item => `${item.node} ${item.id}`, (row, item) => {
    if (!row.firstChild) cells(row, ['', duration(item.us), item.node, [item.call, 'code']]);
    if (!row.firstChild.firstChild) row.firstChild.append(time(item.at));
  }, 'tr');
}

function showHotKeys() {
  const hot = allOf('hot').sort((a, b) => b.perSecond - a.perSecond).slice(0, 20);
  const isCounted = cluster.nodes.some(node => node.report?.countsHotKeys);
  byId('hot').hidden = hot.length === 0;
  byId('no-hot').hidden = hot.length > 0;
  show(byId('no-hot'), isCounted ? 'None at the moment.' : 'They are not counted. To count them on a node: CONFIG SET hotkey-top-k 10');
  fill(byId('hot-rows'), hot, item => `${item.node} ${item.db} ${item.key}`, (row, item) =>
    cells(row, [[item.key, 'code'], item.node, count(item.perSecond)]), 'tr');
}

// ---- the reader

byId('filter').addEventListener('input', showNodes);
byId('details').addEventListener('change', showEvents);
isDark.addEventListener('change', showAll);
byId('map').addEventListener('pointermove', pointAt);
byId('map').addEventListener('pointerdown', pointAt);  // a finger that taps does not move
byId('map').addEventListener('keydown', event => {
  const step = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -mapWidth, ArrowDown: mapWidth, Home: -slotCount, End: slotCount,
    PageUp: -slotsPerGroup, PageDown: slotsPerGroup }[event.key];
  if (step === undefined) return;
  event.preventDefault();
  point(cursor + step);
});
poll();
