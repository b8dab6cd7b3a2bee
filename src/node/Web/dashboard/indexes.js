// The indexes of search: the sums of what the primaries report.
import { cluster } from './cluster.js';
import { byId, cells, fill } from './dom.js';
import { bytes, count } from './format.js';

export function showIndexes() {
  const shards = cluster.isCluster ? [...new Set(cluster.owners)].filter(Boolean) : cluster.nodes.slice(0, 1);
  const byName = new Map();
  for (const part of shards.flatMap(node => node.report?.indexes ?? [])) byName.set(part.name, [...byName.get(part.name) ?? [], part]);
  byId('indexes').hidden = byName.size === 0;
  fill(byId('index-rows'), [...byName.keys()].sort(), name => name, (row, name) => {
    const parts = byName.get(name), sum = field => parts.reduce((total, part) => total + part[field], 0);
    const percent = Math.floor(sum('percent') / parts.length);
    const state = parts.length < shards.length ? [`reported by ${parts.length} of ${shards.length} shards`, 'bad']
      : percent < 100 ? `building, ${percent} %` : ['ready', 'good'];
    const failures = [count(sum('failures')), sum('failures') > 0 ? 'bad' : ''];
    cells(row, [[name, 'code'], parts[0].on, count(sum('documents')), bytes(sum('bytes')), state, failures]);
  }, 'tr');
}
