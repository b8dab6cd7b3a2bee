using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>The role of a cluster in a pair of regions.</summary>
public enum StandbyState
{
    /// <summary>An ordinary cluster, which may be the source of a standby.</summary>
    None,

    /// <summary>A standby in its first copy.</summary>
    Copying,
    Following,

    /// <summary>A standby that pulls nothing, as at the start of a promotion.</summary>
    Stopped,

    /// <summary>A former standby, which accepts writes.</summary>
    Promoted,

    /// <summary>A source that refuses new writes, and finishes its transactions.</summary>
    Sealing,

    /// <summary>A source whose last write is known.</summary>
    Sealed,

    /// <summary>It gets the data of a Redis server from a tool, and refuses writes until the cut-over.</summary>
    Importing,

    /// <summary>Its shards differ, because a command has not reached all of them.</summary>
    Mixed,
}

/// <summary>What has begun the present stream of a promoted cluster.</summary>
public enum StreamOrigin
{
    /// <summary>Its log is off.</summary>
    Unknown,

    /// <summary>A promotion with exactly the data that the source had at one time.</summary>
    Promotion,
    ForcedPromotion,

    /// <summary>A takeover or a restore since the promotion.</summary>
    LaterEvent,
}

/// <summary>The reply to CLUSTER STANDBY STATUS.</summary>
/// <param name="State">The state of all shards.</param>
/// <param name="IsWritable">Whether any shard accepts writes.</param>
public sealed record StandbyStatus(StandbyState State, bool IsWritable)
{
    // From the least to the worst.
    private static readonly string[] Causes =
    [
        "other-shard", "catching-up", "source-stalled", "copying", "paused", "stopped", "source-unreachable", "disk", "out-of-memory",
        "unsupported", "changes-lost", "new-era", "other-source", "diverged",
    ];

    /// <summary>The address that it follows, or has followed.</summary>
    public string Source { get; init; } = "";

    /// <summary>The name of that source's stream of changes.</summary>
    public string SourceStream { get; init; } = "";

    /// <summary>The identity of that source, which stays when its stream begins anew; 0 if it is unknown.</summary>
    public long SourceIdentity { get; init; }

    /// <summary>The time of the data at a promotion, past or possible; 0 if none is possible.</summary>
    public long Stamp { get; init; }

    public long CopiedSlots { get; init; }

    public long CopiedBytes { get; init; }

    /// <summary>Null while the source cannot be reached.</summary>
    public long? LagMs { get; init; }

    /// <summary>Null while the source cannot be reached or has stalled, and while the standby pulls nothing.</summary>
    public long? LagBytes { get; init; }

    /// <summary>The code of why the lag grows; <c>none</c> if it does not.</summary>
    public string Cause { get; init; } = "none";

    /// <summary>What the node adds to that code.</summary>
    public string Detail { get; init; } = "";

    /// <summary>The number under which its source knows it, or 0. Null if the status is from INFO.</summary>
    public long? Id { get; init; }

    /// <summary>The address of the cluster for which it is sealed; empty if the seal names none.</summary>
    public string Successor { get; init; } = "";

    public long SuccessorId { get; init; }

    /// <summary>Whether it was sealed after that cluster had begun to accept writes.</summary>
    public bool IsSuperseded { get; init; }

    /// <summary>The slots that lack changes up to <see cref="NewestStamp"/>, with their own stamps. That is 0 without a copy.</summary>
    public IReadOnlyList<(string Slots, long Stamp)> Behind { get; init; } = [];

    public long NewestStamp { get; init; }

    public bool IsStandby => State is StandbyState.Copying or StandbyState.Following or StandbyState.Stopped;

    public bool IsSealed => State is StandbyState.Sealing or StandbyState.Sealed;

    /// <summary>Whether the source no longer has the changes that follow this standby's data.</summary>
    public bool NeedsNewCopy => Cause is "changes-lost" or "new-era" or "other-source" or "diverged";

    /// <summary>Whether waiting does not help.</summary>
    public bool NeedsOperator => NeedsNewCopy || Cause is "out-of-memory" or "unsupported";

    /// <summary>Whether it can get the changes of its source, which answers.</summary>
    public bool ReachesSource => IsStandby && LagMs is not null && !NeedsOperator;

    /// <summary>The era that the promotion of this cluster has begun, unless that was forced; null without a source.</summary>
    public long? EraOfPromotion => EraOf(SourceStream) is { } eraOfSource ? Math.Max(Stamp, eraOfSource + 1) : null;

    /// <summary>For <c>--json</c>.</summary>
    public IReadOnlyList<(string Name, object? Value)> Facts =>
    [
        ("state", State.ToString().ToLowerInvariant()), ("writable", IsWritable), ("source", Source), ("stamp", Stamp), ("lag_ms", LagMs),
        ("lag_bytes", LagBytes), ("cause", Cause), ("detail", Detail),
    ];

    /// <summary>A stream is named after its era, which a promotion computes from its stamp. A forced one takes the next era.</summary>
    public StreamOrigin OriginOf(string? ownStream)
    {
        if (EraOf(ownStream) is not { } era || EraOfPromotion is not { } promoted) return StreamOrigin.Unknown;
        return (era - promoted) switch
        {
            0 => StreamOrigin.Promotion,
            1 => StreamOrigin.ForcedPromotion,
            _ => StreamOrigin.LaterEvent,
        };
    }

    public static long? EraOf(string? stream) => InfoFields.NumberIn(stream?.Split(':')[^1]);

    /// <summary>The same from INFO of the primaries, for an observer that sends no command. Null if none of them has reported.</summary>
    public static StandbyStatus? Of(ObservedCluster cluster)
    {
        StandbyStatus[] shards = [.. cluster.Reported.Where(static node => node.Serves).Select(static node => Of(name => name switch
        {
            "state" => node.Info["standby_state"] ?? "none",
            "stamp" => node.Info["standby_promotable_stamp"],
            "detail" => node.Info["standby_cause_detail"],
            _ => node.Info["standby_" + name.Replace('-', '_')],
        })).OfType<StandbyStatus>()];
        if (Array.Find(shards, static shard => shard.State == StandbyState.Importing) is { } importing) return importing;
        return shards.MaxBy(static shard => Array.IndexOf(Causes, shard.Cause)) is not { } worst ? null : worst with
        {
            State = shards.Any(shard => (shard.IsStandby, shard.IsSealed) != (worst.IsStandby, worst.IsSealed)) ? StandbyState.Mixed
                : shards.FirstOrDefault(static shard => shard.State is StandbyState.Copying or StandbyState.Stopped, worst).State,
            IsWritable = shards.Any(static shard => !shard.IsStandby && !shard.IsSealed),
            Stamp = shards.Min(static shard => shard.Stamp),
            LagMs = shards.MaxBy(static shard => shard.LagMs ?? long.MaxValue)!.LagMs,
        };
    }

    /// <summary>Null for a state of a later release.</summary>
    public static StandbyStatus? Of(Func<string, string?> fieldOf)
    {
        string Text(string name) => fieldOf(name) ?? "";
        long? Known(string name) => Text(name) is [not '-', ..] text ? InfoFields.NumberIn(text) : null;
        return !Enum.TryParse(Text("state"), ignoreCase: true, out StandbyState state) ? null : new(state, Known("writable") == 1)
        {
            Source = Text("source"),
            SourceStream = Text("source-stream"),
            SourceIdentity = InfoFields.NumberIn(Text("source-identity")) ?? 0,
            Stamp = Known("stamp") ?? 0,
            CopiedSlots = Known("copied-slots") ?? 0,
            CopiedBytes = Known("copied-bytes") ?? 0,
            LagMs = Known("lag-ms"),
            LagBytes = Known("lag-bytes"),
            Cause = Text("cause") is [_, ..] cause ? cause : "none",
            Detail = Text("detail"),
            Id = Known("id"),
            Successor = Text("successor"),
            SuccessorId = Known("successor-id") ?? 0,
            IsSuperseded = Known("superseded") == 1,
            NewestStamp = Known("newest-stamp") ?? 0,
            Behind = [.. Text("behind").Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static word => word.Split('@'))
                .Select(static parts => (parts[0], InfoFields.NumberIn(parts[^1]) ?? 0))],
        };
    }
}
