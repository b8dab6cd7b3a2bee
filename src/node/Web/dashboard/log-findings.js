// What the figures say about the log of changes.
import { cluster, servesSlots } from './cluster.js';

const isOn = node => node.figures.changes_enabled === '1';

// Each node has the figures of the whole log. Undefined while that is off.
export const logFigures = () => cluster.nodes.find(node => servesSlots(node) && isOn(node))?.figures;

export const lacksBackup = log => (log.changes_warnings ?? '').split(',').includes('no-backup');

// The slowest first. A name is the last field, and may have any character.
export const readersOf = log => Object.entries(log).filter(([name]) => /^changes_reader\d+$/.test(name)).map(([, line]) => {
  const [fields, name = ''] = line.split(/,name=(.*)/s);
  return { ...Object.fromEntries(fields.split(',').map(field => field.split('='))), name };
});
