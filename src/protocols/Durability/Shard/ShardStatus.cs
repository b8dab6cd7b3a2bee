using System.Collections.Generic;
using System.Collections.Immutable;
using System.Globalization;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>What a node is in its durable shard.</summary>
public enum MemberState
{
    /// <summary>It is no member of a durable shard.</summary>
    Off,
    Primary,

    /// <summary>A replica in the decided set.</summary>
    InSync,

    /// <summary>A replica outside the set, or one that has entered it and is catching up.</summary>
    Syncing,

    /// <summary>It knows no primary that serves.</summary>
    Electing,

    /// <summary>No election can succeed now.</summary>
    Stopped,
}

/// <summary>The state of a node's durable shard, for INFO, CLUSTER DURABILITY STATUS and the metrics.</summary>
/// <param name="State">What this node is.</param>
/// <param name="WitnessOf">The number of shards of which it is a voter and no member.</param>
/// <param name="Record">The newest record that it knows; null if it is no member.</param>
public sealed record ShardStatus(MemberState State, int WitnessOf, ShardRecord? Record)
{
    private static readonly string[] StateNames = ["off", "primary", "in-sync", "syncing", "electing", "stopped"];
    private static readonly string[] StorageNames = ["ok", "recovering", "full", "failing", "stalled", "snapshot-failed"];
    private static readonly string[] DataStateNames = ["known", "unknown", "empty", "loading", "damaged"];

    public string StateName => StateNames[(int)State];

    public int VoterMachines { get; init; }

    /// <summary>At the primary; else 0, like both lags.</summary>
    public long CommitOffset { get; init; }

    public long CommitLagBytes { get; init; }

    public long CommitLagMs { get; init; }

    /// <summary>How far this node's data is. Of two members, the one with the later position has more.</summary>
    public Position Data { get; init; }

    public DataState DataState { get; init; }

    public bool IsDataIncomplete { get; init; }

    public bool IsLifeStored { get; init; }

    /// <summary>The elections that this node has won since its start.</summary>
    public long Elections { get; init; }

    /// <summary>The replicas that it has removed from the in-sync set since its start.</summary>
    public long Removals { get; init; }

    /// <summary>Whether this node can store.</summary>
    public StorageState Storage { get; init; }

    public string StorageError { get; init; } = "";

    /// <summary>The members that cannot store. Only the primary knows of others than itself.</summary>
    public ImmutableArray<NodeId> CannotStore { get; init; } = [];

    /// <summary>
    /// Any of <c>one-copy</c>, <c>below-floor</c>, <c>no-majority</c>, <c>few-machines</c>, <c>no-persistence</c>, <c>cannot-store</c>
    /// and <c>replica-cannot-store</c>.
    /// </summary>
    public ImmutableArray<string> Warnings { get; init; } = [];

    public ImmutableArray<NodeId> WaitsFor { get; init; } = [];

    public string StopReason { get; init; } = "";

    /// <summary>The members that have yet to confirm what was committed when they entered. A replica knows only of itself.</summary>
    public ImmutableArray<NodeId> CatchingUp { get; init; } = [];

    /// <summary>At the primary: why the record differs from <c>cluster-durable-commit</c>; else empty.</summary>
    public string QuorumReason { get; init; } = "";

    /// <summary>The lines of INFO durability.</summary>
    public IEnumerable<(string Name, string Value)> Fields()
    {
        yield return ("durability_mode", Record is null ? "off" : Record.Mode < ShardMode.On ? "starting" : Record.ModeName);
        yield return ("durability_state", StateName);
        yield return ("durability_witness_of", Text(WitnessOf));
        if (Record is not { } record) yield break;
        yield return ("durability_shard", record.Shard.ToString());
        yield return ("durability_term", Text(record.Term.Number));
        yield return ("durability_takeover_time", Text(record.Term.TakeoverTime));
        yield return ("durability_primary", record.Primary.ToString());
        yield return ("durability_in_sync", string.Join(',', record.InSync.Select(static member => member.Node)));
        yield return ("durability_copies", Text(record.InSync.Length));
        yield return ("durability_voters", string.Join(',', record.Voters));
        yield return ("durability_voter_machines", Text(VoterMachines));
        yield return ("durability_commit_offset", Text(CommitOffset));
        yield return ("durability_commit_lag_bytes", Text(CommitLagBytes));
        yield return ("durability_commit_lag_ms", Text(CommitLagMs));
        yield return ("durability_data_term", Text(Data.Term.Number));
        yield return ("durability_data_offset", Text(Data.Offset.Value));
        yield return ("durability_life_stored", IsLifeStored ? "1" : "0");
        yield return ("durability_data_state", DataStateNames[(int)DataState]);
        yield return ("durability_data_incomplete", IsDataIncomplete ? "1" : "0");
        yield return ("durability_open_moves", Text(record.Moves.Length));
        yield return ("durability_elections", Text(Elections));
        yield return ("durability_removals", Text(Removals));
        yield return ("durability_storage", StorageNames[(int)Storage]);
        yield return ("durability_storage_error", StorageError);
        yield return ("durability_cannot_store", string.Join(',', CannotStore));
        yield return ("durability_warnings", string.Join(',', Warnings));
        yield return ("durability_waits_for", string.Join(',', WaitsFor));
        yield return ("durability_stop_reason", StopReason);
        yield return ("durability_commit", record.Quorum == CommitQuorum.Majority ? "majority" : "all");
        yield return ("durability_commit_reason", QuorumReason);
        yield return ("durability_catching_up", string.Join(',', CatchingUp));
        yield return ("durability_floor", Text(record.HasFloor ? ShardRecord.FloorCopies : 1));
    }

    internal static ShardStatus Of(Membership member, int witnessOf, ShardPorts ports, ShardCounts counts, StorageHealth health)
    {
        ShardRecord record = member.Record;
        Leadership? serving = member.Serving;
        (string Reason, NodeId[] WaitsFor)? stop = member.Campaign?.WhyStopped();
        MemberState state = serving is not null ? MemberState.Primary : member.IsInSync ? MemberState.InSync
            : member.IsFollowing ? MemberState.Syncing : stop is null ? MemberState.Electing : MemberState.Stopped;
        if (state != MemberState.Stopped) stop = null;
        string MachineOf(NodeId node) => ports.Routing.Find(node)?.Machine ?? "";
        int[] votersByMachine = [.. record.Voters.CountBy(MachineOf).Select(static machine => machine.Value)];
        bool sharesMachine = record.InSync.Length > 1 && record.InSync.DistinctBy(copy => MachineOf(copy.Node)).Count() == 1;
        long committed = serving is null || serving.Committed == CommitRule.None ? 0 : serving.Committed.Value;
        NodeId[] sickReplicas = [.. serving?.SickReplicas ?? []];
        bool isBelowFloor = serving is { Floor.State: not FloorState.Met };
        return new ShardStatus(state, witnessOf, record)
        {
            VoterMachines = votersByMachine.Length,
            CommitOffset = committed,
            CommitLagBytes = committed == 0 ? 0 : serving!.StreamEnd.Value - committed,
            CommitLagMs = serving is null || serving.Committed == serving.StreamEnd ? 0 : serving.CommitLagMs,
            Data = ports.Data.Position,
            IsLifeStored = ports.Data.IsLifeStored,
            DataState = ports.Data.State,
            IsDataIncomplete = ports.Data.IsIncomplete,
            Elections = counts.Elections,
            Removals = counts.Removals + (member.Leadership?.InSync.Removals ?? 0),
            Storage = health.State,
            StorageError = health.Error,
            CannotStore = health.CannotStore ? [ports.Routing.Myself, .. sickReplicas] : [.. sickReplicas],
            Warnings =
            [
                .. record.InSync.Length == 1 ? ["one-copy"] : (string[])[],
                .. isBelowFloor ? ["below-floor"] : (string[])[],
                .. serving is { IsCurrent: false } ? ["no-majority"] : (string[])[],
                .. sharesMachine || votersByMachine.Max() * 2 >= record.Voters.Length ? ["few-machines"] : (string[])[],
                .. ports.Host.HasPersistence ? (string[])[] : ["no-persistence"],
                .. health.CannotStore ? ["cannot-store"] : (string[])[],
                .. sickReplicas.Length > 0 ? ["replica-cannot-store"] : (string[])[],
            ],
            CatchingUp = member.IsCatchingUp ? [ports.Routing.Myself] : [.. serving?.Beats.CatchingUp ?? []],
            QuorumReason = serving?.Quorum.Reason ?? "",
            WaitsFor = isBelowFloor ? [.. serving!.Floor.OtherMembers] : [.. stop?.WaitsFor ?? []],
            StopReason = stop?.Reason ?? "",
        };
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
