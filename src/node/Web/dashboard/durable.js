// The table of the durable shards.
import { cluster, withNames } from './cluster.js';
import { byId, cells, fill } from './dom.js';
import { bytes, count } from './format.js';
import { shardColor } from './slots.js';

export function showDurableShards() {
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
