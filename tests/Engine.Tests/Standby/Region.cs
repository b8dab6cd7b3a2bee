using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Introspection;
using Hexad.Options;
using Hexad.Wire.Resp;
using Xunit;

namespace Hexad.Engine.Tests.Standby;

/// <summary>A durable cluster on a shared net. Node n begins in shard n % shards; 0 shards make a single shard.</summary>
internal sealed class Region
{
    public const string Ok = "+OK\r\n";

    private const int PrimaryOffset = 2000;

    private readonly int _firstPort;
    private readonly Action<NodeOptions> _configure;

    public Region(NodeNet net, int firstPort, int shards, int replicas = 0, Action<NodeOptions>? change = null)
    {
        (Net, _firstPort) = (net, firstPort);
        _configure = options =>
        {
            (options.AppendOnly, options.PrimaryPort, options.ClusterSingleShard) = (true, options.Port + PrimaryOffset, shards == 0);
            options.EnableDebugCommand = ProtectedAction.Yes;
            change?.Invoke(options);
        };
        int count = Math.Max(1, shards);
        for (int i = 0; i < count; i++)
        {
            NetHost host = Join();
            Assert.Equal(Ok, Ask(host, $"CLUSTER ADDSLOTSRANGE {i * SlotIndex.Count / count} {(i + 1) * SlotIndex.Count / count - 1}"));
        }

        Until(() => Hosts.TrueForAll(host => NetScene.Machine(host).IsHealthy && NetScene.Machine(host).Nodes.Count == count));
        // A durable shard needs three voters.
        for (int i = count; i < Math.Max(3, count * (1 + replicas)); i++)
            Hosts.Add(NetScene.AddReplica(net, Hosts[i % count], firstPort + i, _configure));
        net.Run(3000);
        foreach (NetHost primary in Hosts.Take(count)) Assert.Equal(Ok, Ask(primary, "CLUSTER DURABILITY ON"));
        net.Run(1000);
    }

    public NodeNet Net { get; }

    public List<NetHost> Hosts { get; } = [];

    public IEnumerable<NetHost> Primaries =>
        Hosts.Where(static host => host is { IsUp: true, IsFrozen: false, Node.Calls: { IsServing: true, Myself.ServesSlots: true } });

    /// <summary>Host and port at which another cluster reaches it: the <c>primary-port</c> of its first node that runs.</summary>
    public string Address => $"127.0.0.1 {AnyHost.Port + PrimaryOffset}";

    private NetHost AnyHost => Hosts.First(static host => host is { IsUp: true, IsFrozen: false });

    public NetHost this[int index] => Hosts[index];

    public static long NumberOf(string reply)
    {
        Assert.StartsWith(":", reply, StringComparison.Ordinal);
        return long.Parse(reply[1..^2]);
    }

    public void SwitchLogOn(long era = 7)
    {
        foreach (NetHost primary in Primaries) Assert.Equal(Ok, Ask(primary, $"CLUSTER CHANGES ON {era} 3600000 1000000000"));
    }

    /// <summary>Adds a durable shard without slots.</summary>
    public NetHost AddShard()
    {
        NetHost host = Join();
        Net.Run(2000);
        Assert.Equal(Ok, Ask(host, "CLUSTER DURABILITY ON"));
        Net.Run(1000);
        return host;
    }

    public void Move(int first, int last, NetHost to)
    {
        Assert.StartsWith("$", Ask(to, $"CLUSTER MIGRATION IMPORT {first} {last}"), StringComparison.Ordinal);
        Until(() => to.Node.SlotMigrations!.Tasks[^1].IsOver);
        Assert.True(to.Node.Calls!.Serves(first), Ask(to, "CLUSTER MIGRATION STATUS ALL"));
        Until(() => Hosts.All(host => !host.IsUp || host.Node.Calls!.OwnerOf(first)?.Id == to.Node.Calls.Myself.Id));
    }

    /// <summary>Sends a command to the <c>primary-port</c> of a node.</summary>
    public string Run(string line) => Call(line.Split(' '));

    public string Call(params string[] words) => Call(Port(), words);

    /// <summary>Sends a command, and lets no time pass.</summary>
    public NetClient Begin(string line)
    {
        NetClient client = Port();
        client.Send(Encoding.ASCII.GetBytes(line + "\r\n"));
        return client;
    }

    public NetClient Port() => AnyHost.ConnectTo(AnyHost.Port + PrimaryOffset, "127.0.0.1");

    public string Ask(NetHost host, string line) => Call(host.Connect(), line.Split(' '));

    public string Call(NetClient client, params string[] words) => Read(client, client.Call(words));

    public string Read(NetClient client, string begun = "")
    {
        var text = new StringBuilder(begun);
        var replies = new ReplyCounter();
        int whole = replies.Feed(Encoding.Latin1.GetBytes(begun));
        Until(() =>
        {
            string more = client.ReadAll();
            text.Append(more);
            return (whole += replies.Feed(Encoding.Latin1.GetBytes(more))) > 0 || client.IsClosed;
        });
        return text.ToString();
    }

    public void Until(Func<bool> isDone) => Assert.True(Net.RunUntil(isDone, 30_000) >= 0);

    /// <summary>A field of CLUSTER STANDBY STATUS, or its error.</summary>
    public string Status(string field)
    {
        string reply = Run("CLUSTER STANDBY STATUS");
        return reply[0] == '*' ? $"{((object?[])ReplyTree.Parse(reply)!).Chunk(2).Single(pair => field.Equals(pair[0]))[1]}" : reply;
    }

    public void AwaitStatus(string field, string value)
    {
        for (int i = 0; i < 300 && Status(field) != value; i++) Net.Run(50);
        Assert.Equal(value, Status(field));
    }

    public string Info(NetHost host, string field, string section = "standby") => Ask(host, $"INFO {section}").Split("\r\n")
        .FirstOrDefault(line => line.StartsWith($"{section}_{field}:", StringComparison.Ordinal))?.Split(':', 2)[1] ?? "";

    /// <summary>Each key of all databases, with the digest of its value and its expiration time.</summary>
    public string[] Data()
    {
        List<string> all = [];
        foreach (NetHost primary in Primaries.ToArray())
        {
            NetClient client = primary.Connect();
            foreach (int db in Enumerable.Range(0, primary.Node.State.Databases.VisibleCount))
            {
                Assert.Equal(Ok, Call(client, "SELECT", $"{db}"));
                foreach (string key in ((object?[])ReplyTree.Parse(Call(client, "KEYS", "*"))!).Cast<string>())
                    all.Add($"{db} {key} {Call(client, "DEBUG", "DIGEST-VALUE", key)} {Call(client, "PEXPIRETIME", key)}");
            }
        }

        return [.. all.Order(StringComparer.Ordinal)];
    }

    /// <summary>Adds a primary without slots.</summary>
    public NetHost Join()
    {
        NetHost host = Net.Add(_firstPort + Hosts.Count, _configure);
        Hosts.Add(host);
        Net.Run(100);
        if (Hosts.Count > 1) Assert.Equal(Ok, Ask(host, $"CLUSTER MEET 127.0.0.1 {AnyHost.Port}"));
        return host;
    }
}

/// <summary>A cluster with the log of changes, and an empty one.</summary>
internal sealed class TwoRegions
{
    public TwoRegions(int sourceShards = 3, int shards = 2, int replicas = 0, Action<NodeOptions>? change = null, int sourceReplicas = 0)
    {
        Source = new Region(Net, 7001, sourceShards, sourceReplicas, change);
        Standby = new Region(Net, 7101, shards, replicas, change);
        Source.SwitchLogOn();
    }

    public NodeNet Net { get; } = new();

    public Region Source { get; private set; }

    public Region Standby { get; private set; }

    public TwoRegions Follow()
    {
        Assert.Equal(Region.Ok, Standby.Run($"CLUSTER STANDBY FOLLOW {Source.Address}"));
        CatchUp();
        return this;
    }

    /// <summary>Waits until the standby has applied all writes so far.</summary>
    public void CatchUp()
    {
        long now = Net.Time.Wall.Value + 1;
        bool HasAll(NetHost host) => host.Node.Standby!.State is var state && state.StoredOf(state.Stored.Slots) > now
            && state.FirstStamp > now;
        bool isReached = Net.RunUntil(() => Standby.Primaries.Sum(static host => host.Node.Calls!.Myself.Slots.Count) == SlotIndex.Count
            && Standby.Primaries.All(HasAll), 30_000) >= 0;
        Assert.True(isReached, isReached ? "" : Standby.Run("CLUSTER STANDBY STATUS"));
        Net.Run(300);
    }

    public void AssertEqual()
    {
        CatchUp();
        string[] data = Source.Data();
        Assert.NotEmpty(data);
        Assert.Equal(data, Standby.Data());
    }

    /// <summary>Writes that show if they run twice, out of order or in part.</summary>
    public void Write(int count = 20)
    {
        NetClient client = Source.Port();
        for (int i = 0; i < count; i++)
        {
            Assert.StartsWith(":", Source.Call(client, "RPUSH", $"list{i % 7}", $"{Net.NowMs}"), StringComparison.Ordinal);
            Assert.Equal(Region.Ok, Source.Call(client, "MSET", "a", $"{Net.NowMs}", "b", $"{Net.NowMs}", "c", $"{Net.NowMs}"));
        }
    }

    public void Switch()
    {
        long last = Region.NumberOf(Source.Run("CLUSTER STANDBY SEAL"));
        long stamp = Region.NumberOf(Standby.Run($"CLUSTER STANDBY PROMOTE ATLEAST {last}"));
        Assert.Equal(Region.Ok, Source.Run($"CLUSTER STANDBY FOLLOW {Standby.Address} AFTER {stamp}"));
        (Source, Standby) = (Standby, Source);
    }

    public long CopiedSlots() => Net.Hosts.Sum(static host => host.Node.Standby!.TotalCopiedSlots);
}
