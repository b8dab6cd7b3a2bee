using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.ClusterTool;

/// <summary>What the commands that add, remove, repair and save nodes have to do in addition where shards are durable.</summary>
public sealed class DurableShards(ClusterMap map, ClusterLog log)
{
    private const int MinVoters = 3;
    private const int PatienceMs = 20_000;

    /// <summary>Whether a node is a member of a durable shard.</summary>
    public static bool Has(ClusterNode node) => Status(node) is { IsMember: true };

    /// <summary>Whether a node is a member of a shard whose promise holds.</summary>
    public static bool IsOn(ClusterNode node) => Status(node) is { IsOn: true };

    /// <summary>Switches durability on for a primary that has just joined. It may not have heard from enough voters yet.</summary>
    public bool SwitchOn(ClusterNode node)
    {
        log.Step($">>> Switching durability on for {node.Address}, so that it can get slots of the durable shards.");
        string fault = "";
        if (Polling.Until(() => node.TryRequest(out _, out fault, "CLUSTER", "DURABILITY", "ON"), PatienceMs)) return true;
        log.Bad($"[ERR] {node.Address} has joined, but is not durable, so it cannot get slots: {fault}");
        return false;
    }

    /// <summary>Whether every durable shard can replace a node as its voter; prints the refusal otherwise.</summary>
    public bool MayRemove(ClusterNode leaving)
    {
        // The shard of a primary ends with it.
        foreach (ClusterNode member in map.Nodes.Where(node => node != leaving && node.View.MasterId != leaving.Id))
        {
            string[] voters = Voters(member);
            if (!voters.Contains(leaving.Id)) continue;
            int left = voters.Count(id => id != leaving.Id && map.Find(id) is not null);
            if (map.Nodes.Count > MinVoters && left > voters.Length / 2) continue;
            log.Bad($"[ERR] {leaving.Address} is a voter of the durable shard of {member.Address}, which could not replace it. "
                + (left > voters.Length / 2 ? "Add another node first" : "Bring its other voters back first")
                + $", or switch durability off: {log.Commands.Tool($"durability {member.Address} off")}");
            return false;
        }

        return true;
    }

    /// <summary>Waits until no shard has a removed node as a voter. Removing the next one before that could stop a shard.</summary>
    public bool AwaitVoters(string removedId)
    {
        if (!MayBeVoter(removedId)) return true;
        log.Step(">>> Waiting until the durable shards have replaced the node as a voter...");
        if (Polling.Until(() => !MayBeVoter(removedId), PatienceMs)) return true;
        log.Bad("[ERR] The node is removed, but a durable shard still counts it as a voter. Remove no other node before "
            + $"{log.Commands.Tool($"check {map.Nodes[0].Address}")} reports no problem.");
        return false;
    }

    /// <summary>Whether no node is left that may have the keys of uncovered slots; prints the better way otherwise.</summary>
    public bool MayCover()
    {
        foreach (ClusterNode node in map.Nodes)
        {
            string recover = log.Commands.Tool($"recover {node.Address}");
            bool isOrphan = node.IsReplica && map.Find(node.View.MasterId ?? "") is null && Has(node);
            if (!isOrphan && Status(node) is not { OpenMoves: > 0 }) continue;
            log.Bad($"[ERR] No slots were assigned. {node.Address} " + (isOrphan
                ? $"has data of a durable shard without a primary. Bring the other members back, or go on with its data: {recover}"
                : $"has an open move, which ends when the other shard is back. If that is lost for good, end the move: {recover}"));
            return false;
        }

        return true;
    }

    /// <summary>
    /// Whether the primary of a durable shard has every write that was acknowledged so far; true for any other primary. A read proves
    /// that, since a primary that has been replaced gives no reply to it.
    /// </summary>
    public bool HasAllWrites(ClusterNode master)
    {
        if (master.Slots.Count == 0 || !Has(master)) return true;
        if (GroupState.Of(master) is not { } state) return false;
        if (master.TryRequest(out _, out string fault, "EXISTS", KeyIn(master.Slots, state.Groups))) return true;
        log.Bad(fault.StartsWith("NOPERM ", StringComparison.Ordinal)
            ? $"[ERR] {master.Address} cannot be asked whether it has all acknowledged writes: {fault}"
            : $"[ERR] {master.Address} does not serve its durable shard, so it may lack acknowledged writes: {fault}");
        return false;
    }

    /// <summary>
    /// Whether no durable shard has a move open, or has got slots since an <paramref name="earlier"/> map. Its dump would lack their keys
    /// even if they have gone back since.
    /// </summary>
    public bool IsAtRestSince(ClusterMap earlier) => map.Masters.All(master => !Has(master)
        || (Status(master) is { OpenMoves: 0 } && earlier.Find(master.Id)?.View.Epoch == master.View.Epoch));

    /// <summary>
    /// Only the primary of a shard knows that a voter has been replaced, so one that does not answer proves nothing. A shard whose slots
    /// have all been given to others serves nobody, and may have stopped for good.
    /// </summary>
    private bool MayBeVoter(string id)
    {
        var members = new List<DurabilityStatus>();
        foreach (ClusterNode node in map.Nodes.Where(node => node.Id != id))
        {
            if (node.TryRequest(out Reply info, out _, "INFO", "durability"))
            {
                if (DurabilityStatus.Of(new InfoFields(info.Text)) is { IsMember: true } status) members.Add(status);
            }
            else if (!node.IsReplica)
            {
                // This connects again.
                node.RequestViews();
                return true;
            }
        }

        return members.GroupBy(static member => member.Shard).Any(shard => shard.Any(member => member.Voters.Contains(id))
            && !shard.Any(member => member.State == "primary" && !member.Voters.Contains(id))
            && !shard.All(static member => member.HasLostAllSlots));
    }

    /// <summary>Null if the node has no durable shards, or does not answer: the next command reports that.</summary>
    private static DurabilityStatus? Status(ClusterNode node) =>
        node.TryRequest(out Reply info, out _, "INFO", "durability") ? DurabilityStatus.Of(new InfoFields(info.Text)) : null;

    private static string[] Voters(ClusterNode node) => [.. Status(node)?.Voters ?? []];

    private static string KeyIn(SlotSet slots, KeyGroups groups) => Enumerable.Range(0, int.MaxValue)
        .Select(static number => $"{(char)('0' + (number % 64))}{number / 64}")
        .First(key => slots.Has(groups.SlotOf(Encoding.ASCII.GetBytes(key)).Value));
}
