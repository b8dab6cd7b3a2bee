// What is wrong with the log of changes.
import { finding, tool, typed } from './advice.js';
import { cluster, servesSlots } from './cluster.js';

const aheadToleranceMs = 5000;

const isOn = node => node.figures.changes_enabled === '1';

// Each node has the figures of the whole log. Undefined while that is off.
export const logFigures = () => cluster.nodes.find(node => servesSlots(node) && isOn(node))?.figures;

export const lacksBackup = log => (log.changes_warnings ?? '').split(',').includes('no-backup');

// No finding, since a cluster may have the log for its stream alone.
export const backupNote = log => lacksBackup(log) && log.changes_backup_position === undefined ? [
  'No continuous backup reads the log of changes, so the data cannot be restored to a time. To start one: ',
  tool('backup', 'FOLDER --cluster-continuous'),
] : [];

// The slowest first. A name is the last field, and may have any character.
export const readersOf = log => Object.entries(log).filter(([name]) => /^changes_reader\d+$/.test(name)).map(([, line]) => {
  const [fields, name = ''] = line.split(/,name=(.*)/s);
  return { ...Object.fromEntries(fields.split(',').map(field => field.split('='))), name };
});

export function* logFindings() {
  const primaries = cluster.nodes.filter(node => node.hasFigures && servesSlots(node));
  if (!primaries.some(isOn)) return;
  for (const { title } of primaries.filter(node => !isOn(node))) {
    yield finding('bad', `${title}: the log of changes is off for this shard, but not for all.`, 'Readers of its slots get an error.',
      typed(`hexad cli --cluster changes ${title} on`));
  }
  for (const { title } of cluster.nodes.filter(node => isOn(node) && node.figures.aof_enabled === '0')) {
    yield finding('warn', `${title} has no append-only file, so it keeps no log of changes.`,
      'The history of its shard has a copy less, and a gap for the time in which this node is the primary.',
      'appendonly yes, also in its configuration file');
  }
  yield* readerFindings(logFigures());
  const aheadMs = Math.max(...cluster.nodes.map(node => Number(node.figures.changes_stamp_ahead_ms ?? 0)));
  if (aheadMs > aheadToleranceMs) {
    yield finding('warn', `The stamps of the log of changes are ${Math.floor(aheadMs / 1000)} s ahead of a clock.`,
      'The order of changes holds, but their ids do not tell the time.',
      'synchronize the clocks. Stamps never go back, so they are right again when that time has passed');
  }
}

function* readerFindings(log) {
  if (log.changes_readers_at_risk > 0) {
    yield finding('warn', `Readers that need changes which are deleted or will be soon: ${log.changes_readers_at_risk}. `
      + `The slowest, ${readersOf(log)[0]?.name}, is ${Math.floor(log.changes_slowest_lag_ms / 1000)} s behind.`,
    'A reader that falls out of the history has to copy all keys again.',
    'let it catch up, or keep more history: ', tool('changes', 'on --cluster-max-age AGE --cluster-max-size SIZE'));
  }
  if (lacksBackup(log) && log.changes_backup_idle_ms > 0) {
    const minutes = Math.floor(log.changes_backup_idle_ms / 60_000);
    yield finding('warn', `The continuous backup has not read the log of changes for ${minutes} minutes.`,
      'No later time can be restored from its folder.', 'start it again, with the same folder');
  }
}
