using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Simulator.Checks;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Schedules;

/// <summary>What the operator of a durable cluster is busy with, from one rest to the next.</summary>
public enum Procedure
{
    None,

    /// <summary>Moves of slots and members, and switching off and on. These may overlap.</summary>
    Upkeep,

    /// <summary>A takeover that no stop has called for. It knows nothing of changes that overlap with it.</summary>
    Takeover,
}

/// <summary>
/// The operator of a durable cluster: switches shards on, brings new nodes into them, and recovers those that have stopped.
/// </summary>
public sealed class DurableOperator(VirtualCluster cluster)
{
    private const long Second = 1_000_000;
    private readonly Dictionary<NodeSeat, long> _nextOrderUs = [];
    private readonly Dictionary<NodeSeat, NodeSeat> _joining = [];
    private readonly HashSet<NodeId> _retired = [];
    private readonly Dictionary<NodeSeat, string[]> _atRest = [];
    private Procedure _procedure;
    private int _unanswered;
    private long? _era;

    public Recovery Recovery => field ??= new Recovery(cluster, this);

    public bool HasAllReplies => _unanswered == 0;

    private World World => cluster.World;

    private DurableWatch Watch => cluster.Inspector.Durable!;

    public bool TryBegin(Procedure procedure)
    {
        if (_procedure != Procedure.None && (procedure, _procedure) != (Procedure.Upkeep, Procedure.Upkeep)) return false;
        _procedure = procedure;
        return true;
    }

    /// <summary>Sends a command without waiting for its reply. The cluster is not at rest before that has come.</summary>
    public void Order(NodeSeat seat, Counter? success, params string[] words)
    {
        _unanswered++;
        _nextOrderUs[seat] = long.MaxValue;
        cluster.Inspector.Story.Add($"{string.Join(' ', words)} for {seat}");
        cluster.Operator.Send(seat.Address, reply =>
        {
            _unanswered--;
            if (reply is { Sign: '+' } && _atRest.GetValueOrDefault(seat) == words) _atRest.Remove(seat);
            _nextOrderUs[seat] = World.NowUs + (reply is { Sign: '+' } ? Second / 10 : Second);
            if (reply is not { Sign: '+' }) cluster.Inspector.Story.Add($"{seat.Name} answers {reply?.Text ?? "nothing"}");
            else if (success is { } counter) World.Counters.Count(counter);
        }, words);
    }

    /// <summary>Notes a command that a node has to accept before the cluster is at rest.</summary>
    public void AtRest(NodeSeat seat, params string[] words) => _atRest[seat] = words;

    /// <summary>Gives a running node the quorum of its seat.</summary>
    public void OrderQuorum(NodeSeat seat) =>
        Order(seat, null, "CONFIG", "SET", "cluster-durable-commit", seat.Quorum == CommitQuorum.All ? "all" : "majority");

    public void TakeOver(NodeSeat seat)
    {
        Watch.Overrules(seat.Shards?.Shard ?? default);
        Order(seat, null, "CLUSTER", "FAILOVER", "TAKEOVER");
    }

    /// <summary>Whether a member says that its shard has stopped, and waits for no node that could return.</summary>
    public bool IsHopeless(NodeSeat seat) =>
        seat.Shards is { Leading: null, Status: { State: MemberState.Stopped } status } && status.WaitsFor.All(_retired.Contains);

    public bool HasVoters(ShardRecord record) => record.HasMajority(voter => !_retired.Contains(voter));

    /// <summary>A node is gone for ever, and a new one in its seat is to join the shard of <paramref name="sibling"/>.</summary>
    public void Replaces(NodeSeat seat, NodeId retired, NodeSeat sibling)
    {
        _retired.Add(retired);
        _joining[seat] = sibling;
    }

    /// <summary>The cluster is at rest.</summary>
    public void Settled()
    {
        _procedure = Procedure.None;
        _era = null;
        _joining.Clear();
        // From now on, a node that takes its files for damaged ends, which is a violation.
        cluster.Seats.ForEach(static seat => seat.DamagedFiles = Options.DamagedFiles.Exit);
        Watch.Settled();
    }

    /// <summary>Does what is due. Returns what keeps a shard from being on with all its members and voters; null if nothing does.</summary>
    public string? Tend()
    {
        cluster.Seats.ForEach(ReplaceIfDamaged);
        if (cluster.Seats.Find(static seat => seat.Shards is null || !seat.Occupant.HasLoaded) is { } absent)
            return $"{absent.Name} has not started";
        string? obstacle = Introduce();
        Recovery.Step();
        foreach (NodeSeat seat in cluster.Seats)
        {
            string? reason = TendNode(seat);
            obstacle ??= reason;
        }

        return obstacle ?? (_unanswered > 0 ? "a command of the operator has no reply" : null);
    }

    /// <summary>Makes the others forget retired nodes, and the new ones join. Returns what is left of that, or null.</summary>
    public string? Introduce()
    {
        string? obstacle = null;
        foreach (NodeSeat seat in cluster.Seats)
        {
            if (seat.View is not { } view || NextIntroduction(seat, view) is not { } command) continue;
            obstacle = $"{seat.Name} needs {string.Join(' ', command)}";
            if (IsFree(seat)) Order(seat, null, command);
        }

        return obstacle;
    }

    // A last copy is given up too, when its shard has stopped for good. Recovery then checks that no member had kept its data.
    private void ReplaceIfDamaged(NodeSeat seat)
    {
        if (seat.Shards is not { } shards || seat.Occupant.Member.State != Durability.DataState.Damaged) return;
        if (!shards.IsServedWithoutThisNode && !shards.Shard.IsNone && !IsHopeless(seat)) return;
        if (shards.IsServedWithoutThisNode) World.Counters.Count(Counter.DamagedCopiesReplaced);
        cluster.Inspector.Story.Add($"{seat.Name} is damaged, and starts without its data files");
        seat.Process!.Kill();
        seat.DeleteData();
        cluster.StartMissing();
    }

    private string[]? NextIntroduction(NodeSeat seat, ClusterMachine view)
    {
        if (view.Nodes.All.FirstOrDefault(node => _retired.Contains(node.Id)) is { } retired)
            return ["CLUSTER", "FORGET", retired.Id.ToString()];
        if (!_joining.TryGetValue(seat, out NodeSeat? sibling) || view.Myself.IsReplica || view.Myself.ServesSlots
            || seat.Shards is { Shard.IsNone: false }) return null;
        NodeSeat? primary = sibling.View?.Myself is { } me ? cluster.Find((me.Primary ?? me).Id) : null;
        if (primary is null) return null;
        NodeId id = primary.View!.Myself.Id;
        return view.Nodes.Find(id) is { InHandshake: false }
            ? ["CLUSTER", "REPLICATE", id.ToString()] : ["CLUSTER", "MEET", primary.Machine.Address, $"{primary.Port}"];
    }

    private bool IsFree(NodeSeat seat) => World.NowUs >= _nextOrderUs.GetValueOrDefault(seat);

    // As the tool does, also for a shard that has lost its files. All that lack the log at once get the same new era.
    private string? TendLog(NodeSeat primary)
    {
        if (!cluster.LogsChanges || ((HexadOccupant)primary.Occupant).ChangeStream.Length > 0) return null;
        _era ??= 1 + cluster.Seats.Max(static seat => Math.Max(seat.Machine.Clock.Wall.Value, ((HexadOccupant)seat.Occupant).ChangeStamp));
        if (IsFree(primary)) Order(primary, null, "CLUSTER", "CHANGES", "ON", $"{_era}", "86400000", "1000000000");
        return $"{primary.Name} lacks the log of changes";
    }

    private string? TendNode(NodeSeat seat)
    {
        ClusterNode me = seat.View!.Myself;
        ShardStatus status = seat.Shards!.Status;
        if (_atRest.TryGetValue(seat, out string[]? command))
        {
            if (IsFree(seat) && _unanswered == 0) Order(seat, null, command);
            return $"{seat.Name} needs {string.Join(' ', command)}";
        }

        if (((HexadOccupant)seat.Occupant).Quorum != seat.Quorum)
        {
            if (IsFree(seat)) OrderQuorum(seat);
            return $"{seat.Name} has missed a change of the quorum";
        }

        bool awaitsShard = _joining.ContainsKey(seat) && !me.ServesSlots;
        if (status.State == MemberState.Off && me.IsPrimary && !awaitsShard && IsFree(seat))
            Order(seat, Counter.SwitchedOn, "CLUSTER", "DURABILITY", "ON");
        if (status is not { State: MemberState.Primary or MemberState.InSync, Record: { Mode: ShardMode.On } record })
            return $"{seat.Name} is {status.StateName}, and its record {status.Record?.ModeName ?? "missing"}. {status.StopReason} "
                + Recovery.Refusal;
        if (cluster.Plan.Log == Options.AppendFsync.Always && !status.IsLifeStored) return $"{seat.Name} has not stored its life";
        if (status.State == MemberState.Primary && TendLog(seat) is { } lack) return lack;
        bool canOneMachineCommit = record.InSync.CountBy(member => (object?)cluster.Find(member.Node)?.Machine ?? member)
            .Any(machine => machine.Value == record.InSync.Length - 1);
        if (record.InSync.Length >= 3 && record.Quorum != (canOneMachineCommit ? CommitQuorum.All : seat.Quorum))
            return $"the record of {seat.Name} has the quorum {record.Quorum}";
        if (seat.Shards.HasOpenMoves) return $"{seat.Name} has an open move";
        if (record.Voters.Length is not (3 or 5) || record.Voters.Any(_retired.Contains)) return $"{seat.Name} lacks a voter";
        return status.State == MemberState.Primary && record.InSync.Length != me.Replicas.Count + 1
            ? $"{seat.Name} has {me.Replicas.Count} replicas, and {record.InSync.Length} members in sync" : null;
    }
}
