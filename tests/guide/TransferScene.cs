using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>Servers and clusters between which the cluster tool transfers data. They take at most 1 MB in one argument.</summary>
public abstract class TransferScene : IDisposable
{
    private const int ToolLimitMs = 600_000;

    private readonly List<ServerProcess> _servers = [];

    private protected string Folder { get; } = Directory.CreateTempSubdirectory("hexad-transfer-").FullName;

    public void Dispose()
    {
        foreach (ServerProcess server in _servers) server.Dispose();
        Directory.Delete(Folder, recursive: true);
        GC.SuppressFinalize(this);
    }

    /// <summary>Sends a command to the node that has its keys. It must not fail.</summary>
    private protected static Reply Call(ServerProcess[] nodes, int database, params string[] command)
    {
        Reply reply = null!;
        foreach (ServerProcess node in nodes)
        {
            using var connection = Connection.Open(node.Endpoint);
            connection.Call("SELECT", $"{database}");
            if (!(reply = connection.Call(command)).StartsWith("MOVED "u8) && !reply.StartsWith("ASK "u8)) break;
        }

        Assert.False(reply.IsError, $"{string.Join(' ', command.Take(3))}: {reply.Text}");
        return reply;
    }

    /// <summary>Fills a list with elements of 64 KB that cannot be compressed.</summary>
    private protected static void FillList(ServerProcess[] nodes, string key, int megabytes)
    {
        var random = new Random(1);
        byte[] bytes = new byte[48 * 1024];
        for (int i = 0; i < megabytes; i++) Call(nodes, 0, ["RPUSH", key, .. Enumerable.Range(0, 16).Select(Element)]);

        string Element(int _)
        {
            random.NextBytes(bytes);
            return Convert.ToBase64String(bytes);
        }
    }

    private protected ServerProcess Start(string[] program, params string[] options)
    {
        int port = FreePorts.Take(1);
        ServerProcess server = ServerProcess.At(program, Path.Combine(Folder, $"{port}"), "127.0.0.1", port,
            ["--save", "", "--proto-max-bulk-len", "1mb", .. options]);
        _servers.Add(server);
        server.Start();
        server.AwaitAnswer();
        return server;
    }

    /// <summary>Starts primaries with two databases, each with the options that a function returns.</summary>
    private protected ServerProcess[] StartCluster(int count, Func<string[]>? options = null)
    {
        ServerProcess[] nodes = [.. Enumerable.Range(0, count).Select(_ =>
            Start([SourceTree.Hexad, "server"], ["--cluster-enabled", "yes", "--cluster-databases", "2", .. options?.Invoke() ?? []]))];
        if (count == 1) Call(nodes, 0, "CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        else Succeed(["create", .. nodes.Select(static node => node.Address)]);
        Patience.Until(() => nodes.All(static node => node.Field("cluster_state", "CLUSTER", "INFO") == "ok"), "all shards serve");
        return nodes;
    }

    private protected Outcome Tool(params string[] arguments) => Shell.Run("/usr/bin/env",
        [$"XDG_STATE_HOME={Folder}", SourceTree.Hexad, "cli", "--cluster", .. arguments, "--cluster-yes"], limitMs: ToolLimitMs);

    /// <summary>Runs the cluster tool, which must exit with 0, and returns its output.</summary>
    private protected string Succeed(params string[] arguments)
    {
        Outcome outcome = Tool(arguments);
        Assert.True(outcome.Code == 0, $"{string.Join(' ', arguments)}: {outcome}");
        return outcome.Output;
    }
}
