// A line chart. Its lines are an SVG picture that is stretched to fit; its texts are HTML, and keep their size.
import { fill, make, show } from './dom.js';

const size = 1000;

function svg(name, attributes) {
  const element = document.createElementNS('http://www.w3.org/2000/svg', name);
  for (const [attribute, value] of Object.entries(attributes)) element.setAttribute(attribute, value);
  return element;
}

// The next round number; for bytes, one that is round in its unit.
function ceiling(value, base) {
  const unit = base ** Math.floor(Math.log(value) / Math.log(base)), power = unit * 10 ** Math.floor(Math.log10(value / unit));
  return [1, 1.5, 2, 3, 4, 5, 6, 8, 10].map(factor => factor * power).find(round => round >= value) ?? value;
}

// The bottom and the top of a chart: from 0 to a round number, or fitted to the values.
function rangeOf(kind, values) {
  if (!kind.isFitted) return [0, kind.top ?? ceiling(Math.max(0, kind.least, ...values), kind.base ?? 10)];
  const least = Math.min(...values), most = Math.max(...values), margin = least < most ? 0 : Math.abs(most) / 2 || 1;
  return [Math.max(-Number.MAX_VALUE, least - margin), Math.min(Number.MAX_VALUE, most + margin)];
}

export class Chart {
  // `kind` has the lines ({ name, style }) and says how to write their values. `onPoint` gets a time, or null.
  constructor(kind, onPoint) {
    this.kind = kind;
    this.timeOf = kind.timeOf ?? (at => new Date(at).toLocaleTimeString());
    this.element = make('figure', '', 'chart');
    this.element.id = `chart-${kind.id}`;
    this.title = make('h3');
    this.legend = make('dl');
    this.plot = make('div', '', 'plot');
    this.paths = kind.lines.map(line => svg('path', { class: line.style }));
    this.cursor = svg('path', { class: 'cursor' });
    const picture = svg('svg', { viewBox: `0 0 ${size} ${size}`, preserveAspectRatio: 'none', 'aria-hidden': 'true' });
    picture.append(svg('path', { class: 'grid', d: `M0 0H${size}M0 ${size / 2}H${size}` }), ...this.paths, this.cursor);
    this.scale = make('span', '', 'scale');
    this.axis = make('div', '', 'axis');
    this.axis.append(make('span'), make('span'));
    this.low = make('span', '', 'scale low');
    this.plot.append(picture, this.scale, ...kind.isFitted ? [this.low] : []);
    const caption = make('figcaption');
    caption.append(this.title, this.legend);
    this.element.append(caption, this.plot, this.axis);
    this.listen(onPoint);
  }

  listen(onPoint) {
    const pointAt = event => {
      const box = this.plot.getBoundingClientRect();
      onPoint(this.from + (this.to - this.from) * (event.clientX - box.left) / box.width);
    };
    this.plot.tabIndex = 0;
    this.plot.setAttribute('role', 'slider');
    this.plot.addEventListener('pointermove', pointAt);
    this.plot.addEventListener('pointerdown', pointAt);
    this.plot.addEventListener('pointerleave', event => { if (event.pointerType !== 'touch') onPoint(null); });
    this.plot.addEventListener('blur', () => onPoint(null));
    this.plot.addEventListener('keydown', event => {
      const step = { ArrowLeft: -1, ArrowRight: 1, PageUp: -12, PageDown: 12, Home: -Infinity, End: Infinity }[event.key];
      if (step === undefined || this.points.length === 0) return;
      event.preventDefault();
      onPoint(this.points[Math.max(0, Math.min(this.points.length - 1, this.index + step))].at);
    });
  }

  // Points are { at, values }, with a value or null for each line. Those further apart than `gapMs` are not joined.
  draw(title, points, from, to, gapMs) {
    Object.assign(this, { points, from, to });
    show(this.title, title);
    this.plot.setAttribute('aria-label', title);
    const [bottom, top] = rangeOf(this.kind, points.flatMap(point => point.values));
    show(this.low, this.kind.format(bottom), 'scale low');
    show(this.scale, this.kind.format(top), 'scale');
    [from, to].forEach((at, index) => show(this.axis.children[index], this.timeOf(at)));
    this.paths.forEach((path, line) => {
      let last = -Infinity;
      path.setAttribute('d', points.filter(point => point.values[line] !== null).map(({ at, values }) => {
        // The difference of two halves is finite.
        const place = `${this.x(at)} ${(size - size * ((values[line] / 2 - bottom / 2) / (top / 2 - bottom / 2) || 0)).toFixed(1)}`;
        const isJoined = at - last <= gapMs;
        last = at;
        // With its round ends, a line without length is a dot.
        return isJoined ? `L${place}` : `M${place}h0`;
      }).join(''));
    });
  }

  x(at) {
    return (size * (at - this.from) / (this.to - this.from)).toFixed(1);
  }

  // Shows the values at a time; with null, the latest ones.
  point(at) {
    const distance = point => Math.abs(point.at - (at ?? this.to));
    this.index = this.points.reduce((best, point, index) => distance(point) < distance(this.points[best]) ? index : best, 0);
    const point = this.points[this.index];
    this.cursor.setAttribute('d', at !== null && point ? `M${this.x(point.at)} 0V${size}` : '');
    const lines = this.kind.lines.map((line, index) => ({ ...line, value: point?.values[index] ?? null }));
    const textOf = ({ value, none = '–' }) => value === null ? none : this.kind.format(value);
    fill(this.legend, lines, line => line.name, (element, line) => {
      if (!element.firstChild) element.append(make('dt', line.name, line.style), make('dd'));
      show(element.lastChild, textOf(line));
    }, 'div');
    const when = point ? this.timeOf(point.at) : 'No figures';
    this.plot.setAttribute('aria-valuemax', Math.max(0, this.points.length - 1));
    this.plot.setAttribute('aria-valuenow', this.index);
    this.plot.setAttribute('aria-valuetext', `${when}: ${lines.map(line => `${line.name} ${textOf(line)}`).join(', ')}`);
    return when;
  }
}
