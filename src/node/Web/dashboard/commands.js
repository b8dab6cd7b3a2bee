// Slow commands and hot keys.
import { cluster, isRecent } from './cluster.js';
import { byId, cells, fill, panel, show, time } from './dom.js';
import { count, duration } from './format.js';

const allOf = name => cluster.nodes.flatMap(node => (node.report?.[name] ?? []).map(item => ({ ...item, node: node.title })));

export function showSlowCommands() {
  const slow = allOf('slow').sort((a, b) => b.at - a.at || b.us - a.us).slice(0, 10);
  const longest = slow.length === 0 ? 'none' : `up to ${duration(Math.max(...slow.map(item => item.us)))}`;
  panel('slow-commands', {
    isActive: slow.some(item => isRecent(item.at)),
    digest: slow.length === 0 ? longest : `${longest}, the last at ${new Date(slow[0].at).toLocaleTimeString()}`,
  });
  byId('slow').hidden = slow.length === 0;
  byId('no-slow').hidden = slow.length > 0;
  fill(byId('slow-rows'), slow, item => `${item.node} ${item.at} ${item.id}`, (row, item) => {
    if (!row.firstChild) cells(row, ['', duration(item.us), item.node, [item.call, 'code']]);
    if (!row.firstChild.firstChild) row.firstChild.append(time(item.at));
  }, 'tr');
}

export function showHotKeys() {
  const hot = allOf('hot').sort((a, b) => b.perSecond - a.perSecond).slice(0, 20);
  const isCounted = cluster.nodes.some(node => node.report?.countsHotKeys) || !cluster.nodes.some(node => node.hasFigures);
  // Any load has hottest keys, so they do not unfold by themselves.
  panel('hot-keys', {
    isActive: false,
    digest: hot.length > 0 ? `${hot[0].key}: ${count(hot[0].perSecond)} commands/s` : isCounted ? 'none' : 'not counted',
  });
  byId('hot').hidden = hot.length === 0;
  byId('no-hot').hidden = hot.length > 0;
  show(byId('no-hot'), isCounted ? 'None at the moment.' : 'They are not counted. To count them on a node: CONFIG SET hotkey-top-k 10');
  fill(byId('hot-rows'), hot, item => `${item.node} ${item.db} ${item.key}`, (row, item) =>
    cells(row, [[item.key, 'code'], item.node, count(item.perSecond)]), 'tr');
}
