// What has happened in the cluster: failovers, elections, moved slots.
import { cluster, isRecent, withNames } from './cluster.js';
import { byId, fill, make, panel, show, time } from './dom.js';

const styles = new Map([['Change', ''], ['Trouble', 'bad'], ['Takeover', 'good']]);

// Several nodes log the same: one line, with all of them.
export function showEvents() {
  const lines = new Map();
  for (const node of cluster.nodes) {
    for (const event of node.report?.events ?? []) {
      if (!byId('details').checked && !styles.has(event.kind)) continue;
      const text = withNames(event.text);
      const key = `${Math.floor(event.at / 1000)} ${text}`;
      const line = lines.get(key) ?? { key, text, kind: event.kind, at: event.at, nodes: [] };
      line.at = Math.min(line.at, event.at);
      line.nodes.push(node.title);
      lines.set(key, line);
    }
  }
  const latest = [...lines.values()].sort((a, b) => b.at - a.at).slice(0, 200);
  const news = latest.find(line => styles.has(line.kind));
  panel('events', {
    isShown: cluster.isCluster,
    isActive: latest.some(line => styles.get(line.kind) && isRecent(line.at)),
    digest: news ? `${new Date(news.at).toLocaleTimeString()}: ${news.text}` : 'none',
  });
  byId('no-events').hidden = latest.length > 0;
  fill(byId('event-rows'), latest, line => line.key, (element, line) => {
    if (!element.firstChild) element.append(time(line.at), make('span'));
    const who = line.nodes.length > 2 ? `${line.nodes.length} nodes` : line.nodes.join(', ');
    show(element.lastChild, `${who}: ${line.text}`, styles.get(line.kind) ?? '');
  }, 'li');
}

byId('details').addEventListener('change', showEvents);
