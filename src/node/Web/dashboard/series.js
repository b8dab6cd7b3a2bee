// The chart of a time series. Each point has the least, the mean and the greatest value of a stretch of time.
import { Chart } from './chart.js';
import { byId } from './dom.js';

const title = 'Samples';

const kind = {
  id: 'series', isFitted: true, format: value => String(Number(value.toPrecision(6))),
  lines: [{ name: 'least', style: 'faint' }, { name: 'greatest', style: 'faint' }, { name: 'mean', style: 'first' }],
  // A timestamp need not be a time that a date can hold.
  timeOf: at => at < 25e13 ? `${new Date(at).toISOString().slice(0, 19).replace('T', ' ')} UTC` : String(at),
};

const chart = new Chart(kind, pointAt);

function pointAt(at) {
  const when = chart.point(at);
  chart.title.textContent = at === null ? `${title}, with the figures from ${when} on` : `${title} from ${when}`;
}

// The line breaks where points are much further apart than usual, and a stretch between them has no number.
function gapOf(points) {
  const stretches = 120, steps = points.slice(1).map((point, index) => point.at - points[index].at).sort((a, b) => a - b);
  return Math.max(4 * (steps[steps.length >> 1] ?? 0), 2 * (points.at(-1).at - points[0].at) / stretches);
}

export function showSeries(rows = []) {
  byId('value-chart').replaceChildren(...rows.length > 0 ? [chart.element] : []);
  if (rows.length === 0) return;
  const points = rows.map(([at, least, mean, greatest]) => ({ at, values: [least, greatest, mean] })), from = points[0].at;
  chart.draw(title, points, from, Math.max(points.at(-1).at, from + 1, from * (1 + Number.EPSILON)), gapOf(points));
  pointAt(null);
}
