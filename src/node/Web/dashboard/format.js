// Numbers as text.

const numbers = new Intl.NumberFormat('en');
const threeDigits = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });
const plurals = new Map([['entry', 'entries'], ['index', 'indexes']]);

export const count = value => value === undefined ? '' : numbers.format(value);

export const rate = value => value < 100 ? threeDigits.format(value) : count(Math.round(value));

export const counted = (value, unit) => `${count(value)} ${value === 1 ? unit : plurals.get(unit) ?? `${unit}s`}`;

export function bytes(value) {
  let size = Number(value);
  if (Number.isNaN(size)) return '';
  const units = ['B', 'KB', 'MB', 'GB', 'TB'];
  let unit = 0;
  for (; size >= 1024 && unit < units.length - 1; unit++) size /= 1024;
  return `${size < 10 && unit > 0 ? size.toFixed(1) : Math.round(size)} ${units[unit]}`;
}

// A lag or an age, which needs no more precision than "3 h 20 min".
export function durationOfMs(ms) {
  const units = [[86400e3, 'd'], [3600e3, 'h'], [60e3, 'min'], [1e3, 's']];
  if (ms < 1000) return `${ms} ms`;
  if (ms < 10_000) return `${(ms / 1000).toFixed(1)} s`;
  const first = units.findIndex(([size]) => ms >= size);
  return units.slice(first, first + 2).map(([size, name], index) => [Math.floor((index === 0 ? ms : ms % units[first][0]) / size), name])
    .filter(([number]) => number > 0).flat().join(' ');
}

// The time of a stamp or a position in the log of changes, with its day unless that is today.
export function timeOfStamp(stamp) {
  const at = new Date(parseInt(stamp, 10));
  return at.toDateString() === new Date().toDateString() ? at.toLocaleTimeString() : at.toLocaleString();
}

export function duration(us) {
  const units = [[86400e6, 'd'], [3600e6, 'h'], [60e6, 'min'], [1e6, 's'], [1e3, 'ms']];
  const [size, name] = units.find(([size]) => us >= size) ?? [1, 'µs'];
  return `${threeDigits.format(us / size)} ${name}`;
}

// The text of a JSON document with a line for each member. Its numbers stay as they are written, which JSON.parse would not do.
export function indented(json) {
  const maxDepth = 20;
  let depth = 0;
  const line = () => `\n${'  '.repeat(Math.min(depth, maxDepth))}`;
  return json.replace(/"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, token => {
    if (['{', '['].includes(token)) depth++;
    if (['}', ']'].includes(token)) depth--;
    if (['{', '[', ','].includes(token)) return token + line();
    if (['}', ']'].includes(token)) return line() + token;
    return token === ':' ? ': ' : token.trim();
  });
}

// Bytes in lines of 16: their offset, their codes, and those that are ASCII.
export function hexLines(binary, offset) {
  const lines = [];
  for (let at = 0; at < binary.length; at += 16) {
    const part = binary.slice(at, at + 16);
    const codes = [...part].map(character => character.charCodeAt(0).toString(16).padStart(2, '0')).join(' ');
    lines.push(`${(offset + at).toString(16).padStart(8, '0')}  ${codes.padEnd(47)}  ${part.replace(/[^ -~]/g, '.')}`);
  }
  return lines.join('\n');
}
