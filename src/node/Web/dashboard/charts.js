// The charts of the last hour, of all nodes or of one.
import { Chart } from './chart.js';
import { cluster } from './cluster.js';
import { byId, options, show } from './dom.js';
import { bytes, duration, rate } from './format.js';
import { hourMs, nodesWithoutHistory, samplesOf, stepMs } from './history.js';

const minSpanMs = 60_000;
const sum = (samples, valueOf) => samples.reduce((total, sample) => total + valueOf(sample), 0);

// A node writes -1 for a figure that it does not have.
function highest(samples, name) {
  const most = Math.max(...samples.map(sample => sample[name]));
  return most < 0 ? null : most;
}

function hitRate(samples) {
  const hits = sum(samples, sample => sample.hits), lookups = hits + sum(samples, sample => sample.misses);
  return [lookups > 0 ? 100 * hits / lookups : null];
}

// A sum would hide that one node is at its limit.
function fullest(samples) {
  const share = ({ usedBytes, maxBytes }) => maxBytes > 0 ? usedBytes / maxBytes : 0;
  const { usedBytes, maxBytes } = samples.reduce((a, b) => (share(b) - share(a) || b.usedBytes - a.usedBytes) > 0 ? b : a);
  return [usedBytes, maxBytes > 0 ? maxBytes : null];
}

const percentiles = [{ name: 'median', style: 'first' }, { name: '99 %', style: 'second' }];

// `ofAll` says how the figures of several nodes become one.
const kinds = [
  {
    id: 'commands', title: 'Calls of applications', lines: [{ name: 'per second', style: 'first' }], format: rate, least: 10,
    valuesOf: samples => [sum(samples, sample => 1000 * sample.commands / Math.max(1, sample.durationMs))],
  },
  {
    id: 'writes', title: 'Write latency', ofAll: 'slowest node', lines: percentiles, format: duration, least: 10,
    valuesOf: samples => [highest(samples, 'writeMedianUs'), highest(samples, 'writeTailUs')],
  },
  {
    id: 'reads', title: 'Read latency', ofAll: 'slowest node', lines: percentiles, format: duration, least: 10,
    valuesOf: samples => [highest(samples, 'readMedianUs'), highest(samples, 'readTailUs')],
  },
  {
    id: 'execution', title: 'Execution time', ofAll: 'slowest node', lines: percentiles,
    format: ns => duration(ns / 1000), least: 1000, valuesOf: samples => [highest(samples, 'medianNs'), highest(samples, 'tailNs')],
  },
  {
    id: 'hits', title: 'Hit rate', lines: [{ name: 'keys found', style: 'first', none: 'no reads' }], top: 100,
    format: percent => `${rate(percent)} %`, valuesOf: hitRate,
  },
  {
    id: 'memory', title: 'Memory', ofAll: 'fullest node', format: bytes, base: 1024, least: 1024, valuesOf: fullest,
    lines: [{ name: 'used', style: 'first' }, { name: 'maxmemory', style: 'limit', none: 'none' }],
  },
  {
    id: 'lag', title: 'Lag', ofAll: 'slowest replica', lines: [{ name: 'not acknowledged', style: 'first' }], format: bytes, base: 1024,
    least: 1024, valuesOf: samples => [highest(samples, 'lagBytes')],
  },
  {
    id: 'commit', title: 'Commit lag', ofAll: 'slowest shard', lines: [{ name: 'oldest write', style: 'first' }], least: 10,
    isOptional: true, format: ms => `${rate(ms)} ms`, valuesOf: samples => [highest(samples, 'commitLagMs')],
  },
];

let pointedAt = null;
const charts = kinds.map(kind => new Chart(kind, point));

// All charts show the same time.
function point(at) {
  pointedAt = at;
  const [when] = charts.map(chart => chart.point(at));
  show(byId('chart-time'), at === null ? '' : when, 'quiet');
}

export function showCharts() {
  const nodes = cluster.isCluster ? cluster.shards.flat() : [];
  options(byId('chart-node'), [['', 'All nodes'], ...nodes.map(node => [node.id, `${node.title}, ${node.role}`])]);
  byId('chart-node').hidden = !cluster.isCluster;
  const id = byId('chart-node').value, samples = samplesOf(id);
  const to = Math.max(cluster.at ?? Date.now(), samples.at(-1)?.[0] ?? 0);
  const known = Math.min(hourMs, Math.max(minSpanMs, to - (samples[0]?.[0] ?? to)));
  const from = to - (Number(byId('chart-span').value) || known);
  for (const chart of charts) {
    const { title, ofAll, valuesOf, isOptional } = chart.kind;
    const points = samples.filter(([at]) => at >= from).map(([at, all]) => ({ at, values: valuesOf(all) }));
    chart.element.hidden = Boolean(isOptional) && points.every(({ values }) => values[0] === null);
    chart.draw(ofAll && id === '' && cluster.isCluster ? `${title}, ${ofAll}` : title, points, from, to, 2 * stepMs);
  }
  point(pointedAt);
  showMissing(node => id === '' || node.id === id);
}

function showMissing(isChosen) {
  const names = nodes => nodes.length > 3 ? `${nodes.length} nodes` : nodes.map(node => node.title).join(', ');
  const lacking = nodesWithoutHistory().filter(node => isChosen(node) && (node.hasFigures || node.report));
  const note = `Not in the charts: ${names(lacking)}. A node has a history if it answers and has a metrics-port.`;
  byId('chart-note').hidden = lacking.length === 0;
  show(byId('chart-note'), lacking.length === 0 ? '' : note, 'warn');
}

byId('chart-list').append(...charts.map(chart => chart.element));
for (const id of ['chart-node', 'chart-span']) byId(id).addEventListener('change', showCharts);
