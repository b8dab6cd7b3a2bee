using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Wire.Bus;

namespace Hexad.Life;

/// <summary>
/// The shards of a hand-run life that may have lost all copies of some writes in this episode. Only these may stop, and only their
/// writes since the first fault are forgiven when the operator confirms a loss.
/// </summary>
internal sealed class Hazards(HandRunLife life)
{
    /// <summary>What a power failure takes under <c>appendfsync everysec</c>.</summary>
    private const int UnsyncedMs = 2000;

    private readonly List<NodeStrike> _strikes = [];
    private readonly List<(Shard Shard, long SinceMs)> _endangered = [];

    public void Add(Fault fault, NodeStrike strike)
    {
        if (fault.Impact != Impact.None) _strikes.Add(strike);

        // Without a sync of each write, a member that has crashed is no longer in sync. Operations ask for that before it strikes.
        if (fault.Harm == Harm.Crash && !life.Settings.SyncsAlways) life.Episode.Note(Events.CopiesLost);
    }

    /// <summary>Notes that members of a shard crash now.</summary>
    public void Crash(Shard shard, int memberCount)
    {
        if (life.Settings.SyncsAlways) return;
        Endanger(shard, Ambient.UnixMs);
        if (memberCount == shard.Machines.Length) life.Outages.Allow(Impact.Outage, shard.Side);
    }

    public bool IsStruck(Shard shard) => StrikesAt(shard).Any();

    public void Endanger(Shard shard, long sinceMs)
    {
        life.Episode.Note(Events.CopiesLost);
        lock (_endangered) _endangered.Add((shard, sinceMs));
    }

    /// <summary>The operator has answered a question of <c>recover</c> with yes.</summary>
    public void ConfirmLoss(Side side)
    {
        (Shard Shard, long SinceMs)[] endangered;
        lock (_endangered) endangered = [.. _endangered.Where(each => each.Shard.Side == side)];
        foreach ((Shard shard, long sinceMs) in endangered)
        {
            life.Count(HandRunEvent.LossConfirmed);
            life.Episode.Note(Events.HistoryEnded);
            if (side != life.Source) continue;
            long firstMs = StrikesAt(shard).Select(strike => strike.BeganMs ?? sinceMs).Append(sinceMs).Min();

            // The shard has waited for the operator.
            life.Outages.Allow(Impact.Outage, side, agoMs: Ambient.UnixMs - firstMs).Dispose();
            long fromMs = firstMs - (life.Settings.SyncsAlways ? 0 : UnsyncedMs);
            life.ForgiveLoss(fromMs, SlotsOf(shard), () => side.Target?.Endpoint ?? side.Balancer);
        }
    }

    public void Clear()
    {
        _strikes.Clear();
        _endangered.Clear();
    }

    // Slots may have moved to the shard since it was chosen.
    private static SlotSet SlotsOf(Shard shard)
    {
        IEnumerable<Shard> present = shard.Side.Shards().Where(each => each.Machines.Intersect(shard.Machines).Any());
        string ranges = string.Join(' ', present.Append(shard).SelectMany(static each => each.SlotRanges));
        return SlotSet.Parse(ranges, ' ') ?? throw new FormatException($"These are no slots: {ranges}");
    }

    private IEnumerable<NodeStrike> StrikesAt(Shard shard) =>
        _strikes.Where(strike => shard.Machines.Intersect(strike.Shard.Machines).Any());
}
