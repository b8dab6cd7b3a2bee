using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Core;
using Hexad.Durability;

namespace Hexad.Cluster.Tests;

/// <summary>The rules of a durable shard, for tests that make the decisions themselves. It notes what the cluster reports.</summary>
internal sealed class ScriptedShards : IShardDecisions
{
    public ShardId Shard { get; set; }
    public ShardRecord? Leading { get; set; }
    public ShardRecord? Record { get; set; }
    public bool IsCurrent { get; set; }
    public bool IsReady => true;

    public string WhyNotServing => "The test has not named a primary";
    public bool HasStopped => false;
    public bool IsServedWithoutThisNode => false;

    public bool IsInSync(NodeId node) => false;
    public bool HasOpenMoves => false;
    public List<(NodeId Sender, string Text)> Messages { get; } = [];
    public int PeerChanges { get; private set; }
    public SlotRanges? Added { get; private set; }

    public void Receive(NodeId sender, ReadOnlySpan<byte> message) => Messages.Add((sender, Encoding.Latin1.GetString(message)));

    public void PeersChanged() => PeerChanges++;

    public void PeerIsBusy(NodeId peer)
    {
    }

    public void WasBusy(long durationMs)
    {
    }

    public void AddSlots(SlotRanges slots, Action<string?> done)
    {
        Added = slots;
        done(null);
    }

    public string? Failover(FailoverKind kind) => throw new NotSupportedException();

    public string? TryLeave() => throw new NotSupportedException();

    public Move? BeginGiving(SlotRanges slots, ShardId target) => throw new NotSupportedException();

    public bool TryGiveUp(Move move) => throw new NotSupportedException();

    public bool BeginReceiving(Move move) => throw new NotSupportedException();

    public bool IsOpen(int slot) => false;
}
