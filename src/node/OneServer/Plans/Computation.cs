// A command whose result follows from whole values in several slots: RENAME, SUNIONSTORE, PFCOUNT.
//
//   sizes ─▶ DUMP of the sources ─▶ the command itself, on the workbench ─▶ RESTORE-RESULT for each key that it has changed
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
using Hexad.Persistence.Rdb;
using Hexad.Storage;

namespace Hexad.OneServer;

/// <summary>The plan of a command with <see cref="Traits.ComputesFromKeys"/>.</summary>
internal sealed class Computation
{
    private readonly Request _request;
    private readonly Workbench _bench;
    private readonly PersistenceModule _persistence;
    private readonly RequestKey[] _sources, _targets;

    private Computation(Request request, Workbench bench, PersistenceModule persistence)
    {
        (_request, _bench, _persistence) = (request, bench, persistence);
        _sources = [.. request.Keys.Where(static key => (key.Flags & KeyFlags.Overwrite) == 0).DistinctBy(static key => key.Identity)];
        _targets = [.. request.Keys.ExceptBy(_sources.Select(static key => key.Identity), static key => key.Identity)];
    }

    public static Plan PlanOf(Request request, Workbench bench, PersistenceModule persistence)
    {
        // COPY source destination [DB index]. A wrong index is an error on the workbench.
        for (int i = 3; request.Row.Has(Traits.MayWriteOtherDatabase) && i < request.Words.Length - 1; i++)
        {
            if (Ascii.EqualsIgnoreCase(request.Words[i], "DB"u8) && NumberText.TryInt64(request.Words[++i], out long index)
                && index >= 0 && index < bench.Databases.VisibleCount) request.Keys[1] = request.Keys[1] with { Database = (int)index };
        }

        return new Computation(request, bench, persistence).Measure();
    }

    private Plan Measure() => Plan.Look(_request, _request.Keys,
        [.. _sources.Select(static key => key.Call("MEMORY USAGE")), .. _targets.Select(static key => key.Call("TYPE"))], Fetch);

    private Plan Fetch(byte[][] seen)
    {
        long maxBytes = _bench.Options.ClusterTransactionMaxBytes;
        if (seen.Take(_sources.Length).Sum(RawReply.NumberOf) > maxBytes)
            return Plan.Answer(RawReply.Error(PortErrors.TooLarge(_request.Row, maxBytes)));
        RequestKey[] existing = [.. _sources.Where((_, i) => !RawReply.IsNull(seen[i]))];
        SlotCall[] looks = [.. existing.SelectMany(static key => new[] { key.Call("DUMP"), key.Call("PEXPIRETIME") })];
        return looks.Length == 0 ? WithValues([]) : Plan.LookAgain(looks, WithValues);

        Plan WithValues(byte[][] values)
        {
            Plan plan = Load(existing, values) is { } error ? Plan.Answer(error) : Compute(seen[_sources.Length..]);
            _bench.Clear();
            return plan;
        }
    }

    private byte[]? Load(RequestKey[] keys, byte[][] values)
    {
        if (RawReply.FirstError(values) is { } error) return error;
        for (int i = 0; i < keys.Length; i++)
        {
            if (RawReply.IsNull(values[2 * i])) continue;
            Database database = _bench.DatabaseAt(keys[i].Database);
            using IncomingValue value = ResultCommand.Read(_bench, database, RawReply.TextOf(values[2 * i]));
            if (!value.IsComplete || value.Fault is not null) return RawReply.Error(PortErrors.Unreadable(value.Fault));
            value.Store(database, keys[i].Name, ResultCommand.LifetimeOf(RawReply.NumberOf(values[2 * i + 1])));
        }

        return null;
    }

    private Plan Compute(byte[][] targetTypes)
    {
        for (int i = 0; i < _targets.Length; i++)
            if (Choices.Exists(targetTypes[i])) _bench.DatabaseAt(_targets[i].Database).SetString(_targets[i].Name, [], Lifetime.Forever);
        byte[] reply = _bench.Run(_request);
        for (int i = 0; i < _targets.Length; i++) CorrectTypeEvent(_targets[i], targetTypes[i]);
        List<SlotCall> stores = [];
        foreach (RequestKey key in _request.Keys)
            if (_request.MayWrite(key) && _bench.Changed.Remove(key.Identity, out List<KeyEvent>? events)) stores.Add(Store(key, events));
        return Plan.Run(stores, reply);
    }

    // The command has compared the new type with that of the stand-in.
    private void CorrectTypeEvent(RequestKey key, byte[] oldType)
    {
        EntryRef entry = _bench.DatabaseAt(key.Database).PeekRaw(key.Name);
        if (!entry.Found || !Choices.Exists(oldType) || !_bench.Changed.TryGetValue(key.Identity, out List<KeyEvent>? events)) return;
        var changed = new KeyEvent(EventClass.TypeChanged, "type_changed");
        if (RawReply.TextOf(oldType).SequenceEqual(DataType.Of(entry.Type).Name)) events.Remove(changed);
        else if (entry.IsString) events.Insert(events.FindIndex(static e => e.Class == EventClass.Overwritten) + 1, changed);
    }

    private SlotCall Store(RequestKey key, List<KeyEvent> events)
    {
        EntryRef entry = _bench.DatabaseAt(key.Database).PeekRaw(key.Name);
        using DumpPayload writer = _persistence.PayloadWriter();
        byte[] payload = entry.Found ? ValueCapture.Dump(_bench.Databases.Collections, entry, writer).ToArray() : [];
        return ResultCommand.CallOf(key, entry.Found && entry.TryGetExpiry(out UnixMs expiry) ? expiry.Value : 0, payload, events);
    }
}
