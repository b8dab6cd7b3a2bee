// The table of the durable shards.
import { cluster, withNames } from './cluster.js';
import { byId, cells, fill, panel } from './dom.js';
import { bytes, count, counted } from './format.js';
import { damageOf } from './shard-findings.js';
import { shardColor } from './slots.js';

export function showDurableShards() {
  const names = ids => withNames(ids ?? '').replaceAll(',', ', ');
  const all = counted(cluster.durable.length, 'shard'), troubled = cluster.durable.filter(node => durability(node)[1] !== 'good');
  const copies = Math.min(...cluster.durable.map(node => copiesOfWrite(node.figures)));
  const isBad = troubled.some(node => durability(node)[1] === 'bad');
  panel('durable', {
    isShown: cluster.durable.length > 0,
    isActive: isBad || copies < 2,
    digest: troubled.length === 0 ? `${all}, with ${copies} copies of every write`
      : [`${troubled.length} of ${all} with a ${isBad ? 'fault' : 'warning'}`, isBad ? 'bad' : 'warn'],
  });
  fill(byId('durable-rows'), cluster.durable, node => node.figures.durability_shard ?? node.id, (row, node) => {
    const figures = node.figures;
    row.style.setProperty('--shard', shardColor(node.shard));
    const lag = `${bytes(figures.durability_commit_lag_bytes)}, ${count(figures.durability_commit_lag_ms)} ms`;
    cells(row, [
      names(figures.durability_primary) || node.title, durability(node), node.hasFigures ? count(figures.durability_term) : '',
      names(figures.durability_in_sync), names(figures.durability_voters), figures.durability_state === 'primary' ? lag : '',
    ]);
  }, 'tr');
}

const warnings = new Map([
  ['one-copy', 'one copy: a single node has the data'],
  ['below-floor', 'no writes: each needs two copies, and no replica confirms'],
  ['no-majority', 'most voters do not answer'],
  ['few-machines', 'one machine has all copies or most voters'],
  ['no-persistence', 'nothing is saved to disk'],
  ['cannot-store', 'the primary cannot store'],
  ['replica-cannot-store', 'a replica cannot store'],
]);

function durability({ figures, hasFigures, slots }) {
  if (!hasFigures) return [`no member answers: nobody serves slots ${slots}`, 'bad'];
  if (figures.durability_state === 'stopped') return [`stopped: ${withNames(figures.durability_stop_reason ?? '')}`, 'bad'];
  if (figures.durability_state !== 'primary')
    return cluster.isHandingOver ? ['changes its primary', 'warn'] : ['no primary answers', 'bad'];
  const damaged = cluster.nodes.filter(node => node.figures.durability_shard === figures.durability_shard && damageOf(node));
  if (damaged.length > 0) return [damaged.map(node => `${node.title} ${damageOf(node)}`).join('; '), 'bad'];
  if (figures.durability_slots_taken) return [`its slots ${figures.durability_slots_taken} have been given to others`, 'bad'];
  if (figures.durability_mode !== 'on') return ['being switched on', 'warn'];
  const found = (figures.durability_warnings ?? '').split(',').filter(Boolean).map(name => warnings.get(name) ?? name);
  if (figures.durability_catching_up) found.push(`catching up: ${withNames(figures.durability_catching_up)}`);
  if (found.length > 0) return [found.join('; '), figures.durability_warnings?.includes('below-floor') ? 'bad' : 'warn'];
  const all = Number(figures.durability_copies), copies = copiesOfWrite(figures);
  return [copies < all ? `every write on at least ${copies} of ${all} copies` : `${all} copies of every write`, 'good'];
}

// A majority is all but one member, in a set of three or more.
function copiesOfWrite({ durability_copies: copies, durability_commit: commit }) {
  return commit === 'majority' && copies >= 3 ? copies - 1 : copies;
}
