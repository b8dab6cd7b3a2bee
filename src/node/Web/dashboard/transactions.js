// The table of transactions across shards. It appears with the first of them.
import { cluster } from './cluster.js';
import { byId, cells, fill, panel } from './dom.js';
import { bytes, count, counted } from './format.js';
import { shardColor } from './slots.js';

// As in the cluster tool.
const largeBytes = 256 * 1024;

const scriptField = 'copying_script_', mostScripts = 32;

const sum = ({ figures }, ...names) => names.reduce((total, name) => total + (Number(figures[`txn_${name}`]) || 0), 0);

const isOld = node =>
  cluster.findings.some(found => found.code === 'open-transaction' && found.subject.split(', ').includes(node.address));

export function showTransactions() {
  const isUsed = node => sum(node, 'committed', 'reads', 'refused', 'unknown', 'lock_waits', 'intents', 'decisions') > 0;
  const nodes = cluster.shards.flat().filter(node => isUsed(node) || isOld(node) || scriptsOf(node).length > 0);
  const total = name => count(nodes.reduce((all, node) => all + sum(node, name), 0));
  panel('transactions', {
    isShown: nodes.length > 0,
    isActive: nodes.some(isOld),
    digest: `${total('committed')} have written, ${total('reads')} have read, ${total('refused')} refused, ${total('unknown')} unknown`,
  });
  fill(byId('transaction-rows'), nodes, node => node.id, (row, node) => {
    row.style.setProperty('--shard', shardColor(node.shard));
    const totals = ['committed', 'reads', 'refused', 'unknown', 'lock_waits'].map(name => count(sum(node, name)));
    cells(row, [node.title, state(node), ...totals]);
  }, 'tr');
  showScripts(nodes.flatMap(scriptsOf).sort((a, b) => b.copied - a.copied).slice(0, mostScripts));
}

function scriptsOf(node) {
  return Object.entries(node.figures).filter(([name]) => name.startsWith(scriptField)).map(([name, line]) => {
    const fields = new Map(line.split(',').map(pair => pair.split('=')));
    const [calls, copied, most] = ['calls', 'bytes', 'max_bytes'].map(field => Number(fields.get(field)) || 0);
    return { node, name: name.slice(scriptField.length), prefix: fields.get('prefix') ?? '', calls, copied, most };
  });
}

function showScripts(scripts) {
  byId('copies').hidden = scripts.length === 0;
  fill(byId('copy-rows'), scripts, script => `${script.name} ${script.node.id}`, (row, { node, name, prefix, calls, copied, most }) => {
    const size = [bytes(most), most < largeBytes ? '' : 'warn'];
    cells(row, [[name, 'code'], node.title, [prefix, 'code'], count(calls), bytes(copied), size]);
  }, 'tr');
}

function state(node) {
  const locks = `${counted(sum(node, 'locked_slots'), 'locked slot')}, ${count(sum(node, 'lock_waiters'))} waiting`;
  if (isOld(node)) return [`one is open for ${count(Math.floor(sum(node, 'oldest_record_ms') / 1000))} s; ${locks}`, 'bad'];
  return sum(node, 'held_for_backup') > 0 ? [`held back for a backup; ${locks}`, 'warn']
    : sum(node, 'locked_slots', 'lock_waiters') > 0 ? locks : ['idle', 'quiet'];
}
