// A command whose result follows from whole values in several slots: RENAME, SUNIONSTORE, PFCOUNT.
//
//   sizes ─▶ DUMP of the sources ─▶ the command itself, in the scratch keyspace ─▶ RESTORE-RESULT for each key that it has changed
//
// Of a key that is only overwritten, it matters just whether it exists. An empty string stands in for it.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Storage;

namespace Hexad.OneServer;

/// <summary>The plan of a command with <see cref="AcrossSlots.Compute"/>.</summary>
internal sealed class Computation
{
    private readonly ClientCall _request;
    private readonly ScriptsOnCopies _copies;
    private readonly ScratchKeyspace _scratch;
    private readonly PersistenceModule _persistence;
    private readonly CallKey[] _sources, _targets;

    private Computation(ClientCall request, ScriptsOnCopies copies, PersistenceModule persistence)
    {
        (_request, _copies, _scratch, _persistence) = (request, copies, copies.Scratch, persistence);
        _sources = [.. request.Keys.Where(static key => (key.Flags & KeyFlags.Overwrite) == 0).DistinctBy(static key => key.Identity)];
        _targets = [.. request.Keys.ExceptBy(_sources.Select(static key => key.Identity), static key => key.Identity)];
    }

    public static Plan PlanOf(ClientCall request, ScriptsOnCopies copies, PersistenceModule persistence)
    {
        // COPY source destination [DB index]. A wrong index is an error in the scratch keyspace.
        for (int i = 3; request.Row.Has(Traits.MayWriteOtherDatabase) && i < request.Words.Length - 1; i++)
        {
            if (Ascii.EqualsIgnoreCase(request.Words[i], "DB"u8) && NumberText.TryInt64(request.Words[++i], out long index)
                && index >= 0 && index < copies.Scratch.Databases.VisibleCount)
                request.Keys[1] = request.Keys[1] with { Database = (int)index };
        }

        return new Computation(request, copies, persistence).Measure();
    }

    private static IEnumerable<TransactionCall> Each(IEnumerable<CallKey> keys, string command) => keys.Select(key => key.Call(command));

    private Plan Measure() =>
        _request.Read(_request.Keys, [.. Each(_sources, "MEMORY USAGE"), .. Each([.. _sources, .. _targets], "TYPE")], seen =>
        {
            (byte[][] sizes, byte[][] targetTypes) = (seen[.._sources.Length], seen[(2 * _sources.Length)..]);
            CallKey[] series = [.. _sources.Where((_, i) => RawReply.TextOf(seen[_sources.Length + i]).SequenceEqual("TSDB-TYPE"u8))];
            return series.Length == 0
                ? Fetch(_sources, sizes, targetTypes)
                : Plan.ReadMore([.. Each(series, "TS.INFO")], infos => FollowRules(series, infos, sizes, targetTypes));
        });

    // The rules of a time series link keys of one slot. None of them can leave alone, and LATEST reads from the source of a rule.
    private Plan FollowRules(CallKey[] series, byte[][] infos, byte[][] sizes, byte[][] targetTypes)
    {
        List<CallKey> linked = [];
        bool readsLatest = !_request.Row.NamesAllKeys
            && Array.Exists(_request.Words, static word => Ascii.EqualsIgnoreCase(word, "LATEST"u8));
        for (int i = 0; i < series.Length; i++)
        {
            byte[] source = RawReply.FieldOf(infos[i], "sourceKey"u8);
            bool isLinked = !RawReply.IsNull(source) || RawReply.NumberOf(RawReply.FieldOf(infos[i], "rules"u8)) > 0;
            if (isLinked && (series[i].Flags & KeyFlags.Delete) != 0) return Plan.Refusal(PortErrors.LinkedKeys);
            if (readsLatest && !RawReply.IsNull(source)) linked.Add(series[i] with { Name = RawReply.TextOf(source).ToArray() });
        }

        linked = [.. linked.ExceptBy(_request.Keys.Select(static key => key.Identity), static key => key.Identity)];
        return linked.Count == 0 ? WithSizes([]) : Plan.ReadMore([.. Each(linked, "MEMORY USAGE")], WithSizes);

        Plan WithSizes(byte[][] more) => Fetch([.. _sources, .. linked], [.. sizes, .. more], targetTypes);
    }

    private Plan Fetch(CallKey[] sources, byte[][] sizes, byte[][] targetTypes)
    {
        long bytes = sizes.Sum(RawReply.NumberOf), maxBytes = _scratch.Options.ClusterTransactionMaxBytes;
        // The machine's limit applies to each shard's replies, so their sum may exceed it without a refusal.
        long limit = _copies.Strains.MaxBytes;
        _copies.Strains.NoteSize(_request.Row, _request.Whole.Arguments, bytes > maxBytes ? bytes : long.Min(bytes, limit), limit);
        if (bytes > maxBytes) return Plan.Refusal(PortErrors.TooLarge(_request.Row, maxBytes) + _copies.AdviceFor(_request));
        _copies.Strains.NoteCopying(_request, bytes);
        CallKey[] existing = [.. sources.Where((_, i) => !RawReply.IsNull(sizes[i]))];
        TransactionCall[] reads = [.. existing.SelectMany(static key => new[] { key.Call("DUMP"), key.Call("PEXPIRETIME") })];
        return reads.Length == 0 ? WithValues([]) : Plan.ReadMore(reads, WithValues, replyBytes: bytes);

        Plan WithValues(byte[][] values)
        {
            Plan plan = Load(existing, values) is { } error ? Plan.Refusal(error) : Compute(targetTypes);
            _scratch.Clear();
            return plan;
        }
    }

    private string? Load(CallKey[] keys, byte[][] values)
    {
        if (RawReply.FirstError(values) is { } error) return LosslessUtf8.GetString(RawReply.TextOf(error));
        for (int i = 0; i < keys.Length; i++)
        {
            if (RawReply.IsNull(values[2 * i])) continue;
            Database database = _scratch.DatabaseAt(keys[i].Database);
            using IncomingValue value = ResultCommand.Read(_scratch, database, RawReply.TextOf(values[2 * i]));
            if (!value.IsComplete || value.Fault is not null) return PortErrors.Unreadable(value.Fault);
            value.Store(database, keys[i].Name, ResultCommand.LifetimeOf(RawReply.NumberOf(values[2 * i + 1])));
        }

        return null;
    }

    private Plan Compute(byte[][] targetTypes)
    {
        for (int i = 0; i < _targets.Length; i++)
            if (ConditionalPlans.Exists(targetTypes[i]))
                _scratch.DatabaseAt(_targets[i].Database).SetString(_targets[i].Name, [], Lifetime.Forever);
        if (_scratch.Run(_request) is not { } reply) return Plan.Refusal(PortErrors.TooLarge(_request.Row, Array.MaxLength));
        for (int i = 0; i < _targets.Length; i++) CorrectTypeEvent(_targets[i], targetTypes[i]);
        List<TransactionCall> stores = [];
        foreach (CallKey key in _request.Keys)
            if (_request.MayWrite(key) && _scratch.Changed.Remove(key.Identity, out KeyChanges? changes)) stores.Add(Store(key, changes));
        return Plan.Of(stores, reply);
    }

    // The command has compared the new type with that of the stand-in.
    private void CorrectTypeEvent(CallKey key, byte[] oldType)
    {
        EntryRef entry = _scratch.DatabaseAt(key.Database).PeekRaw(key.Name);
        if (!entry.Found || !ConditionalPlans.Exists(oldType) || !_scratch.Changed.TryGetValue(key.Identity, out KeyChanges? changes))
            return;
        List<KeyEvent> events = changes.Events;
        var changed = new KeyEvent(EventClass.TypeChanged, "type_changed");
        if (RawReply.TextOf(oldType).SequenceEqual(DataType.Of(entry.Type).Name)) events.Remove(changed);
        else if (entry.IsString) events.Insert(events.FindIndex(static e => e.Class == EventClass.Overwritten) + 1, changed);
    }

    private TransactionCall Store(CallKey key, KeyChanges changes)
    {
        (long expiry, byte[] payload) = _scratch.Dump(key, _persistence);
        return ResultCommand.CallOf(key, expiry, payload, changes.Events);
    }
}
