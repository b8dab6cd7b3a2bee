using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;

namespace Hexad.Persistence.Rdb;

/// <summary>The aux fields of an RDB file; unknown names are ignored.</summary>
public sealed class RdbFacts
{
    /// <summary>The names of some kinds of <see cref="Records"/>.</summary>
    public const string TransactionName = "hexad-transaction", StandbyName = "hexad-standby", ChangeMarkName = "hexad-changes";

    /// <summary>The version of the server that wrote it (<c>redis-ver</c>, <c>valkey-ver</c>).</summary>
    public string ServerVersion { get; set; } = "";

    /// <summary>Whether that server is Valkey (<c>valkey-ver</c>).</summary>
    public bool IsOfValkey { get; private set; }

    /// <summary>When it was written, in seconds since 1970 (<c>ctime</c>).</summary>
    public long CreatedAtSeconds { get; set; }

    /// <summary>How much memory the writer used (<c>used-mem</c>).</summary>
    public long UsedMemoryBytes { get; set; }

    /// <summary>The database that the replication stream had selected, or -1 (<c>repl-stream-db</c>).</summary>
    public int StreamDatabase { get; set; } = -1;

    /// <summary>The replication history that the data belongs to (<c>repl-id</c>), or none.</summary>
    public ReplicationId ReplicationId { get; set; }

    /// <summary>The place in that history up to which the data goes (<c>repl-offset</c>).</summary>
    public ReplicationOffset ReplicationOffset { get; set; }

    /// <summary>Whether the file has a replication id and offset.</summary>
    public bool HasReplication => !ReplicationId.IsNone;

    /// <summary>The term and the life of the data, if a member of a durable shard wrote it (<c>hexad-member</c>); else empty.</summary>
    public string Member { get; set; } = "";

    /// <summary>The intents and decisions of open transactions across shards (<c>hexad-transaction</c>, once for each).</summary>
    public List<byte[]> Transactions => RecordsOf(TransactionName);

    /// <summary>What the writer has stored beside its keys: all other fields that begin with <c>hexad-</c>.</summary>
    public List<(string Name, byte[] Bytes)> Records { get; } = [];

    /// <summary>Whether it is written for a tool, and so lacks secret records. This is no aux field.</summary>
    public bool IsForTool { get; set; }

    /// <summary>The last mark of the log of changes (<c>hexad-changes</c>); empty while that is off.</summary>
    public string ChangeMark => RecordsOf(ChangeMarkName) is [.., var last] ? Encoding.Latin1.GetString(last) : "";

    /// <summary>The key groups of the writer. They are no aux field, so that a server which does not know them refuses the file.</summary>
    public KeyGroups KeyGroups { get; set; } = KeyGroups.None;

    /// <summary>Whether it is the base file of an append-only log (<c>aof-base</c>).</summary>
    public bool IsAofBase { get; set; }

    /// <summary>Whether its writer notes in the log which names it has given to other commands (<c>aof-notes-names</c>).</summary>
    public bool NotesNames { get; private set; }

    /// <summary>The records with a name, in their order.</summary>
    public List<byte[]> RecordsOf(string name) => [.. Records.Where(record => record.Name == name).Select(static record => record.Bytes)];

    internal void Note(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        bool isNumber = NumberText.TryInt64(value, out long number);
        IsOfValkey |= name.SequenceEqual("valkey-ver"u8);
        if (name.SequenceEqual("redis-ver"u8) || name.SequenceEqual("valkey-ver"u8)) ServerVersion = Encoding.Latin1.GetString(value);
        else if (name.SequenceEqual("repl-id"u8) && HexId.TryParse(value, out HexId id)) ReplicationId = new ReplicationId(id);
        else if (name.SequenceEqual("hexad-member"u8)) Member = Encoding.Latin1.GetString(value);
        else if (name.StartsWith("hexad-"u8)) Records.Add((Encoding.Latin1.GetString(name), value.ToArray()));
        else if (!isNumber) return;
        else if (name.SequenceEqual("ctime"u8)) CreatedAtSeconds = number;
        else if (name.SequenceEqual("used-mem"u8)) UsedMemoryBytes = number;
        else if (name.SequenceEqual("repl-stream-db"u8)) StreamDatabase = (int)Math.Clamp(number, -1, ushort.MaxValue);
        else if (name.SequenceEqual("repl-offset"u8)) ReplicationOffset = new ReplicationOffset(number);
        else if (name.SequenceEqual("aof-base"u8)) IsAofBase = number != 0;
        else if (name.SequenceEqual("aof-notes-names"u8)) NotesNames = number != 0;
    }
}
