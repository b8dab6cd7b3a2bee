// The key groups: what the primary of each group's slot reports.
import { cluster } from './cluster.js';
import { byId, cells, fill, panel } from './dom.js';
import { bytes, count, counted } from './format.js';

export function showGroups() {
  const shards = [...new Set(cluster.isCluster ? cluster.owners : [])].filter(Boolean);
  const rows = shards.flatMap(node => (node.report?.groups ?? []).map(group => ({ ...group, node })));
  const sum = field => rows.reduce((total, group) => total + group[field], 0);
  panel('groups', {
    isShown: rows.length > 0,
    isActive: false,
    digest: `${rows.map(group => group.name).sort().join(', ')}: ${counted(sum('keys'), 'key')}, ${bytes(sum('bytes'))}`,
  });
  fill(byId('group-rows'), rows.sort((a, b) => a.name.localeCompare(b.name)), group => `${group.name} ${group.node.id}`, (row, group) => {
    const place = `${group.slot} on ${group.node.title}`;
    cells(row, [group.name, [group.prefixes, 'code'], place, count(group.keys), bytes(group.bytes), count(group.calls)]);
  }, 'tr');
}
