// What is wrong with a standby.
import { cluster, servesSlots } from './cluster.js';

const lateMs = 5000;

const causes = new Map([
  ['none', 'follows'], ['copying', 'makes its first copy'], ['catching-up', 'catches up'], ['other-shard', 'waits for another shard'],
  ['source-unreachable', 'cannot reach the source'], ['source-stalled', 'the source makes no progress'], ['paused', 'pauses for a moment'],
  ['stopped', 'was stopped by an operator'], ['out-of-memory', 'is out of memory'], ['disk', 'waits for its disk'],
  ['changes-lost', 'has fallen out of the history of the source'], ['new-era', 'the source has begun a new stream of changes'],
  ['other-source', 'another cluster answers at the address'], ['diverged', 'has other data than the source'],
  ['unsupported', 'cannot apply a change'],
]);

export const shardsIn = (...states) => cluster.nodes.filter(node => servesSlots(node) && states.includes(node.figures.standby_state));

export const standbyShards = () => shardsIn('copying', 'following', 'stopped');

export const hasStopped = ({ figures }) => figures.standby_needs_operator === '1' || figures.standby_state === 'stopped';

export const isLate = ({ figures }) => figures.standby_link === 'down' || figures.standby_lag_ms > lateMs;

export const causeOf = ({ figures }) =>
  [causes.get(figures.standby_cause) ?? figures.standby_cause, figures.standby_cause_detail].filter(Boolean).join(': ');

// What a promotion would lose; null while a shard does not know its part.
export function lagOf(shards) {
  const lags = shards.map(node => Number(node.figures.standby_lag_ms));
  return lags.every(lag => lag >= 0) && shards.length === cluster.nodes.filter(servesSlots).length ? Math.max(...lags) : null;
}

export function* standbyFindings() {
  yield* [];
}
