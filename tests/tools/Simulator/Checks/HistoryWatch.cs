// When the log of changes may have a gap. A member that stays in sync, with the same process and a healthy disk, has all changes of its
// shard in its files. So a gap is excused only if each member of some shard has failed since the cluster reached the reader's stamp.
// That is stricter than the promise, which needs a minute in sync: schedules are too short for that.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Durability;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Checks;

/// <summary>Follows the greatest stamp of a cluster, and since which stamp each member has kept its history.</summary>
public sealed class HistoryWatch : IScheduled
{
    private const long LookEveryUs = 20_000;

    private readonly VirtualCluster _cluster;
    private readonly Dictionary<NodeSeat, (Process? Process, Member Member, long SinceStamp)> _members = [];
    private readonly Dictionary<NodeSeat, ShardId> _shards = [];
    private readonly List<(long AtUs, long Stamp)> _stamps = [(0, 0)];

    public HistoryWatch(VirtualCluster cluster)
    {
        _cluster = cluster;
        Fire(0, 0);
    }

    /// <summary>Whether the changes from a stamp on may be lost.</summary>
    public bool MayLack(long stamp)
    {
        Look();
        return _shards.GroupBy(static each => each.Value).Any(shard => shard.All(each => _members[each.Key].SinceStamp >= stamp));
    }

    /// <summary>A time before which no write has got a stamp above this one.</summary>
    public long TimeOf(long stamp) => _stamps.FindLast(each => each.Stamp <= stamp).AtUs;

    public void Fire(int kind, long argument)
    {
        Look();
        _cluster.World.At(_cluster.World.NowUs + LookEveryUs, this, 0);
    }

    private static Member InSync(NodeSeat seat)
    {
        if (seat is not { IsRunning: true, Process.IsDiskWell: true, Shards: { } shards, View: { } view } || seat.Occupant.HasDiskError
            || !seat.Occupant.Member.IsLoaded) return default;
        var member = new Member(view.Myself.Id, seat.Occupant.Member.Life);
        return (shards.Leading ?? shards.Record)?.IsInSync(member) == true ? member : default;
    }

    private void Look()
    {
        long stamp = _stamps[^1].Stamp;
        foreach (NodeSeat seat in _cluster.Seats)
            if (seat.Process is not null) stamp = Math.Max(stamp, ((HexadOccupant)seat.Occupant).ChangeStamp);
        _stamps.Add((_cluster.World.NowUs, stamp));
        foreach (NodeSeat seat in _cluster.Seats)
        {
            Member member = InSync(seat);
            if (seat.Shards is { Shard.IsNone: false } shards) _shards[seat] = shards.Shard;
            (Process? process, Member before, _) = _members.GetValueOrDefault(seat);
            if (member == default || member != before || process != seat.Process) _members[seat] = (seat.Process, member, stamp);
        }
    }
}
