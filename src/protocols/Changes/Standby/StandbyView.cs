using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.ChangeRules;

/// <summary>What a primary says about some of its slots.</summary>
/// <param name="Role">That of its shard.</param>
/// <param name="Source">See <see cref="Transition.Source"/>.</param>
/// <param name="Stamp">See <see cref="StandbyState.Stamp"/>.</param>
/// <param name="Stored">The least stamp of the slots; 0 if one has not been copied.</param>
/// <param name="Applied">The keys have all changes up to this stamp.</param>
/// <param name="Reached">They have none above this one.</param>
public sealed record ShardReport(
    StandbyRole Role, StandbySource? Source, ChangeStamp Stamp, ChangeStamp Stored, ChangeStamp Applied, ChangeStamp Reached);

/// <summary>What follows from reports that cover each slot once. They may be of different times.</summary>
public sealed class StandbyView(IReadOnlyList<ShardReport> reports, StandbyRule disabled = StandbyRule.None)
{
    public IReadOnlyList<ShardReport> Reports => reports;

    /// <summary>The source that a shard follows or has followed, or null.</summary>
    public StandbySource? Source =>
        (reports.FirstOrDefault(static it => it.Role.IsStandby() || it.Role == StandbyRole.Importing) ?? Promoted)?.Source;

    /// <summary>The role of the whole cluster; null while a change of it has reached only some shards.</summary>
    public StandbyRole? Role =>
        // A shard that has been added since a promotion knows nothing of it.
        All(StandbyRole.None, StandbyRole.Promoted) ? Promoted is null ? StandbyRole.None : StandbyRole.Promoted
        : reports.Any(static it => it.Role == StandbyRole.Importing) ? StandbyRole.Importing
        : All(StandbyRole.Sealed) ? StandbyRole.Sealed
        : All(StandbyRole.Sealing, StandbyRole.Sealed) ? StandbyRole.Sealing
        : reports.Any(it => it.Source?.HasLogOf(Source) != true) ? null
        : All(StandbyRole.Following) ? StandbyRole.Following
        : All(StandbyRole.Copying, StandbyRole.Following) ? StandbyRole.Copying
        : All(StandbyRole.Stopped) ? StandbyRole.Stopped
        : null;

    /// <summary>The stamp of a promotion that has opened a shard, or 0.</summary>
    public ChangeStamp PromotedAt => Promoted is { } report && report.Source!.HasLogOf(Source) ? report.Stamp : ChangeStamp.None;

    /// <summary>The greatest stamp of a write, once all shards are sealed.</summary>
    public ChangeStamp? LastStamp => Role == StandbyRole.Sealed ? reports.Max(static it => it.Stamp) : null;

    /// <summary>The stamp after which some shards of a sealed cluster follow, while the others have not got that order; or null.</summary>
    public ChangeStamp? UnfinishedSwitch => Role is null && All(StandbyRole.Sealed, StandbyRole.Following)
        && reports.Any(static it => it.Role == StandbyRole.Sealed) ? reports.Max(static it => it.Reached) : null;

    /// <summary>The stamp that a promotion would have now; 0 if there can be none.</summary>
    public ChangeStamp Promotable => LeastOf(Source) is var least
        && (!Obeys(StandbyRule.AboveCopies) || reports.All(it => it.Reached <= least)) ? least : ChangeStamp.None;

    /// <summary>Whether all shards may open at <see cref="Promotable"/>.</summary>
    public bool MayOpen => Promotable is { IsNone: false } stamp && reports.All(it => it.Role == StandbyRole.Promoted
        || ((it.Role == StandbyRole.Stopped || !Obeys(StandbyRule.StopFirst)) && (it.Applied >= stamp || !Obeys(StandbyRule.ApplyRest))));

    /// <summary>The cluster for which a shard is sealed, or null.</summary>
    public StandbySource? Successor => reports.FirstOrDefault(static it => it.Role.IsSealed() && it.Source is not null)?.Source;

    /// <summary>Whether a promotion can give all slots the data of one stamp.</summary>
    public bool HasCut => Promotable > 0 && (PromotedAt == 0 || PromotedAt == Promotable);

    /// <summary>
    /// The stamps of a promotion without a cut. Each slot that has been copied gets all changes up to the oldest, and those up to the
    /// newest that its shard has.
    /// </summary>
    public (ChangeStamp Oldest, ChangeStamp Newest) Span
    {
        get
        {
            // While one shard lacks its copy, the others store changes and apply none.
            ChangeStamp stored = reports.Select(it => StampOf(it, Source)).Where(static stamp => stamp > 0).DefaultIfEmpty().Min();
            var applied = ChangeStamp.Max(PromotedAt, reports.Max(static it => it.Reached));
            return (stored.IsNone ? new ChangeStamp(Source?.Era.Value ?? 0) : stored, ChangeStamp.Max(stored, applied));
        }
    }

    private ShardReport? Promoted => reports.FirstOrDefault(static it => it.Role == StandbyRole.Promoted);

    /// <summary>The least stamp that all slots have stored of a source.</summary>
    public ChangeStamp LeastOf(StandbySource? source) => reports.Min(it => StampOf(it, source));

    /// <summary>The stamp up to which the slots of a report have all changes of a source; 0 if one lacks its copy.</summary>
    public static ChangeStamp StampOf(ShardReport report, StandbySource? source) =>
        report.Source?.HasLogOf(source) != true ? ChangeStamp.None : report.Role == StandbyRole.Promoted ? report.Stamp : report.Stored;

    /// <summary>
    /// A shard that answers late may have applied stamps that another has stored since its own answer, which looks like a copy that the
    /// others have yet to catch up with. Reports that were complete before these were asked for say how late the copies are at most.
    /// </summary>
    public StandbyView After(StandbyView? earlier)
    {
        if (Promotable > 0 || earlier is null || earlier.LeastOf(Source) == 0) return this;
        ChangeStamp reached = earlier.Reports.Max(static it => it.Reached);
        return new StandbyView([.. reports.Select(it => it with { Reached = ChangeStamp.Min(it.Reached, reached) })], disabled);
    }

    /// <summary>Whether a promotion that must have a stamp may stop the shards now.</summary>
    public bool MayStopFor(ChangeStamp lastStamp) =>
        Promotable > 0 && (Promotable >= lastStamp || !Obeys(StandbyRule.AwaitLastStamp));

    private bool Obeys(StandbyRule rule) => (disabled & rule) == 0;

    private bool All(params StandbyRole[] roles) => reports.All(it => roles.Contains(it.Role));
}
