using System;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Options;
using Hexad.Wire.Resp;
using Xunit;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>Three shards with a third of the slots each. Nodes 0 to 2 begin as primaries, and node n belongs to shard n % 3.</summary>
internal sealed class ShardedCluster
{
    public const int PrimaryOffset = 2000;
    public const string Ok = "+OK\r\n";
    private static readonly string[] tags = ["b", "c", "a"];

    public ShardedCluster(int replicas = 0, bool isDurable = false, Action<NodeOptions>? change = null, bool hasPort = false)
    {
        Configure = options =>
        {
            if (hasPort) options.PrimaryPort = options.Port + PrimaryOffset;
            change?.Invoke(options);
        };
        NetScene.Join(Net, _ => Configure);
        for (int i = 3; i < 3 + 3 * replicas; i++) NetScene.AddReplica(Net, this[i % 3], 7001 + i, Configure);
        Net.Run(replicas > 0 ? 5000 : 1000);
        for (int i = 0; i < 3 && isDurable; i++) Assert.Equal(Ok, Ask(this[i], "CLUSTER DURABILITY ON"));
        if (isDurable) Net.Run(1000);
    }

    public NodeNet Net { get; } = new();

    /// <summary>The options of its nodes, for one that is added.</summary>
    public Action<NodeOptions> Configure { get; }

    public NetHost this[int index] => Net.Hosts[index];

    /// <summary>A key in a slot that this shard has at first. All keys of a shard have the same slot.</summary>
    public static string Key(int shard, string name = "") => $"{{{tags[shard]}}}{name}";

    public static int SlotOf(string key) => SlotIndex.Of(Encoding.Latin1.GetBytes(key)).Value;

    /// <summary>A client of the <c>primary-port</c> of a node.</summary>
    public NetClient Port(int node = 0) => this[node].ConnectTo(this[node].Port + PrimaryOffset, "127.0.0.1");

    /// <summary>Waits until a node that runs serves the slot.</summary>
    public NetHost OwnerOf(int slot)
    {
        NetHost? owner = null;
        Until(() => (owner = Net.Hosts.Find(host => host is { IsUp: true, IsFrozen: false } && host.Node.Calls!.Serves(slot))) is not null);
        return owner!;
    }

    public string Ask(NetHost host, string line) => Ask(host.Connect(), line);

    public string Ask(NetClient client, string line) => Call(client, line.Split(' '));

    public string Call(NetClient client, params string[] words) => Read(client, 1, client.Call(words));

    /// <summary>Waits until so many whole replies have come, or the connection is closed.</summary>
    public string Read(NetClient client, int count = 1, string begun = "")
    {
        var text = new StringBuilder(begun);
        var replies = new ReplyCounter();
        int whole = replies.Feed(Encoding.Latin1.GetBytes(begun));
        Until(() =>
        {
            string more = client.ReadAll();
            text.Append(more);
            whole += replies.Feed(Encoding.Latin1.GetBytes(more));
            return whole >= count || client.IsClosed;
        });
        return text.ToString();
    }

    public void Until(Func<bool> isDone) => Assert.True(Net.RunUntil(isDone, 60_000) >= 0);

    /// <summary>Moves a slot atomically, and waits until all nodes know it.</summary>
    public void Move(int slot, NetHost to)
    {
        Assert.StartsWith("$", Ask(to, $"CLUSTER MIGRATION IMPORT {slot} {slot}"), StringComparison.Ordinal);
        Until(() => to.Node.Calls!.Serves(slot) && Net.Hosts.All(host =>
            !host.IsUp || host.IsFrozen || host.Node.Calls is not { } calls || calls.OwnerOf(slot)?.Id == to.Node.Calls.Myself.Id));
    }

    /// <summary>Begins to move a slot key by key.</summary>
    public void BeginMove(int slot, NetHost from, NetHost to)
    {
        Assert.Equal(Ok, Ask(to, $"CLUSTER SETSLOT {slot} IMPORTING {NetScene.Id(from)}"));
        Assert.Equal(Ok, Ask(from, $"CLUSTER SETSLOT {slot} MIGRATING {NetScene.Id(to)}"));
    }

    public void MoveKey(string key, NetHost from, NetHost to) => Assert.Equal(Ok, Ask(from, $"MIGRATE 127.0.0.1 {to.Port} {key} 0 5000"));

    public void EndMove(int slot, NetHost from, NetHost to)
    {
        foreach (NetHost host in (NetHost[])[to, from]) Assert.Equal(Ok, Ask(host, $"CLUSTER SETSLOT {slot} NODE {NetScene.Id(to)}"));
    }
}
