using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Processes;

namespace Hexad.Compat.Tests.SingleShard;

/// <summary>The processes of a single shard. Each has four ports in a row: clients, primary-port, sentinel-port, TLS.</summary>
internal sealed class ShardOfThree : IDisposable
{
    private readonly List<ServerProcess> _nodes = [];

    /// <summary>Starts the nodes, which know nothing of each other yet.</summary>
    public ShardOfThree(Func<int, string[]>? optionsForPort = null)
    {
        try
        {
            for (int i = 0; i < 3; i++) Start(optionsForPort);
            foreach (ServerProcess node in _nodes) node.AwaitAnswer();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("hexad-single-shard-").FullName;

    public ServerProcess this[int index] => _nodes[index];

    public string[] Addresses => [.. _nodes.Take(3).Select(static node => node.Address)];

    public static Outcome Tool(params string[] words) => Shell.Run(SourceTree.Hexad, ["cli", "--cluster", .. words, "--cluster-yes"]);

    /// <summary>Starts one more node.</summary>
    public ServerProcess Start(Func<int, string[]>? optionsForPort = null)
    {
        int port = FreePorts.Take(4);
        return Start([SourceTree.Hexad, "server"], port, ["--cluster-enabled", "yes", "--cluster-single-shard", "yes",
            "--primary-port", $"{port + 1}", "--sentinel-port", $"{port + 2}", .. optionsForPort?.Invoke(port) ?? []]);
    }

    /// <summary>Starts any server, which ends with the shard.</summary>
    public ServerProcess Start(string[] program, int port, params string[] options)
    {
        ServerProcess server = ServerProcess.At(program, Path.Combine(Folder, $"{port}"), "127.0.0.1", port, options);
        _nodes.Add(server);
        server.Start();
        return server;
    }

    public void Dispose()
    {
        foreach (ServerProcess node in _nodes) node.Dispose();
        Directory.Delete(Folder, recursive: true);
    }
}
