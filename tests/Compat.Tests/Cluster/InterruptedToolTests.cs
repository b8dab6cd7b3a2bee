using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Threading;
using Hexad.Client;
using Hexad.Core;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.Cluster;

/// <summary>
/// Commands of the cluster tool that are killed, and run again: the cluster ends as after a run without interruption. The tool is killed
/// after a part of its output, so that each part of its work is hit. HEXAD_KILL_POINTS is the number of kills for each command.
/// </summary>
public sealed class InterruptedToolTests(InterruptedToolTests.Servers servers) : IClassFixture<InterruptedToolTests.Servers>
{
    private const int Nodes = 6;
    private const int Keys = 2000;
    private static readonly int Points =
        int.Parse(Environment.GetEnvironmentVariable("HEXAD_KILL_POINTS") ?? "1", CultureInfo.InvariantCulture);

    private readonly string _folder = servers.Folder;
    private readonly ProcessCluster _cluster = servers.Cluster;
    private readonly ServerProcess _alone = servers.Alone;

    private string Backup => Path.Combine(_folder, "backup");

    [Theory]
    [InlineData("create")]
    [InlineData("add-node")]
    [InlineData("del-node")]
    [InlineData("reshard")]
    [InlineData("rebalance")]
    [InlineData("fix")]
    [InlineData("import")]
    [InlineData("import --copy")]
    [InlineData("backup")]
    [InlineData("restore")]
    public void A_command_that_is_killed_and_run_again_has_the_same_result(string command)
    {
        Prepare(command);
        string[] arguments = Arguments(command);
        Outcome whole = Run(arguments);
        Assert.True(whole.Code == 0, whole.ToString());
        Assert.Equal(command == "reshard", whole.Output.Contains("one by one", StringComparison.Ordinal));
        if (command == "restore") AssertRestored(whole);
        string expected = "";
        Patience.Until(() => IsSettled(out expected), "the replicas have caught up, and no slot is open", explanation: _cluster.Views);
        var random = new Random(command.Length);
        for (int point = 0; point < Points; point++)
        {
            Prepare(command);
            int part = (int)(whole.Output.Length * (point + random.NextDouble()) / Points);
            arguments = Arguments(command);
            string first = Kill(arguments, part, random.Next(20));

            // The kill may have come after the last change. Then it is right to say that there is no such node, or that the keys exist.
            bool wasDone = (command is "del-node" or "restore" or "import --copy") && State() == expected;
            Outcome again = Run(arguments);
            string context = $"killed after {part} of {whole.Output.Length} characters:\n{first}\nthen: {again}\n{_cluster.Views()}";
            Assert.True(again.Code == 0 || wasDone, context);
            string actual = "";
            Patience.Until(() => IsSettled(out actual) && actual == expected, "the state is that of a whole run",
                explanation: () => $"{context}\nexpected:\n{expected}\nactual:\n{actual}");
        }
    }

    private void AssertRestored(Outcome outcome)
    {
        long keys = _cluster.Nodes.Sum(static node => node.Call("DBSIZE").Integer);
        Assert.Contains($"[OK] Restored {keys} keys", outcome.Output, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(Backup, "*.lock"));
    }

    private string Address(int node) => _cluster.Nodes[node].Address;

    private string[] Arguments(string command) => command switch
    {
        "create" => ["create", "--yes", "--replicas", "1", .. _cluster.Nodes.Select(static n => n.Address)],
        "add-node" => ["add-node", "--slave", "--master-id", Address(1), Address(3), Address(0)],
        "del-node" => ["del-node", Address(0), _cluster.Nodes[3].Ask("CLUSTER", "MYID")],
        "reshard" => ["reshard", "--yes", "--from", Address(0), "--to", Address(1), "--slots", "300", Address(2)],
        "rebalance" => ["rebalance", "--weight", $"{_cluster.Nodes[0].Ask("CLUSTER", "MYID")}=0.9", Address(2)],
        "fix" => ["fix", "--yes", Address(0)],
        "import" => ["import", "--from", _alone.Address, Address(0)],
        "import --copy" => ["import", "--copy", "--from", _alone.Address, Address(0)],
        _ => [command, Address(0), Backup],
    };

    /// <summary>Brings the nodes into the state in which the command starts.</summary>
    private void Prepare(string command)
    {
        if (command == "restore" && !Directory.Exists(Backup))
        {
            Prepare("backup");
            Succeed(Arguments("backup"));
        }

        foreach (ServerProcess node in _cluster.Nodes) node.Ask("FLUSHALL");
        Patience.Until(() => _cluster.Nodes.All(static node => node.Ask("CLUSTER", "RESET", "HARD") == "OK"
            && node.Field("cluster_known_nodes", "CLUSTER", "INFO") == "1" && node.Ask("DBSIZE") == "0"), "the nodes are empty",
            explanation: _cluster.Views);
        Assert.Equal("OK", _cluster.Nodes[1].Ask("CONFIG", "SET", "rdb-key-save-delay", command == "add-node" ? "1500" : "0"));
        if (command == "create") return;

        Succeed(["create", "--yes", .. Enumerable.Range(0, command == "restore" ? 5 : 3).Select(Address)]);
        if (command == "del-node") Succeed(["add-node", "--slave", "--master-id", Address(1), Address(3), Address(0)]);

        // So "reshard" has to move the slots one by one, unlike "rebalance".
        string right = command == "reshard" ? "-cluster|migration" : "+cluster|migration";
        foreach (ServerProcess node in _cluster.Nodes) Assert.Equal("OK", node.Ask("ACL", "SETUSER", "default", right));
        if (command.StartsWith("import", StringComparison.Ordinal)) Fill(_alone, static _ => true);
        if (command is "import" or "import --copy" or "restore") return;
        for (int i = 0; i < 3; i++)
        {
            int first = 16_384 * i / 3, end = 16_384 * (i + 1) / 3;
            Fill(_cluster.Nodes[i], slot => slot >= first + 1 && slot < end - 1);
        }

        // The first synchronization of the new replica waits for this slow save, and so ends long after the tool.
        if (command == "add-node") Assert.False(_cluster.Nodes[1].Call("BGSAVE").IsError);
        if (command == "fix") Break();
        if (command != "backup") return;
        if (Directory.Exists(Backup)) Directory.Delete(Backup, recursive: true);
        Directory.CreateDirectory(Backup);
    }

    /// <summary>Opens slots on the way from the first to the second node.</summary>
    private void Break()
    {
        (ServerProcess source, ServerProcess target) = (_cluster.Nodes[0], _cluster.Nodes[1]);
        (string from, string to) = (source.Ask("CLUSTER", "MYID"), target.Ask("CLUSTER", "MYID"));
        for (int slot = 100; slot < 130; slot++)
        {
            Assert.Equal("OK", target.Ask("CLUSTER", "SETSLOT", $"{slot}", "IMPORTING", from));
            Assert.Equal("OK", source.Ask("CLUSTER", "SETSLOT", $"{slot}", "MIGRATING", to));
        }
    }

    private static void Fill(ServerProcess node, Func<int, bool> owns)
    {
        using Connection connection = Connection.Open(node.Endpoint);
        int count = 0;
        for (int i = 0; i < Keys; i++)
        {
            string key = $"key:{i}";
            if (!owns(SlotIndex.Of(System.Text.Encoding.ASCII.GetBytes(key)).Value)) continue;
            connection.Write("SET", key, $"value {i}");
            count++;
        }

        for (int i = 0; i < count; i++) Assert.Equal("OK", connection.Read().Text);
    }

    /// <summary>The tool does not wait for the first synchronization of a replica.</summary>
    private bool IsSettled(out string state)
    {
        bool haveCaughtUp = _cluster.HaveReplicasCaughtUp();
        state = State();
        return haveCaughtUp && !state.Contains("->-", StringComparison.Ordinal);
    }

    /// <summary>Roles, slots and keys of all nodes, and the files of the backup.</summary>
    private string State()
    {
        Dictionary<string, string> addresses = _cluster.Nodes.ToDictionary(static n => n.Ask("CLUSTER", "MYID"), static n => n.Address);
        IEnumerable<string> nodes = _cluster.Nodes.Select(node =>
        {
            string[] lines = node.Ask("CLUSTER", "NODES").Split('\n', StringSplitOptions.RemoveEmptyEntries);
            string[] own = lines.First(static line => line.Contains("myself", StringComparison.Ordinal)).Split(' ');
            return $"{node.Address} {own[2]} of {addresses.GetValueOrDefault(own[3])} {string.Join(' ', own[8..])} "
                + $"nodes {lines.Length} keys {node.Ask("DBSIZE")} {node.Ask("DEBUG", "DIGEST")}";
        });
        IEnumerable<string> files = !Directory.Exists(Backup) ? [] : Directory.GetFiles(Backup).Order().Select(static file =>
            Path.GetExtension(file) == ".rdb"
                ? Shell.Run(SourceTree.Hexad, ["check-rdb", file]).Output.Split('\n').First(static line => line.EndsWith("keys read"))
                : $"{Path.GetFileName(file)} {File.ReadAllText(file).Split("\"keys\"").Length}");
        return string.Join('\n', nodes.Concat(files).Append($"keys outside {_alone.Ask("DBSIZE")}"));
    }

    private void Succeed(string[] arguments)
    {
        Outcome outcome = Run(arguments);
        Assert.True(outcome.Code == 0, outcome.ToString());
    }

    private Outcome Run(string[] arguments) => Shell.Run("/usr/bin/env", Command(arguments));

    private string[] Command(string[] arguments) => [$"XDG_STATE_HOME={_folder}", SourceTree.Hexad, "trib", .. arguments];

    /// <summary>Runs the tool and kills it after a part of its output; returns that.</summary>
    private string Kill(string[] arguments, int characters, int thenMs)
    {
        using Process process = Shell.Start("/usr/bin/env", Command(arguments));
        process.ErrorDataReceived += static (_, _) => { };
        process.BeginErrorReadLine();
        var text = new char[characters];
        int count = process.StandardOutput.ReadBlock(text);
        Thread.Sleep(thenMs);
        process.Kill();
        process.WaitForExit();
        return new string(text, 0, count);
    }

    /// <summary>Nodes that are in no cluster yet, and a server outside cluster mode.</summary>
    public sealed class Servers : IDisposable
    {
        public Servers()
        {
            string[] program = [SourceTree.Hexad, "server", "--enable-debug-command", "local"];
            int port = FreePorts.Take(Nodes + 1);
            for (int i = 0; i < Nodes; i++) Cluster.Add(program, "127.0.0.1", port + i, nodeTimeoutMs: 5000);
            Alone = ServerProcess.At([SourceTree.Hexad, "server"], Path.Combine(Folder, "alone"), "127.0.0.1", port + Nodes, "--save", "");
            Cluster.Start();
            Alone.Start();
            Alone.AwaitAnswer();
        }

        internal string Folder { get; } = Directory.CreateTempSubdirectory("hexad-interrupted-").FullName;

        internal ProcessCluster Cluster { get; } = new();

        internal ServerProcess Alone { get; }

        public void Dispose()
        {
            Alone.Dispose();
            Cluster.Dispose();
            Directory.Delete(Folder, recursive: true);
        }
    }
}
