using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Transfer;

/// <summary>Reads the keys of a source, each from the primary that has its slot.</summary>
internal sealed class PrimaryReader(SourceView view) : IDisposable
{
    private const int ScanKeys = 1000, HoldMs = 500;

    private readonly List<Connection> _connections = [];
    private readonly int[] _selected = new int[view.Shards.Count], _shardOfSlot = new int[SlotIndex.Count];

    /// <summary>Redis 6.2 has no PEXPIRETIME, and propagates relative times. Only whether a key expires can be compared there.</summary>
    public bool HasDeadlines { get; private set; }

    /// <summary>Whether the fields of a hash can expire.</summary>
    public bool HasFieldDeadlines { get; private set; }

    /// <summary>The keys that the scan has found on a primary without their slot. No client can read them.</summary>
    public long StrayKeys { get; private set; }

    public void Connect(SourceServer source)
    {
        foreach (SourceShard shard in view.Shards)
        {
            foreach ((int first, int last, _) in shard.Slots.Ranges) _shardOfSlot.AsSpan(first..(last + 1)).Fill(_connections.Count);
            _connections.Add(source.Connect(shard.Primary!.Address));
        }

        (HasDeadlines, HasFieldDeadlines) = (Knows("PEXPIRETIME"), Knows("HPEXPIRETIME"));

        // A login may lack COMMAND. A server checks the name of a command before its arguments and permissions.
        bool Knows(string command) => _connections.TrueForAll(it => !it.Call(command).StartsWith("ERR unknown command"u8));
    }

    public void SetTimeout(int timeoutMs) => _connections.ForEach(connection => connection.ReplyTimeoutMs = timeoutMs);

    /// <summary>The same primaries with their present offsets.</summary>
    public SourceView Describe() => view with
    {
        Shards = [.. view.Shards.Zip(_connections, static (shard, it) => shard with { Primary = SourceServer.Describe(it) })],
    };

    public IEnumerable<SourceKey> Scan()
    {
        foreach ((int shard, Connection connection) in _connections.Index())
        {
            foreach (int database in InfoText.Databases(Checked(connection.Call("INFO", "keyspace")).Text))
            {
                for (string? cursor = null; cursor != "0";)
                {
                    if (Select(shard, database)) Checked(connection.Read());
                    IReadOnlyList<Reply> page = Checked(connection.Call("SCAN", cursor ?? "0", "COUNT", $"{ScanKeys}")).Elements;
                    cursor = page[0].Text;
                    foreach (SourceKey key in page[1].Elements.Select(name => new SourceKey(database, name.Bytes)))
                    {
                        if (ShardOf(key) == shard) yield return key;
                        else StrayKeys++;
                    }
                }
            }
        }
    }

    public IEnumerable<SourceKey> Missing(SourceKey[] keys) =>
        keys.Zip(Ask(keys, Checked, "EXISTS")).Where(static it => it.Second[0].Integer == 0).Select(static it => it.First);

    /// <summary>The memory of each key, by a sample of its elements. Null if the source does not tell.</summary>
    public long?[] SizesOf(SourceKey[] keys) =>
        Array.ConvertAll(Ask(keys, static reply => reply, "MEMORY USAGE"), static it => it[0].IsError ? (long?)null : it[0].Integer);

    /// <summary>Null if the source does not tell.</summary>
    public string? TypeOf(SourceKey key) => Ask([key], static reply => reply, "TYPE")[0][0] is { IsError: false } type ? type.Text : null;

    /// <inheritdoc cref="AskSide"/>
    public Reply[] Ask(SourceKey key, SourceCommand[] questions)
    {
        int shard = ShardOf(key);
        if (Select(shard, key.Database)) Checked(_connections[shard].Read());
        foreach (SourceCommand question in questions) _connections[shard].Write(question.Arguments);
        // All replies are read before any throws, since the comparison can go on after a refusal.
        Reply[] replies = Array.ConvertAll(questions, _ => _connections[shard].Read());
        return Array.ConvertAll(replies, static reply => IsAboutKey(reply) ? reply : Checked(reply));
    }

    public DumpedValue[] Read(SourceKey[] keys) => Array.ConvertAll(Ask(keys, Checked, "DUMP", HasDeadlines ? "PEXPIRETIME" : "PTTL"),
        it => new DumpedValue(it[0], HasDeadlines || it[1].Integer < 0 ? it[1] : Reply.Number(Ambient.UnixMs + it[1].Integer)));

    /// <summary>The elements of FUNCTION LIST, from all primaries.</summary>
    public IEnumerable<Reply> Libraries(SourceView now) => _connections.Zip(now.Primaries)
        .Where(static it => InfoText.Number(it.Second.Text, "number_of_libraries") > 0)
        .SelectMany(static it => Checked(it.First.Call("FUNCTION", "LIST", "WITHCODE")).Elements);

    /// <summary>Delays expirations and messages, so that the follower rests. If a primary refuses, a repair takes longer.</summary>
    public void HoldStreams() => _connections.ForEach(static connection => connection.Call("CLIENT", "PAUSE", $"{HoldMs}", "WRITE"));

    public void ReleaseStreams() => _connections.ForEach(static connection => connection.Call("CLIENT", "UNPAUSE"));

    public void Dispose() => _connections.ForEach(static connection => connection.Dispose());

    // Any other error, such as a redirection, may pass.
    private static Reply Checked(Reply reply)
    {
        if (!reply.IsError) return reply;
        ImportFault fault = reply.StartsWith("ERR "u8) || reply.StartsWith("NOPERM "u8) ? ImportFault.Fatal : ImportFault.Stale;
        throw new ImportException($"The source replies: {reply.Text}.", fault) { IsReplyOfSource = true };
    }

    private static bool IsAboutKey(Reply reply) =>
        reply.StartsWith("WRONGTYPE "u8) || reply.StartsWith("NOGROUP "u8) || reply.StartsWith("ERR no such key"u8);

    private int ShardOf(SourceKey key) => _shardOfSlot[SlotIndex.Of(key.Name).Value];

    // Returns whether a reply is due.
    private bool Select(int shard, int database)
    {
        if (_selected[shard] == database) return false;
        _selected[shard] = database;
        _connections[shard].Write("SELECT", $"{database}");
        return true;
    }

    // The replies to these commands for each key.
    private Reply[][] Ask(SourceKey[] keys, Func<Reply, Reply> check, params string[] commands)
    {
        List<(Connection Connection, bool HasSelected)> asked = [];
        foreach (SourceKey key in keys)
        {
            int shard = ShardOf(key);
            asked.Add((_connections[shard], Select(shard, key.Database)));
            foreach (string command in commands) _connections[shard].Write([.. SourceCommand.Words(command), key.Name]);
        }

        _connections.ForEach(static connection => connection.Flush());
        List<Reply[]> replies = [];
        foreach ((Connection connection, bool hasSelected) in asked)
        {
            if (hasSelected) Checked(connection.Read());
            replies.Add(Array.ConvertAll(commands, _ => check(connection.Read())));
        }

        return [.. replies];
    }
}
