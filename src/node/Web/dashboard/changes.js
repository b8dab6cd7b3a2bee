// The log of changes: how far back its history reaches, and who reads it.
import { cluster } from './cluster.js';
import { byId, cells, facts, fill, panel, sentence } from './dom.js';
import { bytes, counted, durationOfMs, timeOfStamp } from './format.js';
import { backupText, isBackupBehind, lacksBackup, logFigures, reachOf, readersOf } from './log-findings.js';

const kinds = new Map([['backup', 'continuous backup'], ['standby', 'standby'], ['plain', 'application']]);

export function showChanges() {
  const log = logFigures();
  if (!log) {
    panel('changes', { isShown: false, isActive: false, digest: '' });
    return;
  }
  const readers = readersOf(log), atRisk = Number(log.changes_readers_at_risk), hasBackup = !lacksBackup(log);
  const isBehind = isBackupBehind();
  const digest = [`reaches back ${durationOfMs(log.changes_history_ms)}`, counted(Number(log.changes_readers), 'reader'),
    atRisk > 0 && `${atRisk} about to fall out`, !hasBackup && 'no continuous backup', isBehind && 'backup behind']
    .filter(Boolean).join(', ');
  panel('changes', {
    isActive: atRisk > 0 || isBehind || (!hasBackup && log.changes_backup_idle_ms !== undefined),
    digest: [digest, atRisk > 0 || isBehind || !hasBackup ? 'warn' : 'quiet'],
  });
  const mostKept = Math.max(...cluster.nodes.map(node => Number(node.figures.changes_kept_bytes ?? 0)));
  facts(byId('change-facts'), [
    ['History since', timeOfStamp(log.changes_oldest_position)],
    ['Kept for', durationOfMs(log.changes_max_age_ms)],
    ['Older files, fullest node', `${bytes(mostKept)} of ${bytes(log.changes_max_bytes)}`],
    ['Continuous backup', backupText(log)],
    ...Number(log.facts_backup_uploaded_at_ms) > 0 ? [['Its bucket', reachOf(log.facts_backup_uploaded_at_ms)]] : [],
    ['Stream', log.changes_stream],
  ]);
  const note = cluster.findings.find(found => found.code === 'no-backup');
  sentence(byId('backup-note'), note ? [`${note.problem} ${note.reason} To start one: `, ...note.remedy] : []);
  byId('readers').hidden = readers.length === 0;
  fill(byId('reader-rows'), readers, reader => `${reader.name} ${readers.indexOf(reader)}`, (row, reader) => cells(row, [
    [reader.name, 'code'], reader.at_risk === '1' ? ['about to fall out of the history', 'warn'] : ['within the history', 'good'],
    kinds.get(reader.kind) ?? reader.kind ?? '', durationOfMs(reader.lag_ms), `${durationOfMs(reader.idle_ms)} ago`,
  ]), 'tr');
}
