// The progress of a reshard: the moves that run, and those that have just ended.
import { cluster, nameOf, slotsIn } from './cluster.js';
import { byId, fill, make, show } from './dom.js';
import { count, counted } from './format.js';

const maxShown = 12;

const states = new Map([
  ['Waiting', 'waiting'], ['Copying', 'copying the keys'], ['Following', 'all keys copied'], ['HandingOver', 'changing the owner'],
  ['KeyByKey', 'key by key'], ['Completed', 'done'], ['Failed', 'failed'], ['Cancelled', 'cancelled'],
]);

export function showMoves() {
  const isSettled = move => [...slotsIn(move.slots)].every(slot => cluster.owners[slot]?.id === move.to);
  // The report of one side may be a second older than that of the other, which knows that the move is done.
  const running = cluster.moves.filter(move => !(isSettled(move) && cluster.endedMoves.some(other => other.key === move.key)));
  // A failure is of no interest once its slots move again, or have arrived.
  const ended = cluster.endedMoves.filter(move => !running.some(other => other.key === move.key)
    && (move.state === 'Completed' || !isSettled(move))).sort((a, b) => b.at - a.at);
  const sizeOf = moves => moves.reduce((sum, move) => sum + [...slotsIn(move.slots)].length, 0);
  const moved = sizeOf(ended.filter(move => move.state === 'Completed'));
  byId('reshard').hidden = running.length + ended.length === 0;
  // Only what still moves comes before the nodes.
  const [upper, lower] = (running.length > 0 ? ['reshard', 'nodes'] : ['nodes', 'reshard']).map(byId);
  if (upper.nextElementSibling !== lower) byId('nodes')[running.length > 0 ? 'before' : 'after'](byId('reshard'));
  show(byId('reshard-state'), `Moving: ${counted(sizeOf(running), 'slot')}. Moved in the last five minutes: ${count(moved)}`, 'quiet');
  fill(byId('moves'), [...running, ...ended].slice(0, maxShown), move => move.key, showMove, 'li');
}

function showMove(element, move) {
  if (!element.firstChild) element.append(make('span'), make('progress'), make('span'));
  const [what, bar, state] = element.children;
  const size = [...slotsIn(move.slots)].length, isRunning = move.at === undefined;
  const slots = String(move.slots).length > 30 ? counted(size, 'slot') : `${size === 1 ? 'Slot' : 'Slots'} ${move.slots}`;
  show(what, `${slots} ${isRunning ? `${size === 1 ? 'moves' : 'move'} ` : ''}from ${nameOf(move.from)} to ${nameOf(move.to)}`);
  // Key by key, the source has only what is left.
  const received = move.received ?? 0, total = (move.keys ?? NaN) + (move.state === 'KeyByKey' ? received : 0);
  const isCopying = ['Copying', 'KeyByKey'].includes(move.state) && total > 0;
  const isCopied = ['Following', 'HandingOver', 'Completed'].includes(move.state);
  bar.value = isCopied ? 1 : isCopying ? Math.min(1, received / total) : 0;
  bar.setAttribute('aria-label', what.textContent);
  const detail = isCopying ? `, ${count(Math.min(received, total))} of ${count(total)} (${Math.floor(bar.value * 100)} %)` : '';
  const style = move.state === 'Failed' ? 'bad' : move.state === 'Completed' ? 'good' : '';
  show(state, `${states.get(move.state) ?? move.state}${detail}${move.reason ? `: ${move.reason}` : ''}`, style);
}
