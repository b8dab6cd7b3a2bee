// What the figures say about the log of changes.
import { cluster, servesSlots } from './cluster.js';
import { timeOfStamp } from './format.js';

const isOn = node => node.figures.changes_enabled === '1';

// Each node has the figures of the whole log. Undefined while that is off.
export const logFigures = () => cluster.nodes.find(node => servesSlots(node) && isOn(node))?.figures;

export const lacksBackup = log => (log.changes_warnings ?? '').split(',').includes('no-backup');

export const isBackupBehind = () => cluster.findings.some(found => ['backup-behind', 'backup-not-uploaded'].includes(found.code));

export const reachOf = stamp => Number(stamp) > 1 ? `latest restore point ${timeOfStamp(stamp)}` : 'nothing to restore';

// A backup reads the log before it reports what can be restored.
export function backupText(log) {
  if (log.facts_backup_restorable_until_ms !== undefined) return reachOf(log.facts_backup_restorable_until_ms);
  return log.changes_backup_position ? `up to ${timeOfStamp(log.changes_backup_position)}` : 'none';
}

// The slowest first. A name is the last field, and may have any character.
export const readersOf = log => Object.entries(log).filter(([name]) => /^changes_reader\d+$/.test(name)).map(([, line]) => {
  const [fields, name = ''] = line.split(/,name=(.*)/s);
  return { ...Object.fromEntries(fields.split(',').map(field => field.split('='))), name };
});
