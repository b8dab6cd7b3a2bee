using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.Cluster;

/// <summary>The cluster tool and transactions across shards. The keys b, c and a are on the three primaries, in this order.</summary>
[Collection("six nodes")]
public sealed class TransactionToolTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-transactions-").FullName;
    private readonly List<ServerProcess> _nodes = [];

    public void Dispose()
    {
        foreach (ServerProcess node in _nodes) node.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = ["length", "long"])]
    public async Task A_backup_has_each_transaction_whole(bool isDurable)
    {
        using Connection port = Start(isDurable, nodeOfClient: 1);
        using var stop = new CancellationTokenSource();
        Assert.Equal("OK", port.Call("MSET", "a", "0", "b", "0", "c", "0").Text);
        Task load = Task.Factory.StartNew(() =>
        {
            for (int i = 1; !stop.IsCancellationRequested; i++)
                Assert.Equal("OK", port.Call("MSET", "a", $"{i}", "b", $"{i}", "c", $"{i}").Text);
        }, TestContext.Current.CancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        string backup = Path.Combine(_folder, "backup");
        Tool(0, "backup", _nodes[0].Address, backup);
        await stop.CancelAsync();
        await load;
        Assert.Equal(3, port.Call("DEL", "a", "b", "c").Integer);
        Tool(0, "restore", _nodes[0].Address, backup, "--cluster-yes");
        Assert.NotEmpty(Assert.Single(port.Call("MGET", "a", "b", "c").Elements.Select(static value => value.Text).Distinct()));
    }

    [Fact]
    [Trait("length", "long")]
    public void An_intent_whose_home_has_stopped_is_listed_stops_a_backup_and_ends_as_recover_says()
    {
        using Connection port = Start(isDurable: false, nodeOfClient: 0);
        Assert.Equal("OK", port.Call("MSET", "a", "old", "b", "old", "c", "old").Text);
        // The client's node is the home. It waits for the third shard, which hangs, while the second has its intent.
        Patience.Until(() =>
        {
            _nodes[2].Freeze();
            port.Write("MSET", "a", "new", "b", "new", "c", "new");
            port.Flush();
            // The intent may be gone already, or the node may have frozen too late. The next round then makes another.
            int looks = 0;
            Patience.Until(() => Intents() == "1" || ++looks == 20, "it has begun");
            _nodes[0].Freeze();
            _nodes[2].Thaw();
            if (Intents() == "1") return true;
            _nodes[0].Thaw();
            port.Read();
            return false;
        }, "an intent is open");
        _nodes[0].Kill();
        string address = _nodes[1].Address;
        Assert.Contains("Transactions across shards do not end", Tool(1, "backup", address, _folder), StringComparison.Ordinal);
        Assert.Contains("waits for the shard with slot 3300. It keeps slot 7365", Tool(1, "check", address), StringComparison.Ordinal);
        string ways = Shell.Run(SourceTree.Hexad, ["cli", "--cluster", "recover", address, "--cluster-dry-run"]).Output;
        string advice = Regex.Match(ways, $"-h \\S+ -p {_nodes[1].Port} CLUSTER TRANSACTIONS END \\S+ COMMIT").Value;
        Assert.True(advice.Length > 0, ways);
        Assert.Equal("1", Shell.Run(SourceTree.Hexad, ["cli", .. advice.Split(' ')]).Output.Trim());
        Assert.Equal("new", _nodes[1].Ask("GET", "c"));

        string Intents() => _nodes[1].Field("txn_intents", "INFO", "transactions");
    }

    [Fact]
    [Trait("length", "long")]
    public void A_script_that_an_open_move_has_held_up_runs_after_fix()
    {
        string[] script = ["EVAL", "return redis.call('get', '{c}' .. redis.call('lpop', KEYS[1]))", "1", "{c}ids"];
        using Connection port = Start(isDurable: false, nodeOfClient: 0);
        Assert.Equal("OK", port.Call("SET", "{c}7", "job").Text);
        Assert.Equal(1, port.Call("RPUSH", "{c}ids", "7").Integer);
        Assert.Equal("OK", _nodes[2].Ask("CLUSTER", "SETSLOT", "7365", "IMPORTING", _nodes[1].Ask("CLUSTER", "MYID")));
        Assert.Equal("OK", _nodes[1].Ask("CLUSTER", "SETSLOT", "7365", "MIGRATING", _nodes[2].Ask("CLUSTER", "MYID")));
        Assert.Equal("OK", _nodes[1].Ask("MIGRATE", "127.0.0.1", $"{_nodes[2].Port}", "{c}7", "0", $"{Patience.UsualMs}"));
        Assert.Equal("OK", _nodes[0].Ask("CONFIG", "SET", "cluster-call-timeout", "200"));
        // The advice comes from the node of the slot, which may not answer within so short a timeout.
        string reply = "";
        Patience.Until(() => (reply = port.Call(script).Text).Contains("--cluster fix", StringComparison.Ordinal),
            "the script is refused with advice", explanation: () => reply);
        Assert.Equal("OK", _nodes[0].Ask("CONFIG", "SET", "cluster-call-timeout", $"{Patience.UsualMs}"));
        Tool(0, "fix", _nodes[0].Address, "--cluster-yes");
        Assert.Equal("job", port.Call(script).Text);
    }

    private static string Tool(int code, params string[] arguments)
    {
        Outcome outcome = Shell.Run(SourceTree.Hexad, ["cli", "--cluster", .. arguments]);
        Assert.True(outcome.Code == code, outcome.ToString());
        return outcome.Output;
    }

    // Returns a client of a primary-port. Only the first two nodes have one.
    private Connection Start(bool isDurable, int nodeOfClient)
    {
        int count = isDurable ? 6 : 3, first = FreePorts.Take(count + 2);
        for (int i = 0; i < count; i++)
        {
            string folder = Directory.CreateDirectory(Path.Combine(_folder, $"{i}")).FullName;
            _nodes.Add(ServerProcess.At([SourceTree.Hexad, "server"], folder, "127.0.0.1", first + i, "--cluster-enabled", "yes",
                "--cluster-require-full-coverage", "no", "--primary-port", i < 2 ? $"{first + count + i}" : "0"));
            _nodes[i].Start();
        }

        foreach (ServerProcess node in _nodes) node.AwaitAnswer();
        string[] mode = isDurable ? ["--cluster-replicas", "1", "--cluster-durable"] : [];
        Tool(0, ["create", .. _nodes.Select(static node => node.Address), "--cluster-yes", .. mode]);
        return Connection.Open(
            new Endpoint("127.0.0.1", first + count + nodeOfClient), new ConnectOptions { ReplyTimeoutMs = Patience.UsualMs });
    }
}
