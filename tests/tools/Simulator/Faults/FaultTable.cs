using System;
using System.Threading.Tasks;
using Hexad.Core;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Faults;

/// <summary>For each kind of fault, how often it is drawn and what brings it about.</summary>
public static class FaultTable
{
    /// <summary>The weight of a kind in a cluster; 0 if it cannot happen there.</summary>
    public static int Weight(FaultKind kind, ClusterPlan plan) => kind switch
    {
        >= FaultKind.SwitchedDurability when !plan.IsDurable => 0,
        FaultKind.MovedSlot or FaultKind.ContestedElection or FaultKind.ChangedVoters when plan.IsDurable => 0,
        FaultKind.SwitchedDurability or FaultKind.ShrunkSet or FaultKind.MeddledMember or FaultKind.StoppedShard => 4,
        FaultKind.IsolatePrimary when plan.IsDurable => 4,
        FaultKind.MovedMember => plan.Primaries > 1 ? 2 : 0,
        FaultKind.ReplacedMember or FaultKind.KillShard => 2,
        FaultKind.MigratedSlots => plan.Primaries == 1 ? 0 : plan.IsDurable ? 10 : 5,
        FaultKind.MovedSlot => plan.Primaries > 1 ? 1 : 0,
        FaultKind.ContestedElection => plan.Primaries > 2 ? 2 : 0,
        FaultKind.LaggingReplica => plan.ReplicasEach > 1 ? 3 : 0,
        FaultKind.ChangedVoters => plan.IsSmall ? 1 : 0,
        FaultKind.CrashInScript => plan.ScriptSteps > 0 ? 6 : 0,
        FaultKind.ShardPowerFailure => plan.Log is null ? 1 : 4,
        FaultKind.FullMember or FaultKind.StalledMember or FaultKind.FailingMember => plan.IsDurable ? 3 : 1,
        FaultKind.KillPrimary or FaultKind.QuickRestart or FaultKind.EndlessScript => 3,
        FaultKind.KillProcess or FaultKind.PowerFailure or FaultKind.PauseProcess or FaultKind.Split or FaultKind.IsolateMachine
            or FaultKind.IsolatePrimary or FaultKind.OneWayCut or FaultKind.StalledFlows or FaultKind.ResetConnections
            or FaultKind.ManualFailover => 2,
        _ => 1,
    };

    /// <summary>Brings a fault about. Returns what mends it, or null if the cluster is not in a state for it.</summary>
    public static async Task<Mend?> Begin(PlannedFault fault, VirtualCluster cluster, SeededRandom random)
    {
        var processes = new ProcessFaults(cluster, random);
        var network = new NetworkFaults(cluster, random);
        var machines = new MachineFaults(cluster, random);
        var elections = new ElectionFaults(cluster, random);
        var commands = new OperatorFaults(cluster, random);
        var durable = new DurableFaults(cluster, random);
        var members = new MemberFaults(cluster, random);
        return fault.Kind switch
        {
            FaultKind.KillProcess => await processes.KillAny(),
            FaultKind.KillPrimary => await processes.KillPrimary(),
            FaultKind.QuickRestart => await processes.QuickRestart(),
            FaultKind.PowerFailure => await processes.PowerFailure(),
            FaultKind.ShardPowerFailure => processes.ShardPowerFailure(),
            FaultKind.CrashInScript => await processes.CrashInScript(),
            FaultKind.KillEverything => processes.KillEverything(),
            FaultKind.PowerFailureEverywhere => processes.PowerFailureEverywhere(),
            FaultKind.StopGracefully => processes.StopAny(),
            FaultKind.StopEverything => processes.StopEverything(),
            FaultKind.RollingRestart => await processes.RollingRestart(),
            FaultKind.PauseProcess => processes.PauseAny(),
            FaultKind.PauseShard => await processes.PauseShard(),
            FaultKind.Split => network.Split(),
            FaultKind.IsolateMachine => network.IsolateAny(),
            FaultKind.IsolatePrimary => await network.IsolatePrimary(),
            FaultKind.OneWayCut => network.OneWayCut(),
            FaultKind.LossyPaths => network.LossyPaths(),
            FaultKind.SlowPaths => network.SlowPaths(),
            FaultKind.StalledFlows => network.StalledFlows(),
            FaultKind.ResetConnections => network.ResetConnections(),
            FaultKind.RejectBusPort => network.RejectBusPort(),
            FaultKind.ResetBus => network.ResetAnyBus(),
            FaultKind.SlowDisk => machines.SlowDisk(),
            FaultKind.FullDisk => machines.FullDisk(),
            FaultKind.SyncErrors => machines.SyncErrors(),
            FaultKind.FullMember => await members.Sicken(Ailment.Full),
            FaultKind.StalledMember => await members.Sicken(Ailment.Stalled),
            FaultKind.FailingMember => await members.Sicken(Ailment.Failing),
            FaultKind.EndlessScript => await members.EndlessScript(),
            FaultKind.TornConfig => machines.TornConfig(),
            FaultKind.ClockStep => machines.ClockStep(),
            FaultKind.ClockDrift => machines.ClockDrift(),
            FaultKind.ManualFailover => commands.ManualFailover(),
            FaultKind.ForcedFailover => commands.ForcedFailover(),
            FaultKind.Takeover => cluster.Plan.IsDurable ? durable.Takeover() : commands.Takeover(),
            FaultKind.MovedSlot => await commands.MoveSlot(),
            FaultKind.MigratedSlots => await commands.MigrateSlots(),
            FaultKind.ContestedElection => await elections.ContestedElection(),
            FaultKind.LaggingReplica => await elections.LaggingReplica(),
            FaultKind.LatePrimaryLoss => await elections.LatePrimaryLoss(),
            FaultKind.ChangedVoters => await elections.ChangeVoters(),
            FaultKind.NewAddresses => new Upkeep(cluster, random).Move(),
            FaultKind.ChangedSecret => await new Upkeep(cluster, random).ChangeSecret(),
            FaultKind.KillShard => processes.KillAnyShard(),
            (>= FaultKind.SwitchedDurability and <= FaultKind.StoppedShard) or FaultKind.FlippedBit => await Begin(fault.Kind, durable),
            FaultKind.LaggingMember => await new MajorityFaults(cluster, random).Lag(),
            FaultKind.SwitchedQuorum => await new MajorityFaults(cluster, random).SwitchQuorum(),
            FaultKind.UnreachablePrimary => await new MajorityFaults(cluster, random).BlockPrimary(),
            FaultKind.SickShard => await new SickShard(cluster, random).Begin(),
            FaultKind.ComparedPort => await new ComparedPort(cluster, random).Begin(),
            _ => await new TransactionFaults(cluster, random).Begin(fault.Kind),
        };
    }

    private static async Task<Mend?> Begin(FaultKind kind, DurableFaults durable) => kind switch
    {
        FaultKind.SwitchedDurability => await durable.Switch(),
        FaultKind.ReplacedMember => await durable.ReplaceMember(),
        FaultKind.MovedMember => durable.MoveMember(),
        FaultKind.ShrunkSet => await durable.ShrinkSet(),
        FaultKind.LostVoter => await durable.LoseVoter(),
        FaultKind.MeddledMember => await durable.Meddle(),
        FaultKind.ReloadedData => await durable.Reload(),
        FaultKind.DeletedData => await durable.DeleteData(),
        FaultKind.FlippedBit => await durable.FlipBit(),
        FaultKind.StoppedShard => await durable.StopShard(),
        _ => throw new ArgumentOutOfRangeException(nameof(kind)),
    };
}
