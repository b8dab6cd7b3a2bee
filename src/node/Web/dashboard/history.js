// The samples of the last hour. Each node keeps its own: the page gets them once, and then the latest ones with every report.
import { cluster, isSample } from './cluster.js';
import { ask } from './requests.js';

export const stepMs = 5000, hourMs = 3_600_000;
const retryMs = 5000, maxRequests = 2;

// By the ID of the node. What a node has reported stays when it dies or restarts.
const histories = new Map();

// The numbers of a sample, in their order.
const fields = [
  'at', 'durationMs', 'commands', 'medianNs', 'tailNs', 'hits', 'misses', 'usedBytes', 'maxBytes', 'lagBytes', 'commitLagMs',
  'readMedianUs', 'readTailUs', 'writeMedianUs', 'writeTailUs',
];
const sampleOf = numbers => Object.fromEntries(fields.map((name, index) => [name, numbers[index] ?? -1]));

// Takes the samples of the reports, and asks for what is missing. `whenLoaded` is called when that has come.
export function updateHistory(whenLoaded) {
  for (const node of cluster.nodes.filter(node => node.report?.history)) {
    const history = histories.get(node.id) ?? { samples: new Map(), isComplete: false, askedAt: -Infinity };
    histories.set(node.id, history);
    // The page has slept, or the node was silent.
    if (!(cluster.at - history.seenAt <= stepMs)) history.isComplete = false;
    history.seenAt = cluster.at;
    add(history, node.report.history);
  }
  for (const { samples } of histories.values()) for (const at of samples.keys()) if (at < cluster.at - hourMs) samples.delete(at);
  loadMissing(whenLoaded);
}

function add(history, samples) {
  for (const sample of samples.filter(isSample).map(sampleOf)) history.samples.set(sample.at, sample);
}

let requests = 0;

function loadMissing(whenLoaded) {
  for (const [id, history] of histories) {
    const isDue = !history.isComplete && history.seenAt === cluster.at && performance.now() - history.askedAt > retryMs;
    if (!isDue || requests >= maxRequests) continue;
    requests++;
    history.askedAt = performance.now();
    ask('/history.json', { node: id }).then(answer => {
      add(history, answer.history ?? []);
      history.isComplete = true;
    }).catch(error => console.warn(error)).finally(() => {
      requests--;
      loadMissing(whenLoaded);
      if (requests === 0) whenLoaded();
    });
  }
}

// The nodes whose past is not known, or that run on without keeping it.
export const nodesWithoutHistory = () =>
  cluster.nodes.filter(node => !histories.has(node.id) || (node.hasFigures && !node.report.history));

// The samples of one node or of all, as [time, samples] in the order of time.
export function samplesOf(id) {
  const byTime = new Map();
  for (const [other, { samples }] of histories) {
    if (id !== '' && id !== other) continue;
    for (const sample of samples.values()) {
      // The clocks of the nodes differ.
      if (sample.at > cluster.at + 2 * stepMs) continue;
      if (!byTime.has(sample.at)) byTime.set(sample.at, []);
      byTime.get(sample.at).push(sample);
    }
  }
  const all = [...byTime].sort(([a], [b]) => a - b);
  // A sum would drop at the end, for which only some nodes have reported yet.
  while (all.length > 1 && all.at(-1)[0] > cluster.at - stepMs && all.at(-1)[1].length < all.at(-2)[1].length) all.pop();
  return all;
}
