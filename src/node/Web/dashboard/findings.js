// The findings of the node, which has the rules of doctor, as the page shows them. The worst come first.
import { partsOf } from './advice.js';

const levels = { fault: 'bad', risk: 'warn', note: 'quiet' };

export const findingsIn = status =>
  (status.findings ?? []).map(found => ({ ...found, level: levels[found.severity], remedy: partsOf(found.remedy) }));
