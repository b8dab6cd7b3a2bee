using System;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.ClusterTool;

/// <summary>What the commands that repair and save nodes have to do in addition where shards are durable.</summary>
public sealed class DurableShards(ClusterMap map, ClusterLog log)
{
    /// <summary>Whether a node is a member of a durable shard.</summary>
    public static bool Has(ClusterNode node) => Status(node) is { IsMember: true };

    /// <summary>Whether a node is a member of a shard whose promise holds.</summary>
    public static bool IsOn(ClusterNode node) => Status(node) is { IsOn: true };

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

    /// <summary>Null if the node has no durable shards, or does not answer: the next command reports that.</summary>
    private static DurabilityStatus? Status(ClusterNode node) =>
        node.TryRequest(out Reply info, out _, "INFO", "durability") ? DurabilityStatus.Of(new InfoFields(info.Text)) : null;

    private static string KeyIn(SlotSet slots, KeyGroups groups) => Enumerable.Range(0, int.MaxValue)
        .Select(static number => $"{(char)('0' + (number % 64))}{number / 64}")
        .First(key => slots.Has(groups.SlotOf(Encoding.ASCII.GetBytes(key)).Value));
}
