using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>A cluster with asynchronous replication as the source of a scene. The keys b, c and a are on its three shards.</summary>
internal sealed class SourceCluster
{
    public const string Options = "cluster-enabled yes\ncluster-node-timeout 2000\ncluster-databases 4\nsave \"\"";

    private readonly ImportScene _scene;

    public SourceCluster(ImportScene scene)
    {
        _scene = scene;
        scene.Source.Install($"protected-mode no\nrepl-diskless-sync-delay 0\n{Options}");
        Nodes = [scene.Source, scene.Add(Options), scene.Add(Options)];
        Ambient.Sleep(100);
        Finish(scene.Start($"create {string.Join(' ', Nodes)}"));
        scene.Until(() => Nodes.TrueForAll(IsServing));
        Write("SET a 1", "SET b 1", "SET c 1");
    }

    public List<Machine> Nodes { get; }

    public static string IdOf(Machine node) => Ask(node.Endpoint, "CLUSTER MYID");

    public static bool IsServing(Machine node) => Ask(node.Endpoint, "CLUSTER INFO").Contains("state:ok", StringComparison.Ordinal);

    /// <summary>Adds a primary without slots, or a replica.</summary>
    public Machine Join(Machine? primary = null)
    {
        Machine node = _scene.Add(Options);
        Ambient.Sleep(100);
        string role = primary is null ? "" : $" --cluster-slave --cluster-master-id {IdOf(primary)}";
        Finish(_scene.Start($"add-node {node} {Nodes[0]}{role}"));
        Nodes.Add(node);
        _scene.Until(() => Nodes.TrueForAll(it => IsServing(it)
            && Ask(it.Endpoint, "CLUSTER NODES").Contains(IdOf(node), StringComparison.Ordinal)));
        return node;
    }

    /// <summary>Sends each command to the node that accepts it.</summary>
    public void Write(params string[] commands)
    {
        foreach (string command in commands) _scene.Until(() => Nodes.Exists(node => node.Responds && Accepts(node, command)));
    }

    /// <summary>Moves the slot of a key with MIGRATE, in the steps of redis-cli.</summary>
    public static void Migrate(string key, Machine from, Machine to, Action? whileOpen = null)
    {
        string slot = Ask(from.Endpoint, $"CLUSTER KEYSLOT {key}");
        Assert.Equal("OK", Ask(to.Endpoint, $"CLUSTER SETSLOT {slot} IMPORTING {IdOf(from)}"));
        Assert.Equal("OK", Ask(from.Endpoint, $"CLUSTER SETSLOT {slot} MIGRATING {IdOf(to)}"));
        string keys = Ask(from.Endpoint, $"CLUSTER GETKEYSINSLOT {slot} 100");
        Assert.Equal("OK", Ask(from.Endpoint, $"MIGRATE {to.Host} {Machine.Port}  0 5000 KEYS {keys}"));
        whileOpen?.Invoke();
        foreach (Machine node in (Machine[])[to, from]) Ask(node.Endpoint, $"CLUSTER SETSLOT {slot} NODE {IdOf(to)}");
    }

    /// <summary>How many snapshots the last follower has taken of each node.</summary>
    public int[] Copies() => [.. Nodes.Select(node => _scene.Follower.Output.Split($" keys from {node}. The").Length - 1)];

    public void CutOver()
    {
        ITool tool = _scene.Import("--cluster-cut-over --cluster-no-compare");
        Assert.True(tool.WaitForExit(120_000) && tool.ExitCode == 0, tool.Output + _scene.Follower.Output);
        Finish(_scene.Follower);
    }

    private static bool Accepts(Machine node, string command)
    {
        using var connection = Connection.Open(node.Endpoint);
        return !connection.Call(command.Split(' ')).IsError;
    }
}
