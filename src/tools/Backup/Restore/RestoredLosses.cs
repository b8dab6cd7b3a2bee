using System;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Backup;

/// <summary>Ends each <see cref="KeyLoss"/> that a restore has undone. Files of another shard, or from after the loss, end none.</summary>
internal sealed class RestoredLosses(ClusterRequest request, ClusterLog log, KeyGroups groups)
{
    private readonly SlotSet _slotsWithKeys = new();

    /// <summary>False until the first write, since a selection also gets the cluster's own keys before that.</summary>
    public bool IsWatching { get; set; }

    /// <summary>The same selection, which also notes the slots of the selected keys.</summary>
    public Func<ReadOnlySpan<byte>, bool> Watching(Func<ReadOnlySpan<byte>, bool> isWanted) => key =>
    {
        if (!isWanted(key)) return false;
        if (IsWatching) _slotsWithKeys.Add(groups.SlotOf(key).Value);
        return true;
    };

    /// <summary>Counts these slots as having had keys.</summary>
    public void Add(SlotSet slots) => _slotsWithKeys.Set(Slots.Where(slot => slots.Has(slot) || _slotsWithKeys.Has(slot)).Bits);

    /// <summary>After a complete restore of these slots. <paramref name="stamp"/> is the time of a continuous backup's data.</summary>
    public void Settle(ClusterMap map, SlotSet slots, long? stamp, bool hasAddedKeys)
    {
        if (request.OnlyRegrouped || request.Databases is not null) return;
        ClusterNode node = map.Nodes[0];
        Endpoint? member = map.HasClosedSlots ? node.Endpoint : ManagerGuard.ManagedMember([node.Address], request.Credentials);
        if (member is null) return;
        bool IsUndone(KeyLoss loss) => stamp is null ? hasAddedKeys && loss.Slots.Overlaps(_slotsWithKeys.Bits)
            : stamp <= loss.UnixMs || loss.BackupPosition == $"{stamp + 1}-0" || request.Until == KeyLoss.EndOf + loss.BackupPosition;

        var store = new GoalStore(member, request.Credentials, log.Commands);
        string? left = null;
        if (store.AmendLosses(entry => left = KeyLoss.Without(entry, slots, IsUndone)) is { } error)
            log.Warn($"*** If {log.Commands.Doctor} reports these slots as emptied, it goes on doing so: {error.Line}");
        // A read brings a node's copy up to date, so that its slots are open when the command ends.
        foreach (ClusterNode each in map.HasClosedSlots ? map.Nodes : [])
        {
            if (!each.TryRequest(out _, out string fault, "CLUSTER", "FACTS", "GET", KeyLoss.Entry))
                log.Warn($"*** {each.Address} may open the restored slots later: {fault}");
        }

        foreach (KeyLoss loss in KeyLoss.AllIn(left))
        {
            log.Warn($"*** Slots {loss.Slots.Describe(',')} may still lack the keys that they had before 'recover'. "
                + $"See {log.Commands.Doctor}.");
        }
    }
}
