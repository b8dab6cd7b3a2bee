// What the figures say about a standby, as its primaries see it, and as its source does.
import { cluster, servesSlots, slotCount } from './cluster.js';

const toleranceMs = 10_000;

const primaries = () => cluster.nodes.filter(servesSlots);
const needsOperator = node => node.figures.standby_needs_operator === '1';

export const shardsIn = (...states) => primaries().filter(node => node.hasFigures && states.includes(node.figures.standby_state ?? 'none'));

export const standbyShards = () => shardsIn('copying', 'following', 'stopped');

export const hasStopped = node => needsOperator(node) || node.figures.standby_state === 'stopped';

export const isLate = ({ figures }) => !(figures.standby_lag_ms >= 0 && figures.standby_lag_ms < toleranceMs);

export const promotableStamp = shards => Math.min(...shards.map(node => Number(node.figures.standby_promotable_stamp)));

// What a promotion would lose; null while a shard does not know its part.
export function lagOf(shards) {
  const lags = shards.map(node => Number(node.figures.standby_lag_ms));
  return lags.every(lag => lag >= 0) && shards.length === primaries().length ? Math.max(...lags) : null;
}

// The lag as the source knows it: null while the standby, or a shard of it, does not read. Undefined without a standby.
export const lagAtSource = ({ changes_standby_idle_ms: idleMs, changes_standby_lag_ms: lagMs, changes_standby_slots: slots }) =>
  idleMs >= toleranceMs || slots < slotCount ? null : lagMs;
