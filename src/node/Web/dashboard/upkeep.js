// What the cluster does for itself: its continuous backup, the repair of lost copies, and long operations.
import { cluster, servesSlots, withNames } from './cluster.js';
import { byId, show } from './dom.js';
import { backupText, isBackupBehind, lacksBackup, logFigures, reachOf } from './log-findings.js';

const phases = new Map([['idle', 'Nothing to do'], ['working', 'Working'], ['waiting', 'Waiting'], ['absent', 'Not running']]);

// The nodes are in the order of their slots, and the primary of slot 0 has the latest state. Undefined without a manager.
export const managerFigures = () => cluster.shards.flat().find(node => node.figures.facts_manager_phase)?.figures;

export const isSpare = node => node.role === 'primary' && !servesSlots(node) && managerFigures() !== undefined;

export function showUpkeep() {
  const log = logFigures(), manager = managerFigures();
  byId('upkeep').hidden = !log && !manager;
  byId('backup').parentElement.hidden = !log;
  byId('repair').parentElement.hidden = !manager;
  if (log) show(byId('backup'), ...backup(log));
  if (manager) show(byId('repair'), ...repair(manager));
  byId('long-operations').parentElement.hidden = !manager?.facts_operations;
  if (manager?.facts_operations) show(byId('long-operations'), ...operations(manager));
}

function operations({ facts_operations: text, facts_operations_failed: failedCount }) {
  return Number(failedCount) > 0 ? [`${text}. For the next step, run: hexad status`, 'warn'] : [text, ''];
}

function backup(log) {
  const bucket = Number(log.facts_backup_uploaded_at_ms) > 0 ? `; its bucket is ${reachOf(log.facts_backup_uploaded_at_ms)}` : '';
  const state = lacksBackup(log) ? 'Not running' : isBackupBehind() ? 'Behind' : 'Running', reach = backupText(log);
  return [reach === 'none' ? state : `${state}: ${reach}${bucket}`, state === 'Running' ? '' : 'warn'];
}

function repair({ facts_manager_phase: phase, facts_manager_text: text = '' }) {
  const needsOperator = phase === 'paused' || cluster.findings.some(found => found.code.startsWith('manager-') && found.level !== 'quiet');
  return [[phases.get(phase), withNames(text)].filter(Boolean).join(': '), needsOperator ? 'warn' : ''];
}
