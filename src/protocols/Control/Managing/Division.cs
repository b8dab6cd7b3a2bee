// How a single shard becomes a sharded cluster. Each region has a division of its own, with the same id:
//
//   Grouping ─▶ Restarting ─▶ Prepared ─▶ Finishing ─▶ Spreading ─▶ Done
//      └────────────┴────────────┴───────────┴─▶ Undoing ─▶ Undone      (from Finishing only after a promotion of the standby)
//
// The region of the command leads. It restarts machines when all others are Prepared, and its last one when they are Spreading. They
// restart their last one when it is Finishing. The line stays in the goal afterwards, for machines and regions that were away.

using System;
using System.Globalization;

using Hexad.Core;

namespace Hexad.Control;

/// <summary>The names are stored.</summary>
public enum DivisionStage
{
    /// <summary>The shard gets its key groups, while all keys are in place.</summary>
    Grouping,

    /// <summary>All nodes but one restart as sharded ones.</summary>
    Restarting,

    Prepared,

    /// <summary>The last node restarts. From here on, there is no way back.</summary>
    Finishing,

    /// <summary>Slots move to new shards. A region that follows keeps its one shard, and waits for the leader's last restart.</summary>
    Spreading,

    Done,

    /// <summary>The nodes restart as those of a single shard.</summary>
    Undoing,

    Undone,
}

/// <summary>The part of the goal that divides a single shard.</summary>
/// <param name="Id">The Unix time of its command in milliseconds, which distinguishes it from earlier attempts.</param>
/// <param name="Shards">Their number afterwards.</param>
/// <param name="Replicas">For each of them.</param>
/// <param name="Groups">All key groups that the cluster is to have.</param>
public sealed record Division(long Id, int Shards, int Replicas, KeyGroups Groups)
{
    public const string Keyword = "division";

    public DivisionStage Stage { get; private init; }

    /// <summary>The <see cref="KeyGroups.Digest"/> of the groups from which the leader's plan was made.</summary>
    public string FormerGroups { get; init; } = "";

    /// <summary>The <c>maxmemory</c> of the leader's single shard, which a rebuild of its data needs; 0 for no limit.</summary>
    public long FormerNodeBytes { get; init; }

    /// <summary>The id of the region whose division this one follows; empty if it leads.</summary>
    public string Leader { get; init; } = "";

    /// <summary>The last known stage of the leader, or of the slowest region that follows; null without other regions.</summary>
    public DivisionStage? Elsewhere { get; init; }

    /// <summary>The id of the node that its service may restart now; empty for none.</summary>
    public string Turn { get; init; } = "";

    /// <summary>Why it was called off.</summary>
    public string Reason { get; private init; } = "";

    public bool Leads => Leader.Length == 0;

    public bool HasEnded => Stage is DivisionStage.Done or DivisionStage.Undone;

    public bool CanBeCalledOff => Stage <= DivisionStage.Prepared && (Leads || !IsFinal(Elsewhere));

    /// <summary>Whether the last restart waits for a region that has gone back. That begins again only while it is a standby.</summary>
    public bool AwaitsUndoneRegion => Leads && Stage == DivisionStage.Finishing && Turn.Length == 0 && IsCalledOff(Elsewhere);

    public bool WantsShardedNodes => Stage is >= DivisionStage.Restarting and <= DivisionStage.Done;

    public static bool IsFinal(DivisionStage? stage) => stage is >= DivisionStage.Finishing and <= DivisionStage.Done;

    /// <summary>Whether no member is that of a single shard any more.</summary>
    public static bool IsConverted(DivisionStage? stage) => stage is DivisionStage.Spreading or DivisionStage.Done;

    public static bool IsCalledOff(DivisionStage? stage) => stage is DivisionStage.Undoing or DivisionStage.Undone;

    /// <summary>Reads the words after <see cref="Keyword"/>; null if this release does not know them.</summary>
    public static Division? Parse(string[] words)
    {
        if (words is not [var id, var stage, var shards, var replicas, var leader, var elsewhere, var turn, var groups,
            var formerGroups, var formerBytes, var reason])
            return null;
        if (InfoFields.NumberIn(formerBytes) is not (>= 0 and long formerNodeBytes)) return null;
        if (InfoFields.NumberIn(id) is not { } number || Codes.Parse<DivisionStage>(stage) is not { } known) return null;
        if (InfoFields.NumberIn(shards) is not (> 0 and <= ClusterGoal.MaxNodes and long shardCount)) return null;
        if (InfoFields.NumberIn(replicas) is not (>= 0 and < ClusterGoal.MaxNodes and long replicaCount)) return null;
        if (elsewhere.Length > 0 && Codes.Parse<DivisionStage>(elsewhere) is null) return null;
        if (!KeyGroups.TryParse(Uri.UnescapeDataString(groups), out KeyGroups? target, out _)) return null;
        return new Division(number, (int)shardCount, (int)replicaCount, target)
        {
            Stage = known,
            FormerGroups = formerGroups,
            FormerNodeBytes = formerNodeBytes,
            Leader = leader,
            Elsewhere = Codes.Parse<DivisionStage>(elsewhere),
            Turn = turn,
            Reason = Uri.UnescapeDataString(reason),
        };
    }

    public string Encode() => string.Create(CultureInfo.InvariantCulture,
        $"{Keyword} {Id} {Codes.Of(Stage)} {Shards} {Replicas} {Leader} {(Elsewhere is { } other ? Codes.Of(other) : "")} {Turn} "
        + $"{Uri.EscapeDataString(Groups.ToString())} {FormerGroups} {FormerNodeBytes} {Uri.EscapeDataString(Reason)}");

    /// <summary>Enters the next stage.</summary>
    public Division Advance()
    {
        Invariant.That(!HasEnded);
        return this with { Stage = Stage + 1, Turn = "" };
    }

    public Division CallOff(string reason)
    {
        Invariant.That(CanBeCalledOff);
        return this with { Stage = DivisionStage.Undoing, Turn = "", Reason = reason };
    }

    /// <summary>For a leader whose last restart would wait for ever, since its successor has called the division off.</summary>
    public Division Abandon(string reason)
    {
        Invariant.That(AwaitsUndoneRegion);
        return this with { Stage = DivisionStage.Undoing, Reason = reason };
    }

    /// <summary>The nodes end their conversion by themselves if the last one that has not restarted is removed.</summary>
    public Division FinishEarly()
    {
        Invariant.That(!IsFinal(Stage));
        return this with { Stage = DivisionStage.Finishing, Turn = "", Reason = "" };
    }
}
