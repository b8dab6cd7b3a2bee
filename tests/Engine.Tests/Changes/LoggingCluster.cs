using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Introspection;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Changes;

/// <summary>An entry of the stream of changes.</summary>
internal sealed record Change(string Id, Dictionary<string, string> Fields)
{
    public long Stamp => long.Parse(Id.Split('-')[0]);

    public int Slot => (int)(long.Parse(Id.Split('-')[1]) / 1_000_000_000);

    public IEnumerable<string> Keys => ValuesOf("key");

    public string[] Call => [.. Fields["command"].Split('|'), .. ValuesOf("arg").Skip(Fields["command"].Count('|'))];

    public override string ToString() => $"{Id} {Fields["event"]} {Fields["db"]} {string.Join(' ', Call)}";

    private IEnumerable<string> ValuesOf(string name) =>
        Fields.Where(it => it.Key.StartsWith(name, StringComparison.Ordinal)).Select(static it => it.Value);
}

/// <summary>Three durable shards with the log of changes.</summary>
internal sealed class LoggingCluster
{
    public const string Stream = "__changes__:7";

    public LoggingCluster(int replicas = 0, Action<NodeOptions>? change = null)
    {
        Cluster = new ShardedCluster(replicas, isDurable: true, hasPort: true, change: options =>
        {
            options.AppendOnly = true;
            change?.Invoke(options);
        });
        SwitchOn();
    }

    public ShardedCluster Cluster { get; }

    public NodeNet Net => Cluster.Net;

    public NetHost this[int node] => Cluster[node];

    public void SwitchOn(long maxAgeMs = 3_600_000, long maxBytes = 1L << 30)
    {
        for (int i = 0; i < 3; i++) Assert.Equal(ShardedCluster.Ok, Ask(i, $"CLUSTER CHANGES ON 7 {maxAgeMs} {maxBytes}"));
    }

    public string Ask(int node, string line) => Cluster.Ask(this[node], line);

    public string Info(int node, string field) => Ask(node, "INFO changes").Split("\r\n")
        .FirstOrDefault(line => line.StartsWith($"changes_{field}:", StringComparison.Ordinal))?.Split(':', 2)[1] ?? "";

    /// <summary>The position of this moment.</summary>
    public string Now() => Ask(2, $"XREAD STREAMS {Stream} $").Split("\r\n").Last(static line => line.Contains('-'));

    /// <summary>All changes after a position, with their arguments.</summary>
    public List<Change> Read(string after = "0", int node = 2, int count = 5000)
    {
        List<Change> changes = [];
        for (NetClient client = this[node].Connect(); ; after = changes[^1].Id)
        {
            string reply = Cluster.Ask(client, $"XRANGE {Stream}:arguments ({after} + COUNT {count}");
            Assert.True(reply[0] == '*', reply);
            if (ReplyTree.Parse(reply) is not object?[] { Length: > 0 } entries) return changes;
            changes.AddRange(entries.Cast<object?[]>().Select(static entry => new Change(
                (string)entry[0]!, ((object?[])entry[1]!).Cast<string>().Chunk(2).ToDictionary(static it => it[0], static it => it[1]))));
        }
    }
}
