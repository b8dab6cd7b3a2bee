// The parts of a finding. Its level is 'bad' if clients or data are affected now, and 'warn' if they may be later.
import { cluster } from './cluster.js';

// A finding that the cluster tool makes too, in the same words. DashboardAdviceTests compares the two.
export const finding = (level, problem, reason, ...remedy) => ({ level, problem, reason, remedy });

// A finding that only the page makes.
export const ownFinding = (...parts) => ({ ...finding(...parts), isOwn: true });

// A part of a remedy that is to be typed.
export const typed = command => ({ command });

// A server that is in no cluster knows only its port.
export const addressOf = node => node.title.replace(/^port /, 'localhost:');

export const addressesOf = nodes => nodes.map(addressOf).join(', ');

const ownNode = () => cluster.nodes.find(node => node.isMyself);

export const ownAddress = () => ownNode() ? addressOf(ownNode()) : 'HOST:PORT';

export const tool = (name, ...rest) => typed(['hexad cli --cluster', name, ownAddress(), ...rest].join(' '));

export const atNode = (address, command) => typed(`hexad cli -h ${address.replace(/:(\w+)$/, ' -p $1')} ${command}`);

export const addReplica = (...rest) => typed(['hexad cli --cluster add-node NEW-NODE', ownAddress(), '--cluster-slave', ...rest].join(' '));

export const word = text => /^[\w./:@%+=,-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
