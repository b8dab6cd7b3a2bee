using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>
/// Which member of a durable shard has the most data. Known positions compare exactly. An unknown one can be anywhere in the history, so
/// it is compared by other evidence: whether the record had the member in sync, and then its number of keys.
/// </summary>
/// <param name="members">The members that respond; none is loading.</param>
/// <param name="newest">The status with the newest record.</param>
/// <param name="isCurrent">Whether the absent nodes cannot have a later record.</param>
internal sealed class DataRanking(IReadOnlyList<ObservedNode> members, DurabilityStatus newest, bool isCurrent)
{
    /// <summary>The member to go on with.</summary>
    public ObservedNode Best => field ??= Finalists().MaxBy(member => (WasInSync(member), member.Keys, member.Place == DataPlace.Unknown))!;

    /// <summary>Whether another member may have more than <see cref="Best"/>.</summary>
    public bool IsGuess => Finalists().Count > 1;

    /// <summary>Whether writes were committed without one member. The records of a term can differ, so one that says so counts.</summary>
    public bool OmitsOne => members.Any(member => member.Durability is { OmitsOne: true } status && status.Term == newest.Term);

    /// <summary>Whether a member has every write that was acknowledged under the newest record that is known.</summary>
    public bool IsComplete(ObservedNode member) => IsIntact(member) && (!OmitsOne || members.Any(other => VouchesFor(other, member)));

    /// <summary>Whether it has all that it has confirmed, but no second member shows that nothing was committed without it.</summary>
    public bool MayLag(ObservedNode member) => IsIntact(member) && !IsComplete(member);

    /// <summary>What a member has, for people.</summary>
    public string Describe(ObservedNode member)
    {
        string place = member.Place switch
        {
            DataPlace.Known => $"{member.Keys} keys, up to offset {member.Durability!.Data.Offset} of term {member.Durability.Data.Term}",
            DataPlace.Unknown => $"{member.Keys} keys, and does not know how recent they are",
            DataPlace.Damaged => "damaged files",
            _ => "no data",
        };
        return $"{member.Address} has {place}" + Standing(member)
            + (member.Storage.HasFailedReplay ? "; commands of its append-only file have failed" : "") + ".";
    }

    private string Standing(ObservedNode member) => !WasInSync(member) ? ""
        : !isCurrent ? "; it was in sync once, and the absent nodes may have gone on without it"
        : IsComplete(member) ? "; it is in sync" : MayLag(member) ? "; it is in sync, but may lack the last writes" : "; it was in sync";

    private bool IsIntact(ObservedNode member) => member.Durability!.IsLifeInSync && member.Durability.Term == newest.Term;

    // One of any two has each acknowledged write. A member may not have heard of its own removal, so each must count the other.
    private bool VouchesFor(ObservedNode second, ObservedNode member) => second != member && IsIntact(second)
        && member.Durability!.InSync.Contains(second.Id) && second.Durability!.InSync.Contains(member.Id)
        && (second.Place, member.Place) is (DataPlace.Known, DataPlace.Known)
        && second.Durability!.Data.CompareTo(member.Durability!.Data) <= 0;

    private bool WasInSync(ObservedNode member) => newest.InSync.Contains(member.Id);

    private List<ObservedNode> Finalists()
    {
        List<ObservedNode> unknown = [.. members.Where(static member => member.Place == DataPlace.Unknown)];
        ObservedNode? furthest = members.Where(static member => member.Place == DataPlace.Known)
            .OrderBy(static member => (member.Durability!.Data.TakeoverTime, member.Durability.Data.Term))
            .ThenBy(static member => member.Durability!.DataPrimary, StringComparer.Ordinal)
            .ThenBy(member =>
                (member.Durability!.Data.Offset, !member.Storage.HasFailedReplay, !member.Storage.CannotStore, WasInSync(member)))
            .LastOrDefault();
        if (furthest is null && unknown.Count > 0) return unknown;
        if (furthest is null) return [members.MinBy(static member => (member.Place == DataPlace.Damaged, member.Storage.CannotStore))!];
        return isCurrent && IsComplete(furthest) ? [furthest] : [furthest, .. unknown];
    }
}
