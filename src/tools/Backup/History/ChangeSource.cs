using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Backup;

/// <summary>A node has replied with an error, or has no log of changes.</summary>
internal sealed class StreamRefusal(string message) : Exception(message)
{
    /// <summary>Whether the position is in no history any more.</summary>
    public bool IsGap => Message.StartsWith("CHANGESLOST ", StringComparison.Ordinal);

    /// <summary>Whether the password or the rights of the user are the reason.</summary>
    public bool IsOfLogin => Message.Split(' ')[0] is "NOAUTH" or "WRONGPASS" or "NOPERM";
}

/// <summary>
/// The stream of changes, read from any node that answers. Its methods throw a <see cref="ConnectionException"/> or a
/// <see cref="StreamRefusal"/>; after <see cref="Drop"/>, the next call goes to the next node.
/// </summary>
internal sealed class ChangeSource(Endpoint first, Credentials credentials, CommandText commands) : IDisposable
{
    // Above the time for which a node tries to gather a reply.
    private const int ConnectTimeoutMs = 5_000, ReplyTimeoutMs = 60_000;

    private List<Endpoint> _nodes = [first];
    private int _turn;
    private Connection? _connection;

    /// <summary>The node that is asked.</summary>
    public Endpoint Node => _connection?.Endpoint ?? _nodes[_turn % _nodes.Count];

    /// <summary>Whether it reads the arguments of the commands too, and tells the nodes that it is a backup.</summary>
    public bool IsBackup { get; init; }

    /// <summary>The present era; null while the log is off.</summary>
    public long? FindEra() =>
        InfoText.Field(Call("INFO", "changes").Text, "changes_stream")?.Split(':') is [_, var era] ? CNumber.Integer(era) : null;

    /// <summary>The present era.</summary>
    public long AskForEra() => FindEra()
        ?? throw new StreamRefusal(InfoText.Field(Call("INFO", "standby").Text, "standby_state") is "copying" or "following" or "stopped"
            ? "This cluster is a standby, and has no log of changes until it is promoted. Back up its source"
            : $"The log of changes is off. To switch it on: {commands.Tool($"changes {Node.Host}:{Node.Port} on")}");

    /// <summary>A position behind all writes that have been acknowledged.</summary>
    public ChangePosition AskForNow(long era)
    {
        List<SavedChange> none = [];
        return Read(era, "$", 0, none) ?? throw new StreamRefusal("The stream of changes has not named its end");
    }

    /// <summary>Adds the next changes to a list, and returns the position that they reach; null if there is nothing new.</summary>
    public ChangePosition? Read(long era, string after, int blockMs, List<SavedChange> changes)
    {
        string[] blocks = blockMs > 0 ? ["BLOCK", $"{blockMs}"] : [];
        Reply reply = Connect().Call(["XREAD", .. blocks, "STREAMS", $"__changes__:{era}{(IsBackup ? ":arguments" : "")}", after]);
        // While the log is off, the name is that of a key which does not exist.
        if ((reply.IsNull || reply.StartsWith("MOVED "u8)) && AskForEra() > era)
            throw new StreamRefusal("CHANGESLOST The stream of changes has a new name");
        if (reply.IsError) throw new StreamRefusal(reply.Text);
        if (reply.IsNull) return null;
        if (reply.Elements is not [{ Elements: [_, var entries] }]) throw Malformed();
        ChangePosition? position = null;
        foreach (Reply entry in entries.Elements)
        {
            if (entry.Elements is not [var id, var fields] || (position = ChangePosition.Parse(id.Text)) is not { } at) throw Malformed();
            if (ChangeOf(at, fields.Elements) is { } change) changes.Add(change);
        }

        return position;
    }

    /// <summary>Learns the addresses of the nodes, for the time when this one has gone.</summary>
    public void LearnNodes()
    {
        if (!NodeView.TryParse(Connect().CallAsOperator(["CLUSTER", "NODES"], out _).Text, out List<NodeView> views)) return;
        views.RemoveAll(static view => view.Host.Length == 0 || view.Port == 0);
        _nodes = [first, .. views.Select(static view => new Endpoint(view.Host, view.Port))];
    }

    /// <summary>Gives this node up.</summary>
    public void Drop()
    {
        Dispose();
        (_connection, _turn) = (null, (_turn + 1) % _nodes.Count);
    }

    /// <summary>Makes a call fail that is waiting. Any thread may call this.</summary>
    public void Abort() => _connection?.Abort();

    public void Dispose() => _connection?.Dispose();

    private static StreamRefusal Malformed() => new("The reply to XREAD is not that of the stream of changes");

    // Null for an entry without a command.
    private static SavedChange? ChangeOf(ChangePosition position, IReadOnlyList<Reply> fields)
    {
        (int database, bool namesSlot) = (0, false);
        List<byte[]> arguments = [];
        for (int i = 0; i + 1 < fields.Count; i += 2)
        {
            ReadOnlySpan<byte> name = fields[i].Bytes;
            byte[] value = fields[i + 1].Bytes;
            // The command of "function|load" is FUNCTION, and LOAD is its first argument.
            if (name.SequenceEqual("command"u8)) arguments.Add(Array.IndexOf(value, (byte)'|') is > 0 and var bar ? value[..bar] : value);
            else if (name.StartsWith("arg"u8)) arguments.Add(value);
            else if (name.SequenceEqual("db"u8)) database = int.TryParse(value, out int index) ? index : throw Malformed();
            else if (name.SequenceEqual("truncated"u8)) throw new StreamRefusal($"CHANGESLOST The change {position} is too long to read");
            else namesSlot |= name.SequenceEqual("slot"u8);
        }

        if (arguments.Count == 0) return null;
        ChangeKind kind = Ascii.Equals(arguments[0], "flushall"u8) ? ChangeKind.FlushAll
            : Ascii.Equals(arguments[0], "flushdb"u8) ? ChangeKind.FlushDatabase : ChangeKind.Write;
        int slot = kind == ChangeKind.Write || namesSlot ? position.Slot : SavedChange.AllSlots;
        return new SavedChange(position.Stamp, slot, database, kind, SavedChange.Encode(arguments));
    }

    private Reply Call(params string[] command) =>
        Connect().Call(command) is var reply && reply.IsError ? throw new StreamRefusal(reply.Text) : reply;

    private Connection Connect()
    {
        if (_connection is not null) return _connection;
        _connection = Connection.Open(
            Node, new() { ConnectTimeoutMs = ConnectTimeoutMs, ReplyTimeoutMs = ReplyTimeoutMs, Tls = credentials.Tls });
        if (credentials.Authenticate(_connection) is { } refusal) throw new StreamRefusal($"{refusal}");
        // The nodes know a backup by this name.
        if (IsBackup) Call("CLIENT", "SETNAME", $"hexad-backup:{Environment.MachineName.Replace(' ', '-')}");
        LearnNodes();
        return _connection;
    }
}
