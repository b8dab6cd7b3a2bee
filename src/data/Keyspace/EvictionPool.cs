using System;
using Hexad.Core;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>
/// Chooses the key to evict, as Redis does: each time a few keys of each database are sampled, the best candidates
/// seen so far are kept in a pool of sixteen, ordered by how little they would be missed, and the best that still
/// exists goes. For <c>volatile-ttl</c> the sample comes from those that expire soonest, which the index knows.
/// </summary>
internal sealed class EvictionPool(Databases all)
{
    private const int Size = 16;
    private const int KeyRoom = 64;
    private const int Rounds = 100;
    private const int BucketsIndexed = 1000;
    private const int MaxBuckets = 64;

    private readonly Candidate[] _pool = new Candidate[Size];
    private int _count;
    private int _nextDatabase;

    // Where to look for the next candidates: chosen early, so that it can be fetched meanwhile.
    private int _nextSlot;
    private ulong _nextPlace;

    private struct Candidate
    {
        public ulong Score;
        public int Database;
        public byte[]? Key;
        public int KeyLength;
    }

    public bool HasSpared { get; private set; }

    public bool EvictOne()
    {
        HasSpared = false;
        switch (all.Eviction.Policy)
        {
            case EvictionPolicy.NoEviction: return false;
            case EvictionPolicy.AllKeysRandom: return EvictRandom(isVolatile: false);
            case EvictionPolicy.VolatileRandom: return EvictRandom(isVolatile: true);
            default: return EvictBest();
        }
    }

    private bool IsVolatile =>
        all.Eviction.Policy is EvictionPolicy.VolatileLru or EvictionPolicy.VolatileLfu or EvictionPolicy.VolatileTtl
            or EvictionPolicy.VolatileLrm;

    private static bool HasCandidates(Database database, bool isVolatile)
    {
        if (!isVolatile) return database.KeyCount > 0;
        if (database.VolatileCount == 0) return false;
        // The keys of slots that have just come from another node may not be indexed yet.
        var budget = new SliceBudget(BucketsIndexed);
        database.Set.IndexTaken(ref budget);
        return database.Set.Expiries.Count > 0;
    }

    private bool Spares(EntryRef entry)
    {
        bool isFrozen = all.Frozen?.Since(entry.Slot, entry.Key) is not null;
        HasSpared |= isFrozen;
        return isFrozen;
    }

    private bool EvictRandom(bool isVolatile)
    {
        for (int i = 0; i < all.VisibleCount; i++)
        {
            Database database = all[_nextDatabase];
            _nextDatabase = (_nextDatabase + 1) % all.VisibleCount;
            if (!HasCandidates(database, isVolatile)) continue;
            for (int round = 0; round < Rounds; round++)
            {
                EntryRef chosen = isVolatile ? database.HandleOf(database.Set.Expiries.Sample(all.SeededRandom)) : database.RandomRaw();
                if (!chosen.Found || Spares(chosen)) continue;
                database.Evict(chosen);
                return true;
            }
        }

        return false;
    }

    private bool EvictBest()
    {
        for (int round = 0; round < Rounds; round++)
        {
            if (!Fill() && _count == 0) return false;
            while (_count > 0)
            {
                ref Candidate best = ref _pool[--_count];
                Database database = all[best.Database];
                EntryRef found = database.PeekRaw(best.Key.AsSpan(0, best.KeyLength));
                if (!found.Found || (IsVolatile && !found.HasExpiry) || Spares(found)) continue;
                database.Evict(found);
                return true;
            }
        }

        return false;
    }

    /// <summary>Samples each database; false when there was nothing to sample.</summary>
    private bool Fill()
    {
        bool any = false;
        bool isVolatile = IsVolatile, soonest = all.Eviction.Policy == EvictionPolicy.VolatileTtl;
        for (int i = 0; i < all.VisibleCount; i++)
        {
            Database database = all[i];
            if (!HasCandidates(database, isVolatile)) continue;
            any = true;
            if (!isVolatile)
            {
                OfferNeighbours(i, database);
                continue;
            }

            for (int sample = 0; sample < all.Eviction.Samples; sample++)
                Offer(i, soonest ? database.Set.Expiries.SampleSoonest(all.SeededRandom) : database.Set.Expiries.Sample(all.SeededRandom));
        }

        return any;
    }

    // All keys of one or two buckets: they have nothing in common but their hash, and cost one memory access together instead of one each.
    private void OfferNeighbours(int index, Database database)
    {
        var offers = new Offers(this, index);
        for (int bucket = 0; offers.Count < all.Eviction.Samples && bucket < MaxBuckets; bucket++)
        {
            NativeTable table = database.Set.Table(_nextSlot);
            ulong place = _nextPlace;
            all.Tables.FetchScan(table, place, steps: 1);
            _nextSlot = database.RandomSlot();
            _nextPlace = all.SeededRandom.Next();
            all.Tables.PrefetchBucket(database.Set.Table(_nextSlot), _nextPlace);
            all.Tables.VisitBucket(table, place, ref offers);
        }
    }

    private ulong ScoreOf(Entry entry)
    {
        if (all.Eviction.Policy == EvictionPolicy.VolatileTtl) return ulong.MaxValue - (ulong)entry.ExpiryMs;
        return all.Eviction.IsLfu ? 255 - all.Clock.Decayed(entry) : all.Clock.IdleSeconds(entry);
    }

    /// <summary>
    /// Puts an entry among the candidates, the worst of which falls out, unless it is worse than all of a full pool or there already.
    /// </summary>
    private void Offer(int database, Entry entry)
    {
        ulong score = ScoreOf(entry);
        if (_count == Size && score <= _pool[0].Score) return;
        ReadOnlySpan<byte> key = entry.Key;
        for (int i = 0; i < _count; i++)
        {
            if (_pool[i].Database == database && ShortBytes.Equal(_pool[i].Key.AsSpan(0, _pool[i].KeyLength), key)) return;
        }

        int at = 0;
        while (at < _count && _pool[at].Score < score) at++;
        Candidate made;
        if (_count == Size)
        {
            made = _pool[0];
            Array.Copy(_pool, 1, _pool, 0, --at);
        }
        else
        {
            made = _pool[_count];
            Array.Copy(_pool, at, _pool, at + 1, _count - at);
            _count++;
        }

        if (made.Key is null || made.Key.Length < key.Length) made.Key = new byte[Math.Max(KeyRoom, key.Length)];
        key.CopyTo(made.Key);
        made.KeyLength = key.Length;
        made.Database = database;
        made.Score = score;
        _pool[at] = made;
    }

    private struct Offers(EvictionPool pool, int database) : IBlockVisitor
    {
        public int Count { get; private set; }

        public void Visit(nint address)
        {
            pool.Offer(database, new Entry(NativeTable.BlockAt(address)));
            Count++;
        }
    }
}
