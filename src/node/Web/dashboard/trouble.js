// The list of what is wrong, above everything else. The first finding shows its advice, and the others when they are opened.
import { cluster } from './cluster.js';
import { byId, fill, fold, make, sentence, show } from './dom.js';
import { counted } from './format.js';

const maxShown = 8;

const keyOf = ({ code, subject }) => `${code} ${subject}`;

export function showTrouble() {
  // The section about the log of changes has that note.
  const found = cluster.findings.filter(each => each.code !== 'no-backup');
  const shown = found.slice(0, maxShown);
  byId('trouble').hidden = found.length === 0;
  byId('trouble').className = `is-${found[0]?.level ?? 'quiet'}`;
  fill(byId('findings'), shown, keyOf, (item, each) => {
    if (!item.firstChild) item.append(make('summary'), make('p', '', 'reason'), make('p', '', 'remedy'));
    const [summary, reason, remedy] = item.children;
    fold(item, each === shown[0]);
    // What a node adds in brackets can be several sentences.
    const [title, detail = ''] = each.problem.split(/( \(.{30,})/s);
    if (!summary.firstChild) summary.append(make('span'), make('span'));
    show(summary.firstChild, title);
    show(summary.lastChild, detail, 'detail');
    summary.className = each.level;
    show(reason, each.reason, 'reason');
    sentence(remedy, ['To fix it: ', ...each.remedy]);
  }, 'details');
  byId('doctor').hidden = !cluster.isCluster;
  show(byId('more-findings'), found.length > maxShown ? `And ${counted(found.length - maxShown, 'other problem')}.` : '');
  show(byId('doctor-command'), cluster.doctor ?? '', 'command');
}
