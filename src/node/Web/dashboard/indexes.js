// The indexes of search: the sums of what the primaries report.
import { cluster } from './cluster.js';
import { byId, cells, fill, make, panel } from './dom.js';
import { bytes, count, counted } from './format.js';

const reporters = () => cluster.isCluster ? [...new Set(cluster.owners)].filter(Boolean) : cluster.nodes.slice(0, 1);

// The parts of each index, one for each shard that reports it.
export const indexesByName = () => Map.groupBy(reporters().flatMap(node => node.report?.indexes ?? []), part => part.name);

export function showIndexes() {
  const shardCount = reporters().length;
  const indexes = [...indexesByName()].sort(([a], [b]) => a < b ? -1 : 1).map(([name, parts]) => {
    const [documents, size, percents, failures] = ['documents', 'bytes', 'percent', 'failures']
      .map(field => parts.reduce((total, part) => total + part[field], 0));
    const percent = Math.floor(percents / parts.length);
    const state = parts.length < shardCount ? [`reported by ${parts.length} of ${shardCount} shards`, 'bad']
      : percent < 100 ? [`building, ${percent} %`, ''] : ['ready', 'good'];
    return { name, on: parts[0].on, documents, size, failures, state };
  });
  const sum = field => indexes.reduce((total, index) => total + index[field], 0);
  panel('indexes', {
    isShown: indexes.length > 0,
    isActive: indexes.some(index => index.state[1] !== 'good' || index.failures > 0),
    digest: `${counted(indexes.length, 'index')} with ${counted(sum('documents'), 'document')}, ${bytes(sum('size'))}`,
  });
  fill(byId('index-rows'), indexes, index => index.name, (row, { name, on, documents, size, failures, state }) => {
    cells(row, [null, on, count(documents), bytes(size), state, [count(failures), failures > 0 ? 'bad' : '']]);
    if (!row.firstChild.firstChild) row.firstChild.append(Object.assign(make('a', name, 'code'), { href: '#query', title: 'Query it' }));
  }, 'tr');
}
