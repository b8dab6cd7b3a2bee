// A search for keys in all shards. Each request is a short step on one node; the search takes steps until it has enough keys or time is up.
import { servingShards } from './cluster.js';
import { ask, reasonOf } from './requests.js';

const keysPerRun = 100, runMs = 5000, parallelRequests = 4;

export class Search {
  // `filter` has the parameters of /keys.json: db, find, type.
  constructor(filter) {
    this.filter = filter;
    this.keys = [];
    this.ids = new Set();
    this.isRunning = false;
    this.isCancelled = false;
    this.shards = servingShards().map(([node]) => ({ node, cursor: '0', scanned: 0, total: 0, isDone: false, fault: '' }));
  }

  get isDone() {
    return this.shards.every(shard => shard.isDone || shard.fault);
  }

  get scanned() {
    return this.shards.reduce((sum, shard) => sum + Math.min(shard.scanned, shard.total), 0);
  }

  get total() {
    return this.shards.reduce((sum, shard) => sum + shard.total, 0);
  }

  // Goes on where the last run has stopped. The shards take turns.
  async run(onProgress) {
    const wanted = this.keys.length + keysPerRun, endsAt = performance.now() + runMs;
    const waiting = this.shards.filter(shard => !shard.isDone && !shard.fault).sort((a, b) => a.scanned - b.scanned);
    const work = async () => {
      while (waiting.length > 0 && !this.isCancelled && this.keys.length < wanted && performance.now() < endsAt) {
        const shard = waiting.shift();
        await this.step(shard);
        if (!shard.isDone && !shard.fault) waiting.push(shard);
        onProgress();
      }
    };
    this.isRunning = true;
    await Promise.all(Array.from({ length: parallelRequests }, work));
    this.isRunning = false;
    onProgress();
  }

  async step(shard) {
    try {
      const answer = await ask('/keys.json', { ...this.filter, node: shard.node.id, cursor: shard.cursor });
      Object.assign(shard, { cursor: answer.cursor, isDone: answer.cursor === '0', total: answer.total });
      shard.scanned += answer.scanned;
      for (const key of answer.keys) {
        // A table that shrinks, or a slot that moves, brings a key twice.
        if (key.id !== undefined && this.ids.has(key.id)) continue;
        this.ids.add(key.id);
        this.keys.push({ ...key, db: this.filter.db, node: shard.node.id, number: this.keys.length });
      }
    } catch (error) {
      shard.fault = reasonOf(error);
    }
  }
}
