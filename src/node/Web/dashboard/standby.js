// A standby: its lag, and why that grows. The source of a standby knows only how far it has read.
import { cluster } from './cluster.js';
import { byId, cells, facts, fill, panel } from './dom.js';
import { bytes, count, durationOfMs, timeOfStamp } from './format.js';
import { logFigures } from './log-findings.js';
import { shardColor } from './slots.js';
import { hasStopped, isLate, lagAtSource, lagOf, promotableStamp, shardsIn, standbyShards } from './standby-findings.js';

// The figure for the header, on either side; none without a standby.
export function lagFact() {
  const shards = standbyShards(), lagMs = shards.length > 0 ? lagOf(shards) : lagAtSource(logFigures() ?? {});
  return lagMs === undefined ? [] : [['Standby lag', lagMs === null ? 'unknown' : durationOfMs(lagMs)]];
}

export function showStandby() {
  const shards = standbyShards(), view = shards.length > 0 ? ofStandby(shards) : ofSource();
  panel('standby', { isShown: view.facts.length > 0, ...view });
  facts(byId('standby-facts'), view.facts);
  byId('standby-shards').hidden = shards.length === 0;
  fill(byId('standby-rows'), shards, node => node.id, (row, node) => {
    const { standby_lag_ms: lagMs, standby_lag_bytes: lagBytes, standby_last_heard_ms: heardMs } = node.figures;
    row.style.setProperty('--shard', shardColor(node.shard));
    cells(row, [
      node.title, stateOf(node), lagMs >= 0 ? durationOfMs(lagMs) : 'unknown', lagBytes >= 0 ? bytes(lagBytes) : 'unknown',
      heardMs >= 0 ? `${durationOfMs(heardMs)} ago` : 'never',
    ]);
  }, 'tr');
}

function stateOf(node) {
  if (node.figures.standby_cause === 'none') return ['follows', isLate(node) ? 'warn' : 'good'];
  return [cluster.standbyCauses.get(node.figures.standby_cause) ?? '', hasStopped(node) ? 'bad' : isLate(node) ? 'warn' : ''];
}

function ofStandby(shards) {
  const sum = name => shards.reduce((total, node) => total + Number(node.figures[`standby_${name}`]), 0);
  const source = shards[0].figures.standby_source ?? '', lagMs = lagOf(shards), stamp = promotableStamp(shards);
  const isCopying = shardsIn('copying').length > 0, isStopped = shards.some(hasStopped);
  const state = isStopped ? 'has stopped following' : isCopying ? 'copies' : 'follows';
  const size = shards.every(node => node.figures.standby_lag_bytes >= 0) ? bytes(sum('lag_bytes')) : 'an unknown number of bytes';
  const lag = lagMs === null ? 'unknown' : `${durationOfMs(lagMs)}, ${size}`;
  return {
    isActive: shards.some(node => hasStopped(node) || isLate(node)) || isCopying,
    digest: [`the lag is ${lag}; ${state} ${source}`, isStopped ? 'bad' : shards.some(isLate) ? 'warn' : 'quiet'],
    facts: [
      ['Source', source], ['A promotion has the data of', stamp > 0 ? timeOfStamp(stamp) : 'no time yet'], ['It would lose', lag],
      ...isCopying ? [['First copy', `${count(sum('copied_slots'))} of ${count(sum('slots'))} slots, ${bytes(sum('copied_bytes'))}`]] : [],
    ],
  };
}

function ofSource() {
  const log = logFigures() ?? {}, [sealed] = shardsIn('sealing', 'sealed'), [promoted] = shardsIn('promoted');
  const lastStamp = Math.max(...shardsIn('sealing', 'sealed').map(node => Number(node.figures.standby_last_stamp)));
  const lagMs = lagAtSource(log);
  const digest = sealed ? ['this side accepts no writes, for a switch', 'warn']
    : lagMs === null ? ['this cluster has a standby, whose lag is unknown', 'warn']
      : log.changes_standby_position ? `a standby follows this cluster, ${durationOfMs(lagMs)} behind`
        : 'this cluster was a standby, and has been promoted';
  return {
    isActive: Boolean(sealed),
    digest,
    facts: [
      sealed && ['Last write', lastStamp > 0 ? timeOfStamp(lastStamp) : 'not known yet'],
      log.changes_standby_position && ['The standby has read up to', timeOfStamp(log.changes_standby_position)],
      log.changes_standby_position && ['Its last read', `${durationOfMs(log.changes_standby_idle_ms)} ago`],
      promoted && ['Promoted with the data of', timeOfStamp(promoted.figures.standby_promoted_stamp)],
      promoted && ['Former source', promoted.figures.standby_source ?? ''],
    ].filter(Boolean),
  };
}
