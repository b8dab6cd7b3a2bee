using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Keyspace;
using Hexad.Persistence.Rdb;
using Hexad.Serving;
using Hexad.Wire.Bus;
using Hexad.Wire.Resp;

namespace Hexad.Storage;

/// <summary>Where a record comes from.</summary>
public enum RecordSource
{
    File,
    Primary,
    SlotMove,
}

/// <summary>A kind of records that are data of a shard, and that no flush deletes.</summary>
/// <param name="AuxName">The name of their aux fields in an RDB file.</param>
/// <param name="Subject">What an error calls one.</param>
/// <param name="Encode">Returns the records for a snapshot that begins now.</param>
/// <param name="TryLoad">Replaces the records by those of a snapshot. False, and nothing changes, if one is malformed.</param>
public sealed record RecordKind(string AuxName, string Subject, Func<List<byte[]>> Encode, Func<IReadOnlyList<byte[]>, bool> TryLoad)
{
    /// <summary>The command that stores a record, which is its last argument. Empty if a base of commands needs none.</summary>
    public string[] Command { get; init; } = [];

    /// <summary>Deletes the records, and propagates that if the argument is true. Null if they outlast the keys.</summary>
    public Action<bool>? Clear { get; init; }

    /// <summary>Whether snapshots for tools lack them.</summary>
    public bool IsSecret { get; init; }

    /// <summary>Takes the argument of a PING if that is such a record. Older nodes and other servers pass over these.</summary>
    public Func<ReadOnlySpan<byte>, RecordSource, bool>? TryTakePing { get; init; }

    /// <summary>The records that move with some slots.</summary>
    public Func<SlotSet, List<byte[]>>? OfSlots { get; init; }
}

/// <summary>The one list of what is stored beside the keys. Whatever saves, loads or drops all data goes through it.</summary>
public sealed class BesideKeys(NodeState node, ServingModule serving, StorageModule storage)
{
    /// <summary>In the order in which files have them.</summary>
    public List<RecordKind> Kinds { get; } = [];

    /// <summary>The node gives up its keys and all that belongs to them, and propagates nothing.</summary>
    public void DropWithKeys(FreeMode mode)
    {
        node.Databases.Flush(mode);
        Clear(isPropagated: false);
        serving.Services.DatabaseChanged(null);
    }

    public void Clear(bool isPropagated)
    {
        foreach (RecordKind kind in Kinds) kind.Clear?.Invoke(isPropagated);
        if (isPropagated) storage.Indexes.Reset();
        else storage.Indexes.Clear();
    }

    /// <summary>Takes a command of a stream or a file if it is a PING with a record. That must not run: monitors would see it.</summary>
    public bool TryTake(in Arguments call, RecordSource source)
    {
        if (call.Count != 2 || !call[0].SequenceEqual("PING"u8)) return false;
        foreach (RecordKind kind in Kinds)
            if (kind.TryTakePing?.Invoke(call[1], source) == true) return true;
        return false;
    }

    /// <summary>Adds the commands that store all records, or those that move with some slots.</summary>
    public void AddCommands(CommandEncoder commands, SlotSet? moving = null)
    {
        foreach (RecordKind kind in Kinds.Where(static kind => kind.Command.Length > 0))
        {
            foreach (byte[] record in moving is null ? kind.Encode() : kind.OfSlots?.Invoke(moving) ?? [])
            {
                commands.Begin(kind.Command.Length + 1);
                foreach (string argument in kind.Command) commands.Add(Encoding.ASCII.GetBytes(argument));
                commands.Add(record);
            }
        }
    }

    internal void Save(RdbFacts facts) => facts.Records.AddRange(Kinds.Where(kind => !(kind.IsSecret && facts.IsForTool))
        .SelectMany(static kind => kind.Encode().Select(record => (kind.AuxName, record))));

    /// <summary>Returns why the records of a snapshot cannot be loaded, or null.</summary>
    internal string? Load(RdbFacts facts)
    {
        foreach (RecordKind kind in Kinds)
            if (!kind.TryLoad(facts.RecordsOf(kind.AuxName))) return $"Bad data format: {kind.Subject}";
        return null;
    }
}
