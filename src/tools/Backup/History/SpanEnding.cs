using System.Collections.Generic;
using System.Linq;
using Hexad.ChangeRules;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>Why a span has ended. The names are stored.</summary>
public enum SpanEnding
{
    /// <summary>It can be continued.</summary>
    None,

    /// <summary>The nodes could no longer serve its next changes.</summary>
    Gap,

    /// <summary>One of its files was missing.</summary>
    Damage,

    /// <summary>The stream has got a new name, as by a restore that overwrites keys.</summary>
    NewEra,

    /// <summary>The next span may lack data that no client has deleted.</summary>
    LostShard,

    /// <summary>The next span is that of another cluster.</summary>
    OtherCluster,
}

/// <summary>Whose data a snapshot is.</summary>
/// <param name="Identity">That of the cluster.</param>
/// <param name="Lineages">A word for each shard, which stays the same for as long as that cannot have lost a committed write.</param>
public sealed record SpanOrigin(long Identity, IReadOnlyList<string> Lineages);

/// <summary>A node of the cluster.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Address">Its ordinary port.</param>
/// <param name="Primary">The id of its shard's primary; null if that has no slots.</param>
public sealed record ClusterMember(string Id, Endpoint Address, string? Primary);

/// <summary>Decides what lies between two spans. In doubt it assumes a loss, which only makes a restore ask.</summary>
public static class SpanEndings
{
    /// <summary>The ending of a span, once the next one has its first snapshot.</summary>
    public static SpanEnding Between(HistorySpan ended, HistorySpan next)
    {
        if (ended.Era == next.Era && !AreStrangers(ended.Members, next.Members))
            return ended.Ending == SpanEnding.Damage ? SpanEnding.Damage : SpanEnding.Gap;
        if (ended.Origin is not { } before || next.Origin is not { } after) return SpanEnding.OtherCluster;
        // Release 0.5.0 draws a new identity when the log is switched on, or slot 0 is lost.
        if (before.Identity != after.Identity && !before.Lineages.Intersect(after.Lineages).Any()) return SpanEnding.OtherCluster;
        // The members also show a shard that was added after the last snapshot.
        HashSet<string> serving = [.. next.Members.Where(static it => it.Primary is not null).Select(static it => it.Id)];
        bool lacksShard = ended.Members.Where(static it => it.Primary is not null).GroupBy(static it => it.Primary)
            .Any(shard => !shard.Any(member => serving.Contains(member.Id)));
        bool lacksLineage = before.Lineages.Select(LogState.Divided).Except(after.Lineages.Select(LogState.Divided)).Any();
        return lacksShard || lacksLineage ? SpanEnding.LostShard : SpanEnding.NewEra;
    }

    /// <summary>Whether two lists of members are both known, and have no node in common.</summary>
    public static bool AreStrangers(IReadOnlyList<ClusterMember> some, IReadOnlyList<ClusterMember> others) =>
        some.Count > 0 && others.Count > 0 && !some.IntersectBy(others.Select(static it => it.Id), static it => it.Id).Any();

    /// <summary>The words for a list of spans.</summary>
    public static string TextOf(SpanEnding ending) => ending switch
    {
        SpanEnding.None => "the end of the backup",
        SpanEnding.Gap => "a gap in the nodes' history",
        SpanEnding.Damage => "the loss of a file",
        SpanEnding.NewEra => "a new name of the stream",
        SpanEnding.LostShard => "the loss or replacement of a shard",
        _ => "the change to another cluster",
    };
}
