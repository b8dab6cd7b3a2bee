// An operator adds and removes a key group again and again, at any node, while clients write keys of it that expire soon.
//
//   always: a stored key is in the table of its slot, and members that are in no change have the same groups
//   at rest: every change has ended, and another one succeeds
using System;
using System.Linq;
using System.Text;
using System.Threading.Tasks;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Serving.Seam;
using Hexad.Simulator.Schedules;

namespace Hexad.Simulator.Load;

/// <summary>Changes of the key groups, through all faults.</summary>
public sealed class GroupChanges : ISideLoad
{
    public const string Name = "group-changes";

    private const string GroupName = "extra", Prefix = "extra:";
    private const int KeyCount = 3;

    private readonly VirtualCluster _cluster;
    private bool _isAuditing;

    public GroupChanges(VirtualCluster cluster)
    {
        _cluster = cluster;
        cluster.Every(700_000, () => Send(Change));
        cluster.Every(500_000, () => Send(Write));
        cluster.Every(50_000, Check);
    }

    private NodeSeat[] Members => [.. _cluster.Seats.Where(static seat => seat.View is { KeyGroups.IsAlone: false })];

    public async Task Audit()
    {
        _isAuditing = true;
        bool hasEnded = await Until(() => Settled() is not null);
        KeyGroups? before = Settled();
        long askAtUs = 0;
        if (!hasEnded) _cluster.Verdict.Violated("A change of the key groups does not end");
        else if (before is not null && !await Until(HasChanged)) _cluster.Verdict.Violated("The key groups cannot be changed at rest");
        _isAuditing = false;

        bool HasChanged()
        {
            if (Settled() is not { } groups) return false;
            if (!groups.Equals(before)) return true;
            if (_cluster.World.NowUs < askAtUs) return false;
            askAtUs = _cluster.World.NowUs + 1_000_000;
            Change(Members[0]);
            return false;
        }
    }

    private Task<bool> Until(Func<bool> isSo) =>
        _cluster.World.Timeline.Until(isSo, _cluster.AuditBoundUs, VirtualCluster.LookEveryUs);

    private KeyGroups? Settled() => Members.Select(static seat => seat.View!.KeyGroups.Stored).Distinct().ToArray()
        is [{ Stage: GroupStage.Open } status] ? status.Groups : null;

    private void Send(Action<NodeSeat> call)
    {
        if (!_isAuditing && Members is { Length: > 0 } members) call(members[_cluster.World.ChanceOfClients.Below(members.Length)]);
    }

    private void Change(NodeSeat seat) => _cluster.Operator.Send(seat.Address, null,
        seat.View!.KeyGroups.Active.InUse.Find(GroupName) is null
            ? ["CLUSTER", "KEY-GROUPS", "ADD", $"{GroupName}={Prefix}"] : ["CLUSTER", "KEY-GROUPS", "REMOVE", GroupName]);

    private void Write(NodeSeat seat) => _cluster.Operator.Send(new Endpoint(seat.Machine.Address, seat.PrimaryPort), null,
        "SET", $"{Prefix}{_cluster.World.ChanceOfClients.Below(KeyCount)}", "1", "PX", "200");

    private void Check()
    {
        NodeSeat[] members = Members;
        if (members.Select(static seat => seat.View!.KeyGroups.Active).Where(static status => status.Stage == GroupStage.Open)
            .DistinctBy(static status => status.Groups).Count() > 1) _cluster.Verdict.Violated("Two nodes place keys by different groups");
        foreach (NodeSeat seat in members.Where(static seat => HasMisplacedKey(((HexadOccupant)seat.Process!.Occupant).Keyspace)))
            _cluster.Verdict.Violated($"{seat} has a key that has changed its slot");
    }

    private static bool HasMisplacedKey(Databases all)
    {
        var stored = new KeyBuffer();
        foreach (byte[] key in Enumerable.Range(0, KeyCount).Select(static number => Encoding.ASCII.GetBytes($"{Prefix}{number}")))
        {
            SlotIndex plain = SlotIndex.Of(key);
            SlotIndex former = all.KeySlots.Of(key) == plain ? SlotIndex.Of(key.AsSpan(0, Prefix.Length)) : plain;
            stored.Clear();
            all[0].KeysInSlot(former, int.MaxValue / 2, stored);
            for (int i = 0; i < stored.Count; i++)
                if (stored[i].SequenceEqual(key)) return true;
        }

        return false;
    }
}
