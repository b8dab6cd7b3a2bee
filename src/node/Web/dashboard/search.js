// A search for keys in all shards. Each request is a short step on one node; the search takes steps until it has enough keys or time is up.
import { servingShards } from './cluster.js';
import { ask, reasonOf } from './requests.js';

const keysPerRun = 100, runMs = 5000, parallelRequests = 4, retryMs = 3000;

const layoutNow = () => servingShards().map(([node]) => `${node.id} ${node.slots}`).join();

export class Search {
  // `filter` has the parameters of /keys.json: db, find, type.
  constructor(filter) {
    this.filter = filter;
    this.keys = [];
    this.byId = new Map();
    this.isRunning = false;
    this.isCancelled = false;
    this.begin();
  }

  begin() {
    this.layout = layoutNow();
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

  // Cursors go by slot, and miss slots that move behind them: then the search begins again, and keeps the keys that it has.
  // Shards that have failed are tried again.
  mend(onProgress) {
    if (this.isRunning) return;
    const failed = this.shards.filter(shard => shard.fault && performance.now() - shard.failedAt >= retryMs);
    if (this.layout !== layoutNow()) {
      this.begin();
      this.run(onProgress);
    } else if (failed.length > 0) {
      this.run(onProgress, failed);
    }
  }

  // Goes on where the last run has stopped. The shards take turns.
  async run(onProgress, shards = this.shards.filter(shard => !shard.isDone && !shard.fault)) {
    const wanted = this.keys.length + keysPerRun, endsAt = performance.now() + runMs;
    const waiting = shards.toSorted((a, b) => a.scanned - b.scanned);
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
      Object.assign(shard, { cursor: answer.cursor, isDone: answer.cursor === '0', total: answer.total, fault: '' });
      shard.scanned += answer.scanned;
      for (const key of answer.keys) {
        // A table that shrinks, or a slot that moves, brings a key twice.
        const known = key.id === undefined ? undefined : this.byId.get(key.id);
        const found = Object.assign(known ?? { ...key, db: this.filter.db, number: this.keys.length }, { node: shard.node.id });
        if (known) continue;
        this.byId.set(key.id, found);
        this.keys.push(found);
      }
    } catch (error) {
      Object.assign(shard, { fault: reasonOf(error), failedAt: performance.now() });
    }
  }
}
