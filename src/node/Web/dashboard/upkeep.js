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
  const work = manager ? operations(manager).join('; ') : '', hasFailed = Number(manager?.facts_operations_failed) > 0;
  byId('long-operations').parentElement.hidden = !work;
  if (work) show(byId('long-operations'), hasFailed ? `${work}. For the next step, run: hexad status` : work, hasFailed ? 'warn' : '');
}

// Some work is stored only on the nodes that take part in it. An import of the service has a record too.
function operations({ facts_operations: text }) {
  const recorded = text ? text.split('; ') : [], nodes = cluster.shards.flat().map(node => node.figures);
  const onNodes = [
    nodes.some(node => node.standby_state === 'importing') && 'import',
    nodes.some(node => node.standby_state === 'copying') && 'standby copy',
    nodes.some(node => node.cluster_key_groups_move) && 'key move',
  ];
  return [...recorded, ...onNodes.filter(kind => kind && !recorded.some(it => it.startsWith(kind))).map(kind => `${kind} (running)`)];
}

function backup(log) {
  const bucket = Number(log.facts_backup_uploaded_at_ms) > 0 ? `; in its bucket: ${reachOf(log.facts_backup_uploaded_at_ms)}` : '';
  const state = lacksBackup(log) ? 'Not running' : isBackupBehind() ? 'Behind' : 'Running', reach = backupText(log);
  return [reach === 'none' ? state : `${state}: ${reach}${bucket}`, state === 'Running' ? '' : 'warn'];
}

function repair({ facts_manager_phase: phase, facts_manager_text: text = '' }) {
  const needsOperator = phase === 'paused' || cluster.findings.some(found => found.code.startsWith('manager-') && found.level !== 'quiet');
  return [[phases.get(phase), withNames(text)].filter(Boolean).join(': '), needsOperator ? 'warn' : ''];
}
