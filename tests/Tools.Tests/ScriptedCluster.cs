using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Cli;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Tools.Tests;

/// <summary>A primary of a <see cref="ScriptedCluster"/>.</summary>
internal sealed class ScriptedNode(char id, string slots)
{
    public string Id { get; } = new(id, 40);

    /// <summary>Slots and open slots, as CLUSTER NODES shows them.</summary>
    public string Slots { get; set; } = slots;

    /// <summary>Whose replica it is; null for a primary.</summary>
    public ScriptedNode? Primary { get; init; }

    /// <summary>Keys by slot, for each database.</summary>
    public List<Dictionary<int, List<string>>> Databases { get; } = [[]];

    /// <summary>The database that the tool has selected.</summary>
    public int Selected { get; set; }

    /// <summary>Keys by slot in the selected database.</summary>
    public Dictionary<int, List<string>> Keys => Databases[Selected];

    /// <summary>Commands that this server does not have.</summary>
    public HashSet<string> Unknown { get; } = [];

    /// <summary>The error that MIGRATE returns here; null if it works.</summary>
    public string? MigrateError { get; set; }

    /// <summary>Keys that have gone to the target when MIGRATE returns its error.</summary>
    public HashSet<string> Gone { get; } = [];

    /// <summary>The error that CLUSTER SETSLOT MIGRATING returns here; null if it works.</summary>
    public string? SetSlotError { get; set; }

    /// <summary>Replies to CLUSTER MIGRATION; null if the server does not have it.</summary>
    public Func<string[], string>? OnMigration { get; set; }

    /// <summary>Called at each CLUSTER SETSLOT.</summary>
    public Action? OnChange { get; set; }

    /// <summary>Whether the other nodes have no bus connection to it.</summary>
    public bool IsCutOff { get; set; }

    /// <summary>Replies that replace the usual ones, by the whole text of their commands.</summary>
    public Dictionary<string, string> Replies { get; } = [];

    /// <summary>Called before each command is answered, with its whole text.</summary>
    public Action<string>? OnCommand { get; set; }

    public ScriptedServer Server { get; set; } = null!;

    public string Address => $"127.0.0.1:{Server.Port}";

    /// <summary>The received commands that change the cluster or its keys.</summary>
    public List<string> Changes => Server.Asked.Where(a =>
        a.Split(' ') is ["CLUSTER", "SETSLOT" or "MEET" or "REPLICATE" or "ADDSLOTS" or "DELSLOTS" or "BUMPEPOCH" or "FORGET" or "RESET",
            ..] or ["MIGRATE", ..]).ToList();
}

/// <summary>Primaries with scripted replies for the cluster tool, which are sufficient to move slots.</summary>
internal sealed class ScriptedCluster : IDisposable
{
    private readonly ScriptedNode[] _nodes;

    public ScriptedCluster(params ScriptedNode[] nodes)
    {
        _nodes = nodes;
        foreach (ScriptedNode node in nodes) node.Server = new ScriptedServer(words => Answer(node, words));
    }

    /// <summary>Runs the cluster tool.</summary>
    public static (int Code, string Output) Run(params string[] arguments) => RunWithAnswer(null, arguments);

    /// <summary>Runs the cluster tool, with a line that somebody types on a terminal; null: without a terminal.</summary>
    public static (int Code, string Output) RunWithAnswer(string? answer, params string[] arguments) =>
        Run(TribArguments.Parse(arguments, _ => null, out _)!, answer);

    /// <summary>Runs a request of the cluster tool.</summary>
    public static (int Code, string Output) Run(ClusterRequest request, string? answer = null)
    {
        var output = new MemoryStream();
        var input = new MemoryStream(answer is null ? [] : Encoding.UTF8.GetBytes(answer + "\n"));
        var console = new ToolConsole(input, output, output) { InputIsTerminal = answer is not null };
        int code = ClusterCommands.Run(request, console, CommandLineForm.RedisCli);
        console.Flush();
        return (code, Encoding.UTF8.GetString(output.ToArray()));
    }

    public void Dispose()
    {
        foreach (ScriptedNode node in _nodes) node.Server.Dispose();
    }

    private string Answer(ScriptedNode me, string[] words)
    {
        me.OnCommand?.Invoke(string.Join(' ', words));
        if (me.Unknown.Contains(words[0])) return $"-ERR unknown command '{words[0]}'\r\n";
        if (me.Replies.TryGetValue(string.Join(' ', words), out string? reply)) return reply;
        if (words is ["CLUSTER", "SETSLOT", ..]) me.OnChange?.Invoke();
        return words switch
        {
            ["INFO", "all"] => AllSections(me),
            ["INFO", ..] => Bulk("cluster_enabled:1\r\n"),
            ["CONFIG", "GET", "cluster-databases"] => $"*2\r\n{Bulk(words[2])}{Bulk($"{me.Databases.Count}")}",
            ["SELECT", var database] => Select(me, int.Parse(database)),
            ["DBSIZE"] => $":{me.Keys.Values.Sum(k => k.Count)}\r\n",
            ["COMMAND", "INFO", var name] => me.Unknown.Contains(name) ? "*1\r\n*-1\r\n" : $"*1\r\n*1\r\n{Bulk(name)}",
            ["CLUSTER", "NODES"] =>
                Bulk(string.Concat(_nodes.Select(
                n => $"{n.Id} {n.Address}@1 {(n == me ? "myself," : "")}{(n.Primary is null ? "master -" : "slave " + n.Primary.Id)} 0 0 1 "
                + $"{(n.IsCutOff && n != me ? "dis" : "")}connected {(n == me ? n.Slots : n.Slots.Split(' ')[0])}\n"))),
            ["CLUSTER", "COUNTKEYSINSLOT", var slot] => $":{KeysIn(me, slot).Count}\r\n",
            ["CLUSTER", "GETKEYSINSLOT", var slot, _] => $"*{KeysIn(me, slot).Count}\r\n{string.Concat(KeysIn(me, slot).Select(Bulk))}",
            ["CLUSTER", "SETSLOT", _, "MIGRATING", _] when me.SetSlotError is { } error => $"-{error}\r\n",
            ["CLUSTER", "MIGRATION", ..] => me.OnMigration?.Invoke(words) ?? "-ERR unknown subcommand 'MIGRATION'\r\n",
            ["DUMP", var key] when me.Gone.Contains(key) => "-ASK 5 127.0.0.1:1\r\n",
            ["DUMP", _] when me.Slots.Contains("-<-") && me.Server.Asked.SkipLast(1).Last() != "ASKING" => "-MOVED 5 127.0.0.1:1\r\n",
            ["DUMP", var key] => Bulk($"{key}{me.Id[..10]}"),
            ["MIGRATE", ..] => me.MigrateError is { } error ? $"-{error}\r\n" : Forget(me),
            _ => "+OK\r\n",
        };
    }

    private static string AllSections(ScriptedNode node)
    {
        string[] replies = [.. node.Replies.Where(static each => each.Key.Split(' ')[0] == "INFO").Select(static each => each.Value)];
        return Array.Find(replies, static reply => reply is ['-', ..])
            ?? Bulk(string.Concat(replies.Select(static reply => reply?.Split("\r\n", 2)[1])) + "cluster_enabled:1\r\n");
    }

    private static List<string> KeysIn(ScriptedNode node, string slot) => node.Keys.GetValueOrDefault(int.Parse(slot)) ?? [];

    private static string Select(ScriptedNode node, int database)
    {
        node.Selected = database;
        return "+OK\r\n";
    }

    private static string Forget(ScriptedNode node)
    {
        node.Keys.Clear();
        return "+OK\r\n";
    }

    public static string Bulk(string text) => $"${text.Length}\r\n{text}\r\n";
}
