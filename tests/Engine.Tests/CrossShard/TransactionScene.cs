using System;
using System.Linq;
using System.Text;
using Hexad.CrossShard;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Hexad.TransactionRules;
using Xunit;

namespace Hexad.Engine.Tests.CrossShard;

/// <summary>Three shards with the tags {b}, {c} and {a}, in the order of their slots. Transactions begin on the third.</summary>
internal sealed class TransactionScene
{
    public const string Ok = ShardedCluster.Ok;
    public const int SlotB = 3300, SlotC = 7365;

    /// <summary>Unless a test says otherwise, a step has a second, so that a transaction can be watched while it is stalled.</summary>
    public TransactionScene(
        int replicas = 0, bool isDurable = false, Action<NodeOptions>? change = null, bool hasPort = false, int? stepTimeoutMs = 1000)
    {
        Cluster = new ShardedCluster(replicas, isDurable, options =>
        {
            (options.ClusterRequireFullCoverage, options.ClusterCallTimeoutMs) = (false, 8000);
            change?.Invoke(options);
        }, hasPort);
        foreach (NetHost host in Net.Hosts)
            if (stepTimeoutMs is { } ms) host.Node.CrossShard!.MinStepTimeoutMs = ms;
        Client = Cluster[2].Connect();
        // Connects the nodes.
        Assert.Equal(":0 :0", Run("DEL {b}", "DEL {c}"));
        AwaitIdle();
    }

    public ShardedCluster Cluster { get; }

    public NetClient Client { get; }

    public NodeNet Net => Cluster.Net;

    public NetHost this[int node] => Cluster[node];

    /// <summary>A call whose first key has a tag. A tilde stands for a blank within an argument.</summary>
    public static TransactionCall CallOf(string line) => TransactionCall.Of(
        ShardedCluster.SlotOf(line.Split(' ').First(static word => word.StartsWith('{'))), 0,
        [.. line.Split(' ').Select(static word => Encoding.Latin1.GetBytes(word.Replace('~', ' ')))]);

    public static Plan PlanOf(params string[] lines) => Plan.Of([.. lines.Select(CallOf)]);

    public KeyLock[] Locks(params string[] keys) => [.. keys.Select(key =>
        new KeyLock(this[0].Node.State.Commands["set"u8], ShardedCluster.SlotOf(key), Encoding.Latin1.GetBytes(key), isExclusive: true))];

    public static KeyName[] Keys(params string[] keys) => [.. keys.Select(static key => new KeyName(0, Encoding.Latin1.GetBytes(key)))];

    public static bool Has(NetHost host, Stage stage) => host.Node.CrossShard!.Shard.Parts.All.Any(part => part.Stage == stage);

    public static void Begins(string expected, string? text) => Assert.StartsWith(expected, text, StringComparison.Ordinal);

    public Result Begin(params string[] lines) => Begin((module, done) => module.Begin(Client.Session, PlanOf(lines), [], done));

    public Result Begin(Func<CrossShardModule, Action<Outcome>, OpenTransaction> begin, int node = 2)
    {
        var result = new Result();
        this[node].Step(() => result.Transaction = begin(this[node].Node.CrossShard!, result.Set));
        return result;
    }

    public string Run(params string[] lines) => Await(Begin(lines));

    public string Await(Result result)
    {
        Cluster.Until(() => result.Text is not null);
        return result.Text!;
    }

    /// <summary>Runs until the second shard has stored its intent. The coordinator gets that "yes" only after a delay.</summary>
    public Result Stall(int delayMs, params string[] lines)
    {
        Result result = Begin(lines);
        Cluster.Until(() => Has(this[0], Stage.Preparing));
        this[0].ReceivesAtMs = Net.NowMs + delayMs;
        Cluster.Until(() => Has(this[1], Stage.Prepared));
        return result;
    }

    /// <summary>Runs until the coordinator has decided. The second shard has an intent, and is notified after a delay.</summary>
    public Result StallDecided(int delayMs, params string[] lines)
    {
        Result result = Stall(50, lines);
        Net.Run(30);
        this[1].ReceivesAtMs = Net.NowMs + delayMs;
        Cluster.Until(() => Has(this[0], Stage.Decided));
        return result;
    }

    public string Ask(int node, string line) => Cluster.Ask(this[node], line);

    /// <summary>Asks the present owner of the key in a command.</summary>
    public string Ask(string line) => Cluster.Ask(Cluster.OwnerOf(CallOf(line).Slot), line).Replace("\r\n", " ").TrimEnd();

    /// <summary>Sends a command that has to wait.</summary>
    public NetClient Waiting(int node, params string[] words)
    {
        NetClient client = this[node].Connect();
        Assert.Equal("", client.Call(words));
        return client;
    }

    public void AwaitIdle() =>
        Cluster.Until(() => Net.Hosts.All(static host => !host.IsUp || (host.Node.CrossShard!.IsIdle && host.Node.Serving.Locks is null)));

    public sealed class Result
    {
        public OpenTransaction? Transaction { get; set; }

        /// <summary>The replies in one line, the error, or the kind of the outcome; null while it is open.</summary>
        public string? Text { get; private set; }

        public void Set(Outcome outcome) => Text = outcome.Kind == OutcomeKind.Done
            ? string.Concat(outcome.Reply.Select(static piece => Encoding.Latin1.GetString(piece.Span))).Replace("\r\n", " ").TrimEnd()
            : outcome.Error ?? outcome.Kind.ToString();
    }
}
