// Writes one database of a part. While most keys are missing, a page is sent without a question, and three things overlap:
//
//   the source   makes page n + 2
//   this class   encodes page n + 1
//   the shards   store and commit page n, and refuse the keys that they have, which are then compared
//
// When many keys exist, or a shard is close to evicting, each page is compared first, and only what differs is sent.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Reconciling;

internal sealed class Writer(Reconciliation work, ISourceDatabase source, Counts counts)
{
    // A node has the requests too, for a moment.
    private const long PageMemoryBytes = 2 * ISourceDatabase.MaxPageMemoryBytes;

    // Close to an eviction, the room is read again after this much.
    private const int GuardedBatchBytes = 512 << 10;

    // A page is compared first if more than one in this number of keys existed in the page before.
    private const int ExistingShare = 4;

    private readonly Comparer _comparer = new(work, source, Pass.Write);
    private (IWriteBatch Batch, List<Entry> Keys)? _sent;
    private bool _comparesFirst;

    // Null until the shards have been asked.
    private bool? _mayEvict;

    public void Run()
    {
        try
        {
            IReadOnlySet<SourceKey> withheld = source.Withheld;
            foreach (List<Entry> page in source.Pages(work.Budget.PageBytes)) Take(page, withheld);
            Settle();
        }
        finally
        {
            // The owner of the connections uses them again.
            if (_sent is var (batch, keys)) Count(keys, batch.Receive().Outcomes);
        }
    }

    private void Take(List<Entry> page, IReadOnlySet<SourceKey> withheld)
    {
        (List<Entry> loaded, List<Entry> large, List<Entry> expired, List<Entry> diverted) = (new(page.Count), [], [], []);
        long nowMs = work.Target.UnixMs;
        foreach (Entry key in page)
        {
            if (!work.Scope.HasKey(key.Name.Span) || work.Planned?.Writes.Contains(source.Number, key.Name.Span) == false) continue;
            bool isWithheld = withheld.Count > 0 && withheld.Contains(key.In(source.Number));
            (key.HasExpiredAt(nowMs) ? expired : isWithheld ? diverted : key.Payload.IsEmpty ? large : loaded).Add(key);
        }

        IWriteBatch? batch = loaded.Count == 0 || _comparesFirst ? null : work.Target.Encode(source.Number, loaded, replaces: false);
        Settle();
        LeaveOut(expired);
        KeepCopies(diverted);
        Resolve(large);
        if (batch is null || _comparesFirst || !HasRoomForPage())
        {
            Resolve(loaded);
            return;
        }

        work.BeforeWrite?.Invoke();
        _sent = (batch, loaded);
        batch.Send();
    }

    private bool HasRoomForPage()
    {
        _mayEvict ??= Room.IsLimited(work);
        return _mayEvict == false || Room.HasEachShard(work, PageMemoryBytes);
    }

    private void Settle()
    {
        if (_sent is not var (batch, keys)) return;
        _sent = null;
        List<Entry> existing = Receive(batch, keys, isCounted: true);
        Resolve(existing);
        _comparesFirst = existing.Count * ExistingShare > keys.Count;
    }

    // The older value of a key that has expired since the survey may have no deadline.
    private void LeaveOut(List<Entry> expired)
    {
        counts.Expired += expired.Count;
        if (expired.Count == 0 || work.Policy.ExpiredInSource != Act.Delete) return;
        work.BeforeDelete?.Invoke();
        work.Target.Delete(expired.ConvertAll(key => key.In(source.Number)));
    }

    private void Resolve(List<Entry> keys)
    {
        // A client that is not paused can create a key between its comparison and its write.
        while (keys.Count > 0) keys = [.. _comparer.Compare(keys).SelectMany(Apply)];
    }

    // Returns the keys that have appeared since.
    private List<Entry> Apply(List<Comparison> results)
    {
        Act act = work.Policy.Different;
        List<Entry> missing = Having(Verdict.Missing), different = Having(Verdict.Different);
        _comparesFirst = (results.Count - missing.Count) * ExistingShare > results.Count;
        counts.Kept += results.Count - missing.Count - different.Count;
        if (act == Act.Write) return Write([.. missing, .. different], replaces: true);
        if (act == Act.Refuse && different is [var first, ..])
            throw new FailureException(new(FailureKind.KeyExists, $"The cluster has the key {first.In(source.Number)} already."));

        if (act == Act.KeepBoth) KeepCopies(different);
        counts.Kept += different.Count;
        foreach (Entry key in different) counts.Different.Add(source.Number, key);
        return Write(missing, replaces: false);

        List<Entry> Having(Verdict verdict) => [.. results.Where(it => it.Verdict == verdict).Select(static it => it.Key)];
    }

    // A copy that exists is that of an earlier attempt, since its name has a digest of its value.
    private void KeepCopies(List<Entry> keys)
    {
        if (keys.Count == 0) return;
        List<(Entry Key, byte[]? Name)> copies = [.. keys.Zip(source.NameCopies(keys)).Where(static it => it.Second is not null)];
        Write(copies.ConvertAll(static it => it.Key), replaces: false, copies.ConvertAll(static it => it.Name!));
    }

    /// <summary>Writes keys, under their own names or others, and returns those that exist.</summary>
    private List<Entry> Write(List<Entry> keys, bool replaces, List<byte[]>? names = null)
    {
        if (keys.Count == 0) return [];
        bool isGuarded = !HasRoomForPage();
        List<Entry> existing = [];
        IEnumerable<(int, long)> sizes = keys.Select(static (key, index) => (index, key.MemoryBytes));
        foreach (List<int> some in Runs.Of(isGuarded ? GuardedBatchBytes : work.Budget.PageBytes, sizes))
        {
            long[] bytesOfShards = new long[work.Target.ShardCount];
            foreach (int i in some) bytesOfShards[work.Target.ShardOf(keys[i].Name.Span)] += 2 * keys[i].MemoryBytes;
            if (Room.LackFor(work, bytesOfShards) is { } lack) throw new FailureException(lack);
            List<Entry> own = some.ConvertAll(i => keys[i]);
            if (own.Exists(static key => key.Payload.IsEmpty)) own = source.Load(own);
            List<Entry> named = names is null ? own : [.. own.Zip(some, (key, i) => key with { Name = names[i] })];
            work.BeforeWrite?.Invoke();
            existing.AddRange(own is [{ Payload.IsEmpty: true } huge] ? Migrate(huge, named[0].Name, replaces, isCounted: names is null)
                : Send(named, replaces, isCounted: names is null));
        }

        return existing;
    }

    private List<Entry> Send(List<Entry> keys, bool replaces, bool isCounted)
    {
        IWriteBatch batch = work.Target.Encode(source.Number, keys, replaces);
        batch.Send();
        return Receive(batch, keys, isCounted);
    }

    private List<Entry> Migrate(Entry key, ReadOnlyMemory<byte> name, bool replaces, bool isCounted)
    {
        if (!source.Migrate(key, name, replaces)) return [key];
        if (isCounted) Count([key], [WriteOutcome.Written]);
        return [];
    }

    private List<Entry> Receive(IWriteBatch batch, List<Entry> keys, bool isCounted)
    {
        (WriteOutcome[] outcomes, Failure? failure) = batch.Receive();
        if (isCounted) Count(keys, outcomes);
        return failure is null ? [.. keys.Where((_, i) => outcomes[i] == WriteOutcome.Exists)] : throw new FailureException(failure);
    }

    private void Count(List<Entry> keys, WriteOutcome[] outcomes)
    {
        for (int i = 0; i < keys.Count; i++)
        {
            if (outcomes[i] != WriteOutcome.Written) continue;
            counts.Written++;
            work.AfterWrite?.Invoke(keys[i].Name.Span);
        }
    }
}
