// The key groups: what the primary of each group's slot reports.
import { cluster } from './cluster.js';
import { byId, cells, fill } from './dom.js';
import { bytes, count } from './format.js';

export function showGroups() {
  const shards = [...new Set(cluster.isCluster ? cluster.owners : [])].filter(Boolean);
  const rows = shards.flatMap(node => (node.report?.groups ?? []).map(group => ({ ...group, node })));
  byId('groups').hidden = rows.length === 0;
  fill(byId('group-rows'), rows.sort((a, b) => a.name.localeCompare(b.name)), group => `${group.name} ${group.node.id}`, (row, group) => {
    const place = `${group.slot} on ${group.node.title}`;
    cells(row, [group.name, [group.prefixes, 'code'], place, count(group.keys), bytes(group.bytes), count(group.calls)]);
  }, 'tr');
}
