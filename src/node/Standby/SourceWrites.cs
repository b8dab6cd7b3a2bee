using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Keyspace;
using Hexad.Migration;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Structures;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Standby;

/// <summary>
/// Runs the commands of the source, within <see cref="ShardStore.InUnit"/>. As for a replica's primary, no key has expired for them. They
/// are propagated as any write is, so replicas, files, indexes and slot moves need to know nothing of the source.
/// </summary>
internal sealed class SourceWrites(NodeState node, ServingModule serving, SlotMigrations migrations, ShardStore store) : ILongCall
{
    private const int KeysPerDelete = 128;
    private const Traits Flushes = Traits.EmptiesDatabase | Traits.EmptiesAllDatabases;

    private static readonly RequestLimits Limits = new() { MaxBulkLength = 1L << 40 };

    private readonly RequestParser _parser = new();
    private readonly CommandEncoder _own = new();
    private readonly List<SlotIndex> _flushed = [];
    private SourceStream? _changes;

    // Whether the stamp that is being applied counts as that of a single shard.
    private bool _isStampUndivided;

    string ILongCall.Name => "(the writes of the standby's source)";

    bool ILongCall.IsFunction => false;

    Session ILongCall.Caller => store.Session;

    string? ILongCall.StopReason => serving.Atomic.StopReason;

    /// <summary>Why this shard cannot take the copies and changes of single slots, or null.</summary>
    public string? WhyNoSlots => node.Options.IsSharded && !store.IsConverting ? null
        : "The source has been divided, and this single shard has yet to be converted";

    private bool HasSlotsOfSource => node.Options.IsSharded && store.State.Source is not { IsUndivided: true };

    /// <summary>A unit that can take as long as a script has taken at the source. Like that, it serves the bus and the probes.</summary>
    public void InLongUnit(Action action) => store.InUnit(() =>
    {
        serving.LongScripts.Begin(this);
        action();
        serving.LongScripts.End();
    });

    /// <summary>Why this node could not apply a change, or null. It is checked before it is stored, since nothing can be undone.</summary>
    public string? WhyUnfit(StoredChange change)
    {
        Arguments call = Parse(change.Command.Span);
        if (WhyUnfit(call, change.Database, out CommandRow row) is { } reason) return reason;
        if (change.Slot != 0 && WhyNoSlots is { } unconverted) return unconverted;
        int slot = SlotOf(change, row, call);
        return slot == change.Slot ? null : $"The source has a key in hash slot {change.Slot} that belongs to slot {slot} here";
    }

    /// <summary>Whether the key of a change has another slot here.</summary>
    public bool IsMisplaced(StoredChange change)
    {
        Arguments call = Parse(change.Command.Span);
        return WhyUnfit(call, change.Database, out CommandRow row) is null && SlotOf(change, row, call) != change.Slot;
    }

    /// <summary>Runs the changes of one stamp. Returns the first error, or null.</summary>
    public string? Apply(IReadOnlyList<StoredChange> changes)
    {
        string? fault = null;
        SlotRanges owned = store.Owned;

        // A divided source sends a flush for each slot, and those of other slots are left out only up to the stamp of their copy.
        _isStampUndivided = !HasSlotsOfSource && changes.All(change => change.Slot == 0 && change.Stamp > store.State.Reached);
        foreach (StoredChange change in changes)
        {
            if (!owned.Has(change.Slot)) continue;
            string? error = (_changes ??= new SourceStream(this)).Run(change.Command.Span, change.Slot, change.Database);
            fault ??= error;
            if (serving.LongScripts.IsDue && serving.LongScripts.Interrupted() is not null) break;
        }

        _isStampUndivided = false;
        EndFlush();
        return fault;
    }

    /// <summary>The database that a SELECT names; null for another command.</summary>
    public int? SelectedBy(in Arguments call) => call.Count != 2 || node.Commands.Find(call)?.Has(Traits.SelectsDatabase) != true ? null
        : NumberText.TryInt64(call[1], out long index) && index is >= 0 and < int.MaxValue ? (int)index : int.MaxValue;

    /// <summary>Runs a command of the source. A flush concerns only its slot.</summary>
    public ApplyOutcome Apply(in Arguments call, int database, int slot)
    {
        if (WhyUnfit(call, database, out CommandRow row) is { } reason) return ApplyOutcome.Of(reason);
        if (!node.Options.IsSharded || _isStampUndivided || !row.Has(Flushes)) return ApplyOutcome.Of(Run(row, call, database, slot));
        Flush(new SlotIndex((ushort)slot), node.Databases[database], row);
        return ApplyOutcome.Applied;
    }

    /// <summary>Runs a command that shows keys, a value or definitions, and adds its reply. Returns an error, or null.</summary>
    public string? Read(in Arguments call, int database, FieldWriter replies, int maxBytes)
    {
        if (call.Count == 0 || node.Commands.Find(call) is not { } row || !IsForImport(row.FullName) || !row.Accepts(call.Count))
            return "An import cannot read with this command";
        if (database >= node.Databases.VisibleCount) return $"The source uses database {database}, which this node lacks";
        store.Session.Db = node.Databases[database].With(ExpiredKeys.Ignore);
        OutputQueue reply = serving.Part.Call(row, call, slot: 0, key: default, isRepeated: false, maxBytes - replies.Length);
        if (replies.Length + reply.Length >= maxBytes) return $"Values of more than {maxBytes} bytes cannot be read at once";
        replies.RawPiece(reply.ToArray());
        return null;
    }

    /// <summary>Deletes the keys of slots in all databases.</summary>
    public void Empty(SlotRanges slots)
    {
        if (!node.Options.IsSharded)
        {
            EmptyAll();
            return;
        }

        foreach (SlotRange range in slots.Ranges)
            for (int slot = range.First; slot <= range.Last; slot++) AddFlushed(new SlotIndex((ushort)slot));
        EndFlush();
    }

    public void EmptyAll() => RunOwn(0, "FLUSHALL"u8.ToArray(), "ASYNC"u8.ToArray());

    /// <summary>Replaces all functions. Returns the first error, or null.</summary>
    public string? ReplaceFunctions(IEnumerable<byte[]> sources)
    {
        string? fault = RunOwn(0, "FUNCTION"u8.ToArray(), "FLUSH"u8.ToArray());
        foreach (byte[] source in sources) fault ??= RunOwn(0, "FUNCTION"u8.ToArray(), "LOAD"u8.ToArray(), source);
        return fault;
    }

    private static bool IsForImport(string command) => command is "dump" or "pexpiretime" or "function|list" or "scan" or "ft._list"
        or "type" or "strlen" or "getrange" or "llen" or "lrange" or "scard" or "smismember" or "zcard" or "zmscore" or "zrange"
        or "hlen" or "hmget" or "hpexpiretime" or "xrange" or "xinfo|stream" or "xinfo|groups" or "xpending";

    private int SlotOf(StoredChange change, CommandRow row, in Arguments call)
    {
        if (!HasSlotsOfSource || row.Has(Flushes)) return change.Slot;
        var keys = new CallKeys(row, call);
        return keys.MoveNext() ? keys.SlotBy(node.KeySlots) : 0;
    }

    /// <summary>The arguments are valid until the next command is parsed.</summary>
    public Arguments Parse(ReadOnlySpan<byte> command)
    {
        _parser.Reset();
        _parser.Parse(command, Limits);
        return _parser.Count == 0 ? default : _parser.Request(0, command);
    }

    public string? WhyUnfit(in Arguments call, int database, out CommandRow row)
    {
        // A large write in the log of an older release keeps the name that its client has used.
        row = (call.Count == 0 ? null : node.Commands.Find(call) ?? node.Names.Find(call) ?? node.Names.FindLogged(call))!;
        if (row is null || !row.Accepts(call.Count))
        {
            string name = call.Count == 0 ? "" : Encoding.Latin1.GetString(call[0][..Math.Min(call[0].Length, 64)]);
            return $"The source has a change with the command {name}, which this node does not know"
                + (store.State.Role == StandbyRole.Importing ? "" : ". Upgrade the standby");
        }

        bool isChange = ChangesModule.IsChange(row) && !row.Has(Traits.MigratesKeys) && (row.Flags & Flags.RunsScript) == 0;
        return !isChange ? $"The source has sent {row.FullName}, which is no change of data"
            : database >= node.Databases.VisibleCount ? $"The source writes to database {database}, which this node lacks"
            : null;
    }

    public string? Run(CommandRow row, in Arguments call, int database, int slot)
    {
        EndFlush();
        store.Session.Db = node.Databases[database].With(ExpiredKeys.Ignore);
        long ofClients = node.Statistics.ClientCommands;
        serving.Services.RepeatsSingleShard = store.State.Source is { IsUndivided: true };
        OutputQueue reply = serving.Part.Call(row, call, slot, key: default, isRepeated: false, roomBytes: 1024);
        serving.Services.RepeatsSingleShard = false;
        node.Statistics.CountAsNodeCommands(ofClients);
        return reply.FirstPart is [(byte)'-', .. var error]
            ? $"{row.FullName} has failed here: {Encoding.Latin1.GetString(error).TrimEnd()}"
            : null;
    }

    private string? RunOwn(int database, params IReadOnlyList<byte[]> arguments)
    {
        _own.Clear();
        _own.Begin(arguments.Count);
        foreach (byte[] argument in arguments) _own.Add(argument);
        Arguments call = Parse(_own.Bytes);
        return Run(node.Commands.Find(call)!, call, database, slot: 0);
    }

    // Whole slots go in constant time. A slot that has keys in another database loses them one by one.
    private void Flush(SlotIndex slot, Database database, CommandRow row)
    {
        if (row.Has(Traits.EmptiesAllDatabases) || database.CountInSlot(slot) == node.Databases.CountInSlot(slot))
        {
            AddFlushed(slot);
            return;
        }

        var keys = new KeyBuffer();
        database.With(ExpiredKeys.Ignore).KeysInSlot(slot, int.MaxValue, keys);
        foreach (int[] some in Enumerable.Range(0, keys.Count).Chunk(KeysPerDelete))
            RunOwn(database.Index, ["UNLINK"u8.ToArray(), .. some.Select(index => keys[index].ToArray())]);
    }

    private void AddFlushed(SlotIndex slot)
    {
        if (node.Databases.CountInSlot(slot) > 0) _flushed.Add(slot);
    }

    private void EndFlush()
    {
        if (_flushed.Count == 0) return;
        if (migrations.Export is { Follows: true } export && _flushed.Exists(slot => export.Task.Slots.Has(slot.Value)))
            export.Fail("a flush of the standby's source has deleted their keys");
        migrations.Drop(_flushed);
        _flushed.Clear();
    }
}
