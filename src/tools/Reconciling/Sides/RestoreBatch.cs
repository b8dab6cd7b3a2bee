using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Reconciling;

/// <summary>The writes of some keys, for all shards at once. After <paramref name="release"/>, others use its memory.</summary>
internal sealed class RestoreBatch(IReadOnlyList<Shard> shards, Action<RestoreBatch> release) : IWriteBatch
{
    private const int MaxBundledKeys = 128;

    private readonly Share[] _shares = [.. shards.Select(static shard => new Share(shard))];
    private List<Entry> _keys = [];
    private int _database;
    private bool _replaces;
    private Failure? _failure;

    /// <summary><paramref name="owners"/> has the shard of each slot.</summary>
    public void Fill(int database, List<Entry> keys, bool replaces, KeyGroups groups, int[] owners)
    {
        (_database, _keys, _replaces, _failure) = (database, keys, replaces, null);
        foreach (Share share in _shares) share.Clear();
        using var scratch = new GrowableBuffer();
        List<int> slots = keys.ConvertAll(key => (int)groups.SlotOf(key.Name.Span).Value);
        for (int first = 0, end = 0; first < keys.Count;)
        {
            Share share = _shares[owners[slots[first]]];
            int limit = Math.Min(keys.Count, first + (share.Shard.TakesBundles ? MaxBundledKeys : 1));
            end = Math.Clamp(end, first + 1, limit);
            while (end < limit && slots[end] == slots[first]) end++;
            if (keys[first].Payload.Length > ValueParts.WholeBytes) share.Large.Add(first++);
            else first += share.Commands.Add(CollectionsMarshal.AsSpan(keys)[first..end], first, replaces, scratch);
        }
    }

    public void Send()
    {
        foreach (Share share in _shares.Where(static it => !it.IsEmpty).TakeWhile(_ => _failure is null))
        {
            share.IsSent = Try(() =>
            {
                share.Shard.Select(0, _database);
                share.Shard.Send(share.Commands.Bytes);
            });
        }
    }

    // It reads the replies of all shards, also after a failure of one, since their connections are used afterwards.
    public (WriteOutcome[] Outcomes, Failure? Failure) Receive()
    {
        var outcomes = new WriteOutcome[_keys.Count];
        foreach (Share share in _shares.Where(static it => it.IsSent)) Try(() => Receive(share, outcomes));
        release(this);
        return (outcomes, _failure);
    }

    private void Receive(Share share, WriteOutcome[] outcomes)
    {
        (Shard shard, int next) = (share.Shard, 0);
        List<int> refused = [];
        shard.Receive(share.Commands.Keys.Count, reply =>
        {
            (int first, int count) = share.Commands.Keys[next++];
            bool isRefusedBundle = count > 1 && (reply.IsError ? !CallError.IsTransient(reply) : !_replaces && reply.Integer == 0);
            if (isRefusedBundle) refused.AddRange(Enumerable.Range(first, count));
            else outcomes.AsSpan(first, count).Fill(OutcomeOf(reply));
            if (isRefusedBundle && reply.IsError) shard.TakesBundles = false;
        });
        // That shows which of them exist, or fit.
        foreach ((int i, Reply reply) in refused.Zip(shard.Call(refused.Select(i => _keys[i].ToRestore(_replaces)))))
            outcomes[i] = OutcomeOf(reply);
        foreach (int i in share.Large.TakeWhile(_ => _failure is null))
            outcomes[i] = OutcomeOf(ValueParts.Restore(_keys[i].ToRestore(_replaces), shard.Call)!);
        shard.Select(_database, 0);

        WriteOutcome OutcomeOf(Reply reply)
        {
            if (!reply.IsError) return WriteOutcome.Written;
            if (reply.StartsWith("BUSYKEY"u8)) return WriteOutcome.Exists;
            _failure ??= shard.FailureOf(reply);
            return WriteOutcome.Failed;
        }
    }

    private bool Try(Action step)
    {
        try
        {
            step();
            return true;
        }
        catch (FailureException e)
        {
            _failure ??= e.Failure;
            return false;
        }
    }

    /// <summary>The keys of one shard, by their indexes. The large ones travel in parts, after the others.</summary>
    private sealed class Share(Shard shard)
    {
        public Shard Shard => shard;

        public WriteCommands Commands { get; } = new();

        public List<int> Large { get; } = [];

        public bool IsSent { get; set; }

        public bool IsEmpty => Commands.Keys.Count + Large.Count == 0;

        public void Clear()
        {
            Commands.Clear();
            Large.Clear();
            IsSent = false;
        }
    }
}
