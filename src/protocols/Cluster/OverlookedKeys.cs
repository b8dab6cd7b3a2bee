using System.Linq;
using Hexad.Core;

namespace Hexad.Cluster;

/// <summary>
/// Keys that a tool has left behind because it moves only database 0 of a slot. They may be the only copies.
///
///     migrating ──▶ another shard takes the slot ──▶ still marked as migrating ──▶ no such keys: the slot is closed, and its keys go
///                                                                              └─▶ importing, until a tool has carried them to the owner
///
/// Only a primary that has its data decides. Until then the mark is in nodes.conf and on the replicas, and outlasts restarts and failovers.
/// </summary>
internal sealed class OverlookedKeys(ClusterState state)
{
    private bool IsDataUnknown => state.Replication.IsLoading || state.Comeback.IsOpen;

    /// <summary>Whether this node must not become a replica of another shard, which would drop such keys.</summary>
    public bool MayExist => state.Slots.Importing.Keys.Concat(state.Slots.Migrating.Keys).Any(MayExistIn);

    /// <summary>Whether this node may have keys of a slot in other databases than 0.</summary>
    public bool MayExistIn(int slot) => state.Options.ClusterDatabases > 1 && (IsDataUnknown || CountIn(slot) > 0);

    /// <summary>Whether another shard has taken a slot that was leaving key by key, and its keys have not been counted yet.</summary>
    public bool IsUndecided(int slot) => state.Options.ClusterDatabases > 1 && state.Slots.MigratingTo(slot) is not null
        && state.Slots.Owner(slot) is { } owner && owner.ShardId != state.Myself.ShardId;

    /// <summary>Closes the undecided slots, or opens them as imports: that is the state in which tools carry keys to the owner.</summary>
    public void Decide()
    {
        if (state.Options.ClusterDatabases == 1 || !state.Slots.IsMoving || !state.Myself.IsPrimary || IsDataUnknown) return;
        int[] undecided = [.. state.Slots.Migrating.Keys.Where(IsUndecided)];
        if (undecided.Length == 0) return;
        foreach (int slot in undecided)
        {
            state.Slots.SetMigrating(slot, null);
            if (CountIn(slot) is not (> 0 and var keys)) continue;
            ClusterNode owner = state.Slots.Owner(slot)!;
            state.Log(ClusterLogLevel.Warning, $"Node {ClusterState.Name(owner)} has taken slot {slot} without {keys} keys in other "
                + $"databases than 0. They are kept here, and not served. {Operator.OtherDatabasesAdvice}", EventKind.Trouble);
            state.FormerSlots.Remove(slot);
            state.Slots.SetImporting(slot, owner);
        }

        state.Save(isUrgent: true);
    }

    private long CountIn(int slot) => state.Neighbours.KeysInOtherDatabases(new SlotIndex((ushort)slot));
}
