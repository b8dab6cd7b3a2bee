using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>This node as the sender of messages, which carry its state. Those to the node itself wait in a queue.</summary>
internal sealed class LocalNode(IShardHost host, IShardRouting routing, IMemberData data, StorageHealth health)
{
    // Less passes any usable link, or any usable disk, well within the timeout. An ordinary load also fills appends of some megabytes.
    private const int LargeCommandBytes = 64 << 10, LargeAppendBytes = 16 << 20;

    /// <summary>The shard that the node's data has joined.</summary>
    public ShardId Joined { get; set; }

    public bool IsStopping { get; set; }

    /// <summary>Why the node cannot go on until its script has ended; null if it can.</summary>
    public string? WhyStuck { get; set; }

    /// <summary>When each member of its shard last reported that it was shutting down.</summary>
    public Dictionary<NodeId, MonotonicMs> SeenStoppingAt { get; } = [];

    public StorageHealth Health => health;

    /// <summary>What a member reports about itself.</summary>
    public MessageTraits Traits
    {
        get
        {
            bool isEligible = data.IsLoaded && !IsStopping && WhyStuck is null && host.MayFailOver;
            return MessageTraits.Member | (IsStopping ? MessageTraits.Stopping : 0) | (WhyStuck is null ? 0 : MessageTraits.Unfit)
                | (!isEligible ? 0 : health.State == StorageState.Ok ? MessageTraits.Eligible : MessageTraits.LastResort)
                | (health.CannotStore ? MessageTraits.CannotStore : 0)
                | (host.SyncsAlways ? 0 : MessageTraits.SyncsLate) | (host.MayFailOver ? 0 : MessageTraits.Barred)
                | (data.HasCutEnd ? MessageTraits.CutEnd : 0) | (TakesLargeWrite ? MessageTraits.TakesLargeWrite : 0)
                | (health.IsTested && !health.IsSuspect ? 0 : MessageTraits.Untested);
        }
    }

    public Queue<ShardMessage> ToMyself { get; } = new();

    public NodeId Myself => routing.Myself;

    private bool TakesLargeWrite => (data.Arriving.Bytes >= LargeCommandBytes && host.Now - data.Arriving.At < host.Waits.StandstillMs)
        || (health.LogBacklogBytes >= LargeAppendBytes && !health.CannotStore);

    public void Send(NodeId node, ShardMessage message)
    {
        message = message with { Traits = message.Traits | MessageTraits.KnowsMajority };
        if (message.Shard == Joined)
        {
            message = message with
            {
                Traits = message.Traits | Traits,
                Life = data.IsLoaded || data.State == DataState.Damaged ? data.Life : default,
                Position = data.IsLoaded ? data.Position : default,
                CommittedWrite = message.Kind == MessageKind.Heartbeat ? data.CommittedWrite : default,
            };
        }

        if (node == Myself) ToMyself.Enqueue(message);
        else if (routing.Find(node) is { KnowsRecords: true }) routing.Send(node, message.ToBytes());
    }

    /// <summary>Sends to the voters and the in-sync members of a record.</summary>
    public void SendToShard(ShardRecord record, ShardMessage message)
    {
        foreach (NodeId node in record.Nodes) Send(node, message);
    }

    /// <summary>Sends to every other node.</summary>
    public void Broadcast(ShardMessage message)
    {
        foreach (Peer peer in routing.Peers())
            if (peer.Id != Myself) Send(peer.Id, message);
    }

    /// <summary>A node as an operator knows it.</summary>
    public string Name(NodeId node) => routing.Find(node) is { } peer ? $"{node} ({peer.Endpoint})" : node.ToString();

    public string Names(IEnumerable<NodeId> nodes) => string.Join(", ", nodes.Select(Name));
}
