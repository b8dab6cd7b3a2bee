// The findings of the node, which has the rules of doctor, as the page shows them. The worst come first.
import { partsOf } from './advice.js';

const levels = { fault: 'bad', risk: 'warn', note: 'quiet' };

const rankOf = found => Object.keys(levels).indexOf(found.severity);

// `figures` has those of each node, in the order of the slots.
export const findingsIn = (status, figures) => [...status.findings ?? [], ...ofOperations(figures)]
  .sort((a, b) => rankOf(a) - rankOf(b))
  .map(found => ({ ...found, level: levels[found.severity], remedy: partsOf(found.remedy) }));

// Doctor has no rules for long operations. The primary of slot 0 has their latest state.
function* ofOperations(figures) {
  const remedy = ['Run ', 'hexad status', ' for the next step.'];
  if (figures.some(node => Number(node.facts_clients_paused) > 0)) {
    const problem = 'Applications are paused by an operation.';
    yield { code: 'clients-paused', severity: 'fault', subject: '', problem, reason: 'Their reads and writes wait.', remedy };
  }
  const listed = figures.find(node => node.facts_operations !== undefined)?.facts_operations ?? '';
  for (const subject of listed.split('; ').filter(it => it && !/\((running|cancelling)\)$/.test(it))) {
    const problem = `The ${subject} is unfinished.`;
    yield { code: 'operation-failed', severity: 'risk', subject, problem, reason: 'It does not go on by itself.', remedy };
  }
}
