// What is wrong with a standby, as its primaries see it, and as its source does.
import { finding, ownAddress, tool, typed, word } from './advice.js';
import { cluster, servesSlots, slotCount } from './cluster.js';
import { isoTime } from './format.js';
import { logFigures } from './log-findings.js';

const toleranceMs = 10_000;

// Why the lag of a shard grows, from the least to the worst cause, and its remedy. `follow` is the command that sets the standby up.
const anew = follow => ['it may have the only copy of some writes, so make a backup of it first. Then delete its keys and copy again: ',
  typed(`${follow.command} --cluster-replace`)];
const slow = ['it gets or applies changes more slowly than the source makes them',
  () => ['wait. If the lag keeps growing, give it more bandwidth or more shards']];
const causes = new Map([
  ['other-shard', ['one of its shards does not advance', () => ['bring the nodes of that shard back']]],
  ['catching-up', slow],
  ['source-stalled', ['a shard of the source has stopped, or has an open transaction', () => ['run doctor on the source']]],
  ['copying', ['its first copy has not ended', () => ['wait']]],
  ['paused', ['it moves slots', () => ['wait']]],
  ['stopped', ['a promotion was begun, and not finished', follow => ['run promote again, or let it follow again: ', follow]]],
  ['source-unreachable', ['it cannot read from its source',
    (_, ifLost) => ['mend the network or the login. If the source has another address, name that: ', tool('standby', 'SOURCE-ADDRESS'),
      ...ifLost]]],
  ['disk', ['it cannot store what it receives', () => ['free or enlarge its disks. It goes on by itself']]],
  ['out-of-memory', ['it has no memory left', () => ['raise its maxmemory, or add a shard. It goes on by itself']]],
  ['unsupported', ['its source has a later release', () => ['upgrade the standby. It goes on by itself']]],
  ['changes-lost', ['the source no longer has the changes that it needs', anew]],
  ['new-era', ['the source has begun a new stream, as after a takeover', anew]],
  ['other-source', ['another cluster answers at the address of its source',
    follow => ['name the right address. If that is it, ', ...anew(follow)]]],
  ['diverged', ['a change does not fit its data', anew]],
]);

const primaries = () => cluster.nodes.filter(servesSlots);
const rankOf = node => [...causes.keys()].indexOf(node.figures.standby_cause);
const needsOperator = node => node.figures.standby_needs_operator === '1';

export const shardsIn = (...states) => primaries().filter(node => node.hasFigures && states.includes(node.figures.standby_state ?? 'none'));

export const standbyShards = () => shardsIn('copying', 'following', 'stopped');

export const hasStopped = node => needsOperator(node) || node.figures.standby_state === 'stopped';

export const isLate = ({ figures }) => !(figures.standby_lag_ms >= 0 && figures.standby_lag_ms < toleranceMs);

export const promotableStamp = shards => Math.min(...shards.map(node => Number(node.figures.standby_promotable_stamp)));

export const whyOf = node => (causes.get(node.figures.standby_cause) ?? slow)[0];

// What a promotion would lose; null while a shard does not know its part.
export function lagOf(shards) {
  const lags = shards.map(node => Number(node.figures.standby_lag_ms));
  return lags.every(lag => lag >= 0) && shards.length === primaries().length ? Math.max(...lags) : null;
}

// The lag as the source knows it: null while the standby, or a shard of it, does not read. Undefined without a standby.
export const lagAtSource = ({ changes_standby_idle_ms: idleMs, changes_standby_lag_ms: lagMs, changes_standby_slots: slots }) =>
  idleMs >= toleranceMs || slots < slotCount ? null : lagMs;

export function* standbyFindings() {
  const shards = standbyShards(), sealed = shardsIn('sealing', 'sealed'), writable = shardsIn('none', 'promoted');
  const isMixed = [shards, sealed, writable].filter(some => some.length > 0).length > 1;
  if (isMixed || sealed.length > 0) {
    yield finding('bad', isMixed
      ? `The shards of ${ownAddress()} differ, because a command was interrupted. ${writable.length > 0 ? 'Some' : 'None'} accept writes.`
      : `${ownAddress()} refuses writes, because a switch has begun.`,
    'It neither takes all writes nor follows a source.', 'run the interrupted command again: standby, switch or promote');
  } else if (shards.some(node => hasStopped(node) || isLate(node) || node.figures.standby_state === 'copying')) {
    yield ofStandby(shards);
  } else {
    yield* ofSource(logFigures() ?? {});
  }
}

// Where a new copy is needed, the node's text goes on after its first sentence with the same advice in other words.
const detailOf = ({ figures: { standby_cause: cause, standby_cause_detail: text = '' } }) =>
  (['changes-lost', 'new-era', 'other-source', 'diverged'].includes(cause) ? text.split('. ')[0] : text).replace(/\.+$/, '');

function ofStandby(shards) {
  const worst = shards.reduce((a, b) => rankOf(b) > rankOf(a) ? b : a), stamp = promotableStamp(shards);
  const [, remedyOf] = causes.get(worst.figures.standby_cause) ?? slow, detail = detailOf(worst);
  return finding(shards.some(hasStopped) ? 'bad' : 'warn',
    `The standby ${needsOperator(worst) ? 'has stopped' : 'is behind'}: ${whyOf(worst)}${detail ? ` (${detail})` : ''}.`,
    stamp > 0 ? `A promotion would lose what the source has written after ${isoTime(stamp)}.`
      : 'It cannot be promoted before its first copy has caught up.',
    ...remedyOf(tool('standby', word(worst.figures.standby_source ?? '')),
      stamp > 0 ? ['. If the source is lost for good: ', tool('promote')] : []));
}

function* ofSource({ changes_standby_idle_ms: idleMs, changes_standby_lag_ms: lagMs, changes_standby_slots: slots }) {
  const remedy = [idleMs < toleranceMs ? 'ask the standby for the cause: ' : 'start the standby. If it runs, ask it: ',
    typed('hexad cli --cluster lag STANDBY-NODE')];
  if (idleMs < toleranceMs && slots < slotCount) {
    yield finding('warn', `The standby reads no changes of ${slotCount - slots} slots, as during its first copy.`,
      'It may not be ready for a promotion.', ...remedy);
  } else if (idleMs >= toleranceMs || lagMs >= toleranceMs) {
    yield finding('warn', idleMs < toleranceMs ? `The standby is ${Math.floor(lagMs / 1000)} s behind.`
      : `The standby has not asked for changes for ${Math.floor(idleMs / 1000)} s.`,
    'A disaster would lose what has been written since.', ...remedy);
  }
}
