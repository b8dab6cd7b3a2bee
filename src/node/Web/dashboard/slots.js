// The map of the slots: their owners and their load.
import { cluster, isMissing, showsSlots, slotCount, slotsIn, slotsPerGroup } from './cluster.js';
import { byId, show } from './dom.js';
import { count } from './format.js';

const mapWidth = 256;
export const isDark = matchMedia('(prefers-color-scheme: dark)');
let cursor = 0;

// Neighbours get colours that differ much, however many shards there are.
const hue = shard => (172 + shard * 137.508) % 360;
export const shardColor = shard => `hsl(${hue(shard)} 55% ${isDark.matches ? 60 : 42}%)`;

function rgb(hueOf, saturation, lightness) {
  const channel = n => {
    const k = (n + hueOf / 30) % 12;
    return 255 * (lightness - saturation * Math.min(lightness, 1 - lightness) * Math.max(-1, Math.min(k - 3, 9 - k, 1)));
  };
  return [channel(0), channel(8), channel(4)];
}

// The keys in each group of slots. Several nodes may share a group.
function loadOfGroups() {
  const loads = Array.from({ length: slotCount / slotsPerGroup }, () => ({ keys: 0, slots: 0 }));
  for (let slot = 0; slot < slotCount; slot++) if (cluster.owners[slot]?.report?.keys) loads[Math.floor(slot / slotsPerGroup)].slots++;
  for (const node of cluster.nodes) (node.report?.keys ?? []).forEach((keys, group) => { loads[group].keys += keys; });
  for (const load of loads) load.perSlot = load.slots === 0 ? 0 : load.keys / load.slots;
  return loads;
}

// One pixel for each slot, which the browser enlarges.
export function showMap() {
  byId('slots').hidden = !showsSlots();
  const context = byId('map').getContext('2d');
  const image = context.createImageData(mapWidth, slotCount / mapWidth);
  const moving = new Set(cluster.moves.flatMap(move => [...slotsIn(move.slots)]));
  const loads = loadOfGroups(), most = Math.max(...loads.map(load => load.perSlot), 0) || 1;
  for (let slot = 0; slot < slotCount; slot++) {
    const owner = cluster.owners[slot], load = loads[Math.floor(slot / slotsPerGroup)].perSlot / most;
    const isMoving = moving.has(slot) && (slot + Math.floor(slot / mapWidth)) % 2 === 0;
    const [light, dark] = isDark.matches ? [0.72, 0.34] : [0.78, 0.4];
    const lightness = isDark.matches ? dark + (light - dark) * load : light + (dark - light) * load;
    const color = isMoving ? [255, 255, 255]
      : owner && !isMissing(owner) ? rgb(hue(owner.shard), 0.5, lightness) : [180, 35, 24];
    image.data.set([...color, 255], slot * 4);
  }
  context.putImageData(image, 0, 0);
  if (!byId('cursor').hidden) point(cursor);
}

function point(slot) {
  cursor = Math.max(0, Math.min(slotCount - 1, slot));
  const owner = cluster.owners[cursor], group = Math.floor(cursor / slotsPerGroup), first = group * slotsPerGroup;
  const load = owner?.report?.keys ? `, ${count(loadOfGroups()[group].keys)} keys in slots ${first} to ${first + slotsPerGroup - 1}` : '';
  const text = `Slot ${cursor}: ${owner ? owner.title : 'no owner'}${load}`;
  show(byId('slot'), text);
  const map = byId('map'), mark = byId('cursor');
  map.setAttribute('aria-valuenow', cursor);
  map.setAttribute('aria-valuetext', text);
  mark.hidden = false;
  mark.style.left = `${(cursor % mapWidth + 0.5) * 100 / mapWidth}%`;
  mark.style.top = `${(Math.floor(cursor / mapWidth) + 0.5) * 100 * mapWidth / slotCount}%`;
}

function pointAt(event) {
  const box = byId('map').getBoundingClientRect();
  const column = Math.floor((event.clientX - box.left) * mapWidth / box.width);
  const row = Math.floor((event.clientY - box.top) * slotCount / mapWidth / box.height);
  point(row * mapWidth + Math.max(0, Math.min(mapWidth - 1, column)));
}

byId('map').addEventListener('pointermove', pointAt);
byId('map').addEventListener('pointerdown', pointAt);  // a finger that taps does not move
byId('map').addEventListener('keydown', event => {
  const step = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -mapWidth, ArrowDown: mapWidth, Home: -slotCount, End: slotCount,
    PageUp: -slotsPerGroup, PageDown: slotsPerGroup }[event.key];
  if (step === undefined) return;
  event.preventDefault();
  point(cursor + step);
});
