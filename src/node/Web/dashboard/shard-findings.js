// What the tables mark in the rows of a shard.
import { isAlive } from './cluster.js';

// Why a node cannot store writes; '' if it can. Only members of durable shards name the error.
const storageFaultOf = ({ figures }) => figures.durability_storage_error
  ?? (figures.aof_last_write_status === 'err' ? 'the append-only file cannot be written'
    : figures.rdb_last_bgsave_status === 'err' ? 'the last snapshot has failed' : '');

// What is wrong with a node's disk or with the data that it has loaded; '' if nothing is.
export function damageOf(node) {
  if (storageFaultOf(node)) return `cannot store: ${storageFaultOf(node)}`;
  return node.figures.durability_data_incomplete === '1' ? 'lacks commands of its append-only file' : '';
}

// Whether a shard would lose its data with its primary. A replica without figures is believed to follow while the cluster hears it.
export const lacksReplica = ([primary, ...replicas]) => Boolean(primary.slots) && isAlive(primary)
  && !replicas.some(node => isAlive(node) && (node.figures.master_link_status ?? 'up') === 'up');
