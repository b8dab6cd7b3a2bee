using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Histories;
using Hexad.Simulator.Virtual;
using Hexad.Wire.Bus;

namespace Hexad.Simulator.Checks;

/// <summary>
/// Looks at each node after each of its steps, and reports to <see cref="Excuses"/> whenever other data begins to serve a slot: what that
/// data is, what the node's files had to hold, and which replicas could have served instead.
/// </summary>
public sealed class OwnerWatch(World world, Verdict verdict, Story story, Excuses excuses, Lineage lineage)
{
    // Links have been made anew, and suspicions have ended, after this time without trouble.
    private const long CalmUs = 3_000_000;
    private readonly Dictionary<Process, Notes> _notes = [];
    private readonly Dictionary<string, (Process Process, int Boot)> _lastLoaded = [];
    private readonly Dictionary<(string Name, ReplicationId History), ReplicationOffset> _reached = [];

    /// <summary>Whether the nodes have append-only files.</summary>
    public bool HasLogs { get; set; }

    /// <summary>Whether records decide the owners: then only the histories of the nodes are followed here.</summary>
    public bool IsDurable { get; init; }

    /// <summary>All promotions in their order.</summary>
    public List<OwnerChange> Promotions { get; } = [];

    /// <summary>Called when a replica wins an election that no operator or primary has asked for, with the id of its primary.</summary>
    public Action<Process, NodeId>? Elected { get; set; }

    /// <summary>An operator sends CLUSTER FAILOVER FORCE to a process.</summary>
    public void Forces(Process process) => Of(process).MayForce = true;

    /// <summary>An operator sends CLUSTER FAILOVER TAKEOVER to a process.</summary>
    public void Overrules(Process process) => Of(process).MayTakeOver = true;

    public void Sent(Process from, in BusPacket packet)
    {
        Notes notes = Of(from);
        notes.IsEligible = packet.Badge is { } badge && (badge.HexadFlags & HexadFlags.IsEligible) != 0;
        if (packet.Type != PacketType.VoteRequest) return;
        (notes.RequestEpoch, notes.IsRequestManual) = (packet.CurrentEpoch, (packet.MessageFlags & MessageFlags.ForceVote) != 0);
    }

    /// <summary>The reply of WAIT may count only nodes that have received the write.</summary>
    public void CheckConfirmed(Operation write)
    {
        if (write.ConfirmedReplicas == 0 || write.Mark is not Position mark) return;
        int replicaCount = _reached
            .Where(each => each.Key.Name != mark.Name && lineage.Holds(new DataState(each.Key.History, each.Value), mark.State))
            .DistinctBy(static each => each.Key.Name).Count();
        if (replicaCount < write.ConfirmedReplicas) verdict.Violated($"{replicaCount} replicas have received {write}, by {mark}");
    }

    public void Stepped(Process process)
    {
        if (process.Occupant is not ClusterOccupant { Cluster: { } cluster } occupant) return;
        Notes notes = Of(process);
        ReplicationStatus status = occupant.Replication;
        var state = new DataState(status.History, status.Offset);
        if (state != notes.State) NoteState(process, notes, state, occupant);
        if (IsDurable) return;
        bool isDiskWell = process.IsDiskWell && !status.DiskFails;
        notes.TroubledAtUs = isDiskWell ? Math.Max(notes.TroubledAtUs, process.StalledAtUs) : world.NowUs;

        // A node that is loading syncs nothing of what its predecessor has written.
        if (notes.Restart is not null) occupant.Log.Stepped(world.NowUs, notes.TroubledAtUs);
        ClusterNode me = cluster.Myself;
        if (me.IsPrimary && notes.Primary is { } replaced && me.Slots.Count > 0) Promoted(process, notes, cluster, replaced);
        else if (occupant.HasLoaded) CheckStart(process, notes, cluster, occupant);
        if (HasLogs || !occupant.HasCopiedSlots) notes.Copied = state;
        CheckMigration(process, notes, cluster);
        if (cluster.Voters.Version != notes.VotersVersion && notes.IsServing) world.Counters.Count(Counter.VoterChanges);
        notes.Primary = me.IsReplica ? me.Primary?.Id : null;
        (notes.SlotCount, notes.VotersVersion) = (me.Slots.Count, cluster.Voters.Version);
    }

    private Notes Of(Process process)
    {
        if (!_notes.TryGetValue(process, out Notes? notes)) _notes.Add(process, notes = new Notes());
        return notes;
    }

    /// <summary>
    /// An id that nobody has said before was made by this node, out of what it says itself, or out of its data after its last step.
    /// </summary>
    private void NoteState(Process process, Notes notes, DataState state, ClusterOccupant occupant)
    {
        DataState origin = occupant.Origin;
        lineage.Seen(state.History, lineage.Knows(origin.History) ? origin : notes.State);
        notes.State = state;
        (string, ReplicationId) key = (process.Name, state.History);
        if (state.Offset >= _reached.GetValueOrDefault(key)) _reached[key] = state.Offset;
    }

    private static Position PositionOf(Process process) => (Position)process.Occupant.NewMark()!;

    private void Promoted(Process process, Notes notes, ClusterMachine cluster, NodeId replaced)
    {
        bool hasAsked = notes.RequestEpoch == cluster.Myself.ConfigEpoch;
        bool isManual = hasAsked && notes.IsRequestManual;
        (Fault cause, Counter counter, string how) =
            !hasAsked && notes.MayTakeOver ? (Fault.Operator, Counter.Takeovers, "takes over without an election")
            : isManual && notes.MayForce ? (Fault.Failover, Counter.ForcedPromotions, "wins a forced election")
            : isManual ? (Fault.PlannedFailover, Counter.PlannedPromotions, "takes over from a primary that has agreed")
            : (Fault.Failover, Counter.Elections, "is elected");
        Position position = PositionOf(process);
        var change = new OwnerChange(cause, position, cluster.Myself.Slots.Bits.ToArray())
        {
            IsForced = counter == Counter.ForcedPromotions,
            Rivals = counter == Counter.Elections ? RivalsOf(process, replaced, world.NowUs - CalmUs) : [],
        };
        world.Counters.Count(counter);
        if (change.Rivals.Count > 0) world.Counters.Count(Counter.ElectionsWithRivals);
        story.Add($"{process.Name} {how}, in epoch {position.Epoch} with {position.State}");
        (notes.MayForce, notes.MayTakeOver) = (notes.MayForce && !isManual, notes.MayTakeOver && hasAsked);
        Promotions.Add(change);
        excuses.Add(change);
        if (counter == Counter.Elections) Elected?.Invoke(process, replaced);
    }

    /// <summary>The other replicas of a primary that may be elected, and that nothing has kept from it since a time.</summary>
    private List<Position> RivalsOf(Process owner, NodeId primary, long sinceUs)
    {
        Process[] all = [.. world.Machines.SelectMany(static machine => machine.Processes)];
        Machine? lost = _lastLoaded.Values.Select(static last => last.Process)
            .FirstOrDefault(each => each != owner && Of(each).Id == primary)?.Machine;
        bool Reaches(Process from, Process to) =>
            (to.Machine == lost && to != owner) || world.Network.IsCalm(from.Machine, to.Machine, sinceUs);
        return
        [
            .. from rival in all
               where rival != owner && Of(rival) is { IsEligible: true } notes && notes.Primary == primary
                   && Math.Max(notes.TroubledAtUs, rival.StalledAtUs) < sinceUs && all.All(other => Reaches(rival, other))
               select PositionOf(rival),
        ];
    }

    private void CheckStart(Process process, Notes notes, ClusterMachine cluster, ClusterOccupant occupant)
    {
        ClusterNode me = cluster.Myself;
        if (notes.Restart is null)
        {
            notes.Id = me.Id;
            notes.Restart = Restart(process, cluster, occupant);
            if (me.ServesSlots)
            {
                world.Counters.Count(Counter.RestartedPrimaries);
                story.Add($"{process.Name} has started as a primary, in epoch {me.ConfigEpoch} with {occupant.State}");
                excuses.Add(notes.Restart);
            }
        }
        else if (notes.DoubtedSlots && me.Slots.Count > notes.SlotCount)
        {
            // It has learned that slots are its own which it had taken right before its restart.
            excuses.Add(notes.Restart with { Owner = PositionOf(process), Slots = me.Slots.Bits.ToArray() });
        }

        notes.DoubtedSlots = cluster.DoubtsSlots;
        if (notes.IsServing || cluster.IsComingBack) return;
        notes.IsServing = true;
        if (me.ServesSlots && AllOthersAreCalm(process, cluster, process.StartedAtUs))
            notes.Restart.Rivals = RivalsOf(process, me.Id, process.StartedAtUs);
    }

    /// <summary>Whether a restarted primary could have had a replica elected: that takes the votes of others.</summary>
    private bool AllOthersAreCalm(Process process, ClusterMachine cluster, long sinceUs) =>
        world.Machines.SelectMany(static machine => machine.Processes).Count(other =>
            other != process && Math.Max(Of(other).TroubledAtUs, other.StalledAtUs) < sinceUs) == cluster.Nodes.Count - 1
        && process.IsDiskWell && process.StalledAtUs <= sinceUs;

    private OwnerChange Restart(Process process, ClusterMachine cluster, ClusterOccupant occupant)
    {
        (Process? before, int boot) = _lastLoaded.GetValueOrDefault(process.Name);
        _lastLoaded[process.Name] = (process, process.Machine.Boot);
        Fault cause = boot != process.Machine.Boot ? Fault.PowerFailure
            : before is { HasShutDown: true } ? Fault.CleanRestart : Fault.ProcessRestart;
        LogWatch log = occupant.Log;
        DataState[] stored = !HasLogs ? [CheckSnapshot(process, occupant.State)]
            : cause == Fault.PowerFailure ? [log.Synced, log.Due] : [log.Written];
        if (cause == Fault.PowerFailure) log.LostUnsynced();
        return new OwnerChange(cause, PositionOf(process), cluster.Myself.Slots.Bits.ToArray()) { Stored = stored };
    }

    /// <summary>
    /// A node may not have less than its file says, and the file may not be older than the last one of which the node was told that it is
    /// on disk. It may be a newer one, even of another history, whose name was there when the sync of the folder failed.
    /// </summary>
    private DataState CheckSnapshot(Process process, DataState loaded)
    {
        string path = process.Folder + "/dump.rdb";
        Disk disk = process.Machine.Disk;
        DataState? promised = disk.LastKept(path) is { } kept ? DataState.OfFile(kept) : null;
        DataState? there = disk.Peek(path) is { } file ? DataState.OfFile(file) : null;
        if (there is not null) world.Counters.Count(Counter.StartsFromSnapshots);
        if (promised is { } saved && (there is not { } found || (!disk.IsNewerThanKept(path) && !lineage.Holds(found, saved))))
            verdict.Violated($"{process.Name} saved {saved}, and its file has {there ?? default}");
        if (there is { } has && !lineage.Holds(loaded, has))
            verdict.Violated($"the file of {process.Name} has {has}, and it started with {loaded}");
        return there ?? default;
    }

    private void CheckMigration(Process process, Notes notes, ClusterMachine cluster)
    {
        bool isGiving = cluster.IsGivingSlots;
        if (isGiving && !notes.WasGiving) excuses.Departs(PositionOf(process), notes.Copied, cluster.Myself.Slots.Bits.ToArray());
        notes.WasGiving = isGiving;
        if (cluster.Counters.SlotTransfers == notes.Transfers || cluster.IsClaimingSlots) return;
        notes.Transfers = cluster.Counters.SlotTransfers;
        world.Counters.Count(Counter.Migrations);
        Position position = PositionOf(process);
        story.Add($"{process.Name} has {cluster.Myself.Slots.Count} slots after a migration, in epoch {position.Epoch}");
        IEnumerable<string> receivers = _lastLoaded.Values
            .Where(last => last.Process == process || cluster.Myself.Replicas.Any(replica => replica.Id == Of(last.Process).Id))
            .Select(static last => last.Process.Name);
        excuses.Add(new OwnerChange(Fault.Migration, position, cluster.Myself.Slots.Bits.ToArray()) { Receivers = [.. receivers] });
    }

    /// <summary>What a process was after its last step.</summary>
    private sealed class Notes
    {
        public long TroubledAtUs;
        public NodeId Id;
        public NodeId? Primary;
        public DataState State, Copied;
        public int SlotCount;
        public ulong VotersVersion;
        public OwnerChange? Restart;
        public bool IsServing, DoubtedSlots, WasGiving, IsEligible;
        public long Transfers;
        public ulong RequestEpoch;
        public bool IsRequestManual, MayForce, MayTakeOver;
    }
}
