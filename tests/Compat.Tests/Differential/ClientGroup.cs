using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Compat.Tests.Commands;
using Hexad.Compat.Tests.Replication;
using Hexad.Core;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.Differential;

/// <summary>Several clients of one real server, or of the ports of three shards. Client n uses node n % 3.</summary>
internal sealed class ClientGroup : IDisposable
{
    public const int Size = 5;
    private const string Marker = "end of step";

    private static readonly string[] Options =
        ["--enable-debug-command", "yes", "--save", "", "--hz", "500", "--proto-max-bulk-len", "1mb"];

    private readonly Server[] _servers;
    private readonly int[] _ports;
    private readonly RawClient?[] _clients = new RawClient[Size];
    private (string Key, Server Target)? _move;

    private ClientGroup(Server[] servers, int[] ports) => (_servers, _ports) = (servers, ports);

    public RawClient this[int index] => _clients[index] ??= Connect(index);

    public static ClientGroup OfRedis()
    {
        Server server = Server.OfVersion("redis-8.8", Options);
        server.Call("PING");
        return new ClientGroup([server], [server.Port]);
    }

    public static ClientGroup OfShards()
    {
        int[] ports = [FreePorts.Take(), FreePorts.Take(), FreePorts.Take()];
        Server[] servers = [.. ports.Select(port => Server.Ours(
            [.. Options, "--cluster-enabled", "yes", "--cluster-databases", "16", "--rdb-version", "11", "--primary-port", $"{port}"]))];
        foreach (Server server in servers) server.Call("PING");
        Shell.Run(SourceTree.Hexad, ["cli", "--cluster", "create", .. servers.Select(one => $"127.0.0.1:{one.Port}"), "--cluster-yes"]);
        Server.Until(() => servers.All(server => server.Call("CLUSTER", "INFO").Contains("cluster_state:ok")), "the cluster is up");
        return new ClientGroup(servers, ports);
    }

    /// <summary>A further client, which the caller disposes of.</summary>
    public RawClient Connect(int index) => new(_ports[index % _ports.Length]);

    /// <summary>Sends steps as one pipeline, and returns the replies of each.</summary>
    public List<string>[] Run(int client, IReadOnlyList<Call[]> steps)
    {
        this[client].Send([.. steps.SelectMany(step => step.Select(call => call.Arguments).Append(["ECHO", Marker]))]);
        return [.. steps.Select(_ => Replies(this[client]))];
    }

    /// <summary>The next use of a client opens a new connection.</summary>
    public void Disconnect(int client)
    {
        _clients[client]?.Dispose();
        _clients[client] = null;
    }

    /// <summary>Begins to move the slot of a key to the next shard, when the move before it has ended.</summary>
    public void BeginMove(string key)
    {
        AwaitMove();
        int owner = Array.FindIndex(_servers, server => !IsRedirected(server, key, to: ""));
        string slot = $"{SlotIndex.Of(Encoding.Latin1.GetBytes(key)).Value}";
        Server target = _servers[(owner + 1) % _servers.Length];
        using RawClient tool = new(target.Port);
        Assert.StartsWith("$", tool.Call("CLUSTER", "MIGRATION", "IMPORT", slot, slot), StringComparison.Ordinal);
        _move = (key, target);
    }

    public void AwaitMove()
    {
        if (_move is not var (key, target)) return;
        Patience.Until(() => !IsRedirected(target, key, to: "")
            && _servers.All(server => server == target || IsRedirected(server, key, to: $":{target.Port}")), $"{key} has moved",
            explanation: () => MoveStatusOf(target));
        _move = null;
    }

    public void Dispose()
    {
        for (int client = 0; client < Size; client++) Disconnect(client);
        foreach (Server server in _servers) server.Dispose();
    }

    private static string MoveStatusOf(Server target)
    {
        using RawClient tool = new(target.Port);
        return tool.Call("CLUSTER", "MIGRATION", "STATUS", "ALL");
    }

    // This command leaves an expired key where it is.
    private static bool IsRedirected(Server server, string key, string to)
    {
        using RawClient tool = new(server.Port);
        string reply = tool.Call("SPUBLISH", key, "");
        return reply.StartsWith('-') && reply.EndsWith(to + "\r\n", StringComparison.Ordinal);
    }

    private static List<string> Replies(RawClient client)
    {
        List<string> replies = [];
        for (string reply; !(reply = client.Receive()).EndsWith($"\n{Marker}\r\n", StringComparison.Ordinal);) replies.Add(reply);
        return replies;
    }
}
