using System.Collections.Generic;
using System.Linq;
using Hexad.Wire.Bus;

namespace Hexad.Control;

/// <summary>Where the surviving copy of some slots is in the log of changes. Both stamps are 0 if no copy is left.</summary>
/// <param name="Slots">The slots.</param>
/// <param name="Era">The history in which the stamps count; 0 if it is unknown.</param>
/// <param name="Complete">The copy has all writes up to this stamp.</param>
/// <param name="Written">It has no write above this one.</param>
public sealed record CopyPosition(SlotSet Slots, long Era, long Complete, long Written)
{
    /// <summary>The time of its data.</summary>
    public long Stamp => long.Max(Complete, Written);

    /// <summary>Those of the shards with which a recovery goes on, and of the slots that it empties.</summary>
    public static List<CopyPosition> AllIn(IEnumerable<Incident> incidents, IReadOnlyList<ObservedNode> nodes, long eraOfLostSlots)
    {
        List<CopyPosition> positions = [];
        foreach (Incident incident in incidents)
        {
            positions.AddRange(incident.Losses.Select(loss => new CopyPosition(loss.Slots, eraOfLostSlots, 0, 0)));
            if (incident is { Kind: IncidentKind.StoppedShard, Losses: [], Orders: [var takeover] })
                positions.Add(Of(nodes.First(node => node.Address == takeover.Address)));
        }

        return positions.FindAll(static position => position.Slots.Count > 0);
    }

    public static CopyPosition Of(ObservedNode member) => Of(member.ShardSlots, member.Info);

    public static CopyPosition Of(SlotSet slots, InfoFields info)
    {
        var mark = new InfoFields(info["changes_last_mark"]?.Replace(',', '\n').Replace('=', ':') ?? "");
        return new(slots, mark.Number("era") ?? 0, mark.Number("closed") ?? 0, mark.Number("written") ?? 0);
    }

    /// <summary>That of a standby, in the history of its source.</summary>
    public static CopyPosition Of(StandbyStatus standby) => new(
        Layout.SetOf(Enumerable.Range(0, Layout.SlotCount)), StandbyStatus.EraOf(standby.SourceStream) ?? 0,
        standby.Stamp, standby.Stamp > 0 ? standby.Stamp : standby.NewestStamp);

    /// <summary>Whether the data up to a stamp has every committed write of this copy.</summary>
    public bool IsWithin(long era, long stamp) => Era != 0 && era == Era && stamp >= Stamp;

    /// <summary>Whether that data may also have more.</summary>
    public bool Precedes(long era, long stamp) => IsWithin(era, stamp) && stamp > Complete;

    /// <summary>Leaves out the slots of others.</summary>
    public CopyPosition Without(IReadOnlyList<CopyPosition> others) => this with
    {
        Slots = Layout.SetOf(Enumerable.Range(0, Layout.SlotCount).Where(slot => Slots.Has(slot) && !others.Any(it => it.Slots.Has(slot)))),
    };
}
