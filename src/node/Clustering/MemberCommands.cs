using System.Collections.Generic;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Wire.Bus;

namespace Hexad.Clustering;

/// <summary>The subcommands of CLUSTER that change roles or slots, as they go through the rules of a durable shard.</summary>
internal sealed class MemberCommands(NodeState node, ClusterModule cluster)
{
    private const string InTransaction = "A member of a durable shard does not accept this command within a transaction";

    /// <summary>The rules of this node's shard, if it is a member.</summary>
    private IShardDecisions? Shard => cluster.Shards is { Shard.IsNone: false } shards ? shards : null;

    /// <summary>CLUSTER ADDSLOTS and ADDSLOTSRANGE. <paramref name="takesOver"/>: the slots may be those of a lost durable shard.</summary>
    public void AddSlots(ref CommandContext call, Session session, List<(int First, int Last)> ranges, bool takesOver)
    {
        if (Shard is null && !takesOver)
        {
            cluster.Operate(ref call, session, op => op.AddSlots(ranges));
            return;
        }

        var slots = new SlotSet();
        if (Gather(ranges, slots) is { } error) call.Reply.Error("ERR " + error);
        else if (Shard is null) cluster.Operate(ref call, session, op => op.TakeOverSlots(slots));
        else if (!call.MayBlock) call.Reply.Error("ERR " + InTransaction);
        else
        {
            session.Wait();
            cluster.Routing.AddSlots(slots, takesOver, refusal => session.EndWait(reply =>
            {
                if (refusal is null) reply.Ok();
                else reply.Error("ERR " + refusal);
            }));
        }
    }

    public void Failover(ref CommandContext call, Session session, FailoverKind kind)
    {
        if (Shard is not { } shard)
            cluster.Operate(ref call, session, op => op.Failover(kind != FailoverKind.Planned, kind == FailoverKind.Takeover));
        else if (shard.Failover(kind) is { } error) call.Reply.Error("ERR " + error);
        else
        {
            if (kind == FailoverKind.Takeover) cluster.Routing.GiveUpSilentMembers();
            call.Reply.Ok();
        }
    }

    public void Replicate(ref CommandContext call, Session session, string id)
    {
        // A command that is refused, or changes nothing, must not end the membership.
        bool leaves = Shard is not null && cluster.Machine.Operate(node.Now,
            op => op.Find(id) is { } primary && primary != cluster.Machine.Myself.Primary && op.WhyNoReplica(primary) is null);
        if (!leaves || TryLeave(ref call)) cluster.Operate(ref call, session, op => op.Replicate(id));
    }

    /// <summary>CLUSTER REPLICATE NO ONE.</summary>
    public void Detach(ref CommandContext call, Session session)
    {
        if (Shard is null || cluster.Machine.Myself.IsPrimary || TryLeave(ref call)) cluster.Operate(ref call, session, op => op.Detach());
    }

    public void Reset(ref CommandContext call, Session session, bool isHard)
    {
        bool leaves = Shard is not null && cluster.Machine.Operate(node.Now, static op => op.WhyNoReset is null);
        if (leaves && !TryLeave(ref call)) return;
        if (cluster.Machine.Operate(node.Now, static op => op.WhyNoReset is null)) cluster.ForgetDefinitions();
        cluster.Operate(ref call, session, op => op.Reset(isHard));
    }

    private bool TryLeave(ref CommandContext call)
    {
        string? error = call.MayBlock ? Shard!.TryLeave() : InTransaction;
        if (error is not null) call.Reply.Error("ERR " + error);
        return error is null;
    }

    private static string? Gather(List<(int First, int Last)> ranges, SlotSet slots)
    {
        foreach ((int first, int last) in ranges)
        {
            if (first > last) return $"start slot number {first} is greater than end slot number {last}";
            for (int slot = first; slot <= last; slot++)
                if (!slots.Add(slot)) return $"Slot {slot} specified multiple times";
        }

        return null;
    }
}
