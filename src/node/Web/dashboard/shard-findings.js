// What is wrong with durable shards.
import { addReplica, addressesOf, finding, ownFinding, tool, typed, word } from './advice.js';
import { cluster, isMissing, withNames } from './cluster.js';

const warns = (node, warning) => (node.figures.durability_warnings ?? '').split(',').includes(warning);
const namesOf = ids => withNames(ids ?? '').replaceAll(',', ', ');

export const hasOneCopy = primary => warns(primary, 'one-copy');

const reportedShards = () => cluster.durable.filter(node => node.hasFigures);

export const shardFaults = () => reportedShards().flatMap(shard => [...faults(shard)]);

export function* shardRisks() {
  for (const { title, figures } of cluster.nodes) {
    if (figures.durability_mode === 'on' && figures.durability_state === 'syncing') {
      yield finding('warn', `Replica ${title} is not in the in-sync set of its shard.`, 'It cannot take over.',
        'Wait if it has just started. Otherwise, its log names the reason.');
    }
    if (figures.durability_kept_path) yield kept(title, figures.durability_kept_path);
  }
  yield* risks(warning => addressesOf(reportedShards().filter(node => warns(node, warning))));
}

function* faults({ title, figures, primary }) {
  const { durability_state: state, durability_waits_for: awaited, durability_slots_taken: taken } = figures;
  if (state === 'stopped') {
    // The first sentence is the cause. The advice that follows it lacks the address.
    const [reason] = withNames(figures.durability_stop_reason ?? '').split('. ');
    yield finding('bad', `The shard of ${title} has stopped.`, reason.replace(/\.*$/, '.'),
      awaited ? `Start ${namesOf(awaited)}. If that is impossible: ` : '', tool('recover'));
  } else if (state !== 'primary') {
    // Its report may only not have come yet.
    if (cluster.nodes.some(node => node.id === primary && !node.hasFigures && !isMissing(node))) return;
    yield finding('bad', `The shard of ${title} has no primary that responds.`, 'It serves no clients.',
      'Wait some seconds for the election. If it stays so, look whether a majority of its voters reach each other: '
      + `${namesOf(figures.durability_voters)}. Then: `, tool('recover'));
  } else if (figures.durability_mode !== 'on') {
    yield finding('warn', `The shard of ${title} is not durable yet.`, 'Its replicas have to catch up first.', tool('durability', 'on'));
  }
  if (taken && figures.durability_slots === '') {
    yield finding('bad', `The shard of ${title} is back, but its slots ${taken} have been given to others.`,
      'It may have keys that the cluster lacks.', tool('recover'));
  }
}

function* risks(warned) {
  if (warned('one-copy')) {
    yield finding('warn', `Only one node has the data of these shards: ${warned('one-copy')}.`,
      'While that node is down, its shard stops. If it loses its data, acknowledged writes are lost.',
      'Start the other members, or add a replica: ', addReplica());
  }
  if (warned('no-majority')) {
    yield finding('warn', `Most voters of the shards of ${warned('no-majority')} do not answer.`,
      'These shards serve, but stop as soon as they lose a member.', 'Start the voters. If they are gone for good: ', tool('recover'));
  }
  if (warned('no-persistence')) {
    yield finding('warn', `The shards of ${warned('no-persistence')} save nothing to disk.`,
      'If all members of a shard end, its data is lost, and it stops until an operator accepts that.',
      'Set appendonly yes and appendfsync always on all nodes.');
  }
  if (warned('few-machines')) {
    yield ownFinding('warn', `One machine has all copies or most voters of the shards of ${warned('few-machines')}.`,
      'If it is lost, these shards stop.', 'See which nodes to move: ', tool('doctor'));
  }
}

function kept(address, path) {
  const reason = path.includes('kept-committed-')
    ? 'That has acknowledged writes which the cluster has lost: a member was elected with old files, such as a copy of its own.'
    : 'That may have acknowledged writes which the cluster lacks.';
  return finding('warn', `Node ${address} has given up data, and keeps it in ${path}.`,
    reason + (path.includes('kept-script-') ? " It also has a part of a script's writes." : ''),
    'Copy its missing keys, on that machine: ', typed(`hexad cli --cluster restore ${address} ${word(path)} --cluster-only-missing`),
    '\nExisting keys keep their values, and deleted ones come back. Then move the file out of that directory.');
}
