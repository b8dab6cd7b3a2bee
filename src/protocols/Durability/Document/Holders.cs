// The quorums for shared settings. Each machine has one vote, of which its nodes have equal shares.
//
//   a change is confirmed     when more than half of the votes have stored it
//   a node admits clients     when it has compared its version with half of the votes
//
// So the two always have a node in common. The list is an entry of the document, and changes by joint consensus:
//
//   {old} ─▶ {new, old}: both count ─ a majority of each has stored that ─▶ {new}
//
// A silent machine gives up its vote in that way while three others have one. So four machines survive two losses, one after the other.
// Only an operator's takeover skips the joint step, since it declares that the silent machines do not run.
using System;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Wire;

namespace Hexad.Durability;

/// <summary>A node that has stored the shared settings, and so compares versions when it starts.</summary>
public readonly record struct Holder(NodeId Node, string Machine);

/// <summary>The nodes whose copies count. <paramref name="Former"/> is empty unless the list is changing.</summary>
public sealed record Holders(ImmutableArray<Holder> Current, ImmutableArray<Holder> Former)
{
    public const string Entry = "holders";

    // Any number of nodes up to 16 divides it.
    private const long Vote = 720_720;
    private const int FewestVotes = 3;

    // In place of the machine of a holder.
    private const string NoVote = "-";

    /// <summary>Without a valid entry there are none, which makes both quorums the strictest.</summary>
    public static Holders Of(SharedDocument document)
    {
        var fields = new FieldReader(Encoding.Latin1.GetBytes(document[Entry] ?? ""));
        var holders = new Holders(Read(ref fields), Read(ref fields));
        return fields.IsComplete ? holders : new Holders([], []);
    }

    public string Encode() => Encoding.Latin1.GetString(Write(Write(new FieldWriter(), Current), Former).ToArray());

    /// <summary>Whether a version is safe on these nodes. A member that is no holder yet would start unchecked, so it needs it.</summary>
    public bool Confirm(IReadOnlySet<NodeId> stored, IEnumerable<NodeId> members) =>
        members.Except(Current.Select(static holder => holder.Node)).All(stored.Contains) && HaveMajorities(stored, static _ => true);

    /// <summary>Whether one of these nodes has each confirmed change, given that none has a version above that of this list.</summary>
    /// <remarks>Until there is a list, it takes all members.</remarks>
    public bool Admit(IReadOnlySet<NodeId> compared, IEnumerable<NodeId> members)
    {
        bool HasHalf(ImmutableArray<Holder> list) => 2 * VotesOf(list, compared.Contains) >= VotesOf(list, static _ => true);
        return Current.IsEmpty ? members.All(compared.Contains) : HasHalf(Current) && HasHalf(Former);
    }

    /// <summary>
    /// The next step toward the members of the cluster, or null. <paramref name="stored"/> have a version with this list. A node that an
    /// operator has removed answers no comparison any more, so the step needs a majority only of the others.
    /// While the shard has a <paramref name="singleVoter"/>, only that node has a vote here too.
    /// </summary>
    public Holders? Next(
        IReadOnlyCollection<Holder> members, IReadOnlySet<NodeId> stored, IReadOnlySet<NodeId> silent, NodeId singleVoter = default)
    {
        HashSet<NodeId> remaining = [.. members.Select(static it => it.Node)], listed = [.. Current.Select(static it => it.Node)];
        if (!HaveMajorities(stored, remaining.Contains)) return null;
        if (!Former.IsEmpty) return new Holders(Current, []);
        if (Current.IsEmpty && !remaining.All(stored.Contains)) return null;
        ImmutableArray<Holder> wanted = WithoutSilentVotes(
            [.. members.Where(it => listed.Contains(it.Node) || stored.Contains(it.Node)).OrderBy(static it => it.Node)], silent,
            Current.IsEmpty ? FewestVotes : Math.Min(FewestVotes, MachinesOf(Current).Count()));
        if (wanted.Any(it => it.Node == singleVoter))
        {
            wanted = [.. wanted.Select(it => it.Node == singleVoter ? members.First(member => member.Node == singleVoter)
                : it with { Machine = NoVote })];
        }

        return wanted.IsEmpty || wanted.SequenceEqual(Current) ? null : new Holders(wanted, Current);
    }

    /// <summary>The list in which only the survivors of a takeover vote; null if they are a majority already.</summary>
    public Holders? AfterTakeover(IReadOnlyCollection<Holder> members, IReadOnlySet<NodeId> silent)
    {
        HashSet<NodeId> remaining = [.. members.Select(static it => it.Node)];
        if (HaveMajorities(remaining.Except(silent).ToHashSet(), remaining.Contains)) return null;
        Holder[] listed = [.. members.Where(member => Current.Any(it => it.Node == member.Node)).OrderBy(static it => it.Node)];
        return listed.All(it => silent.Contains(it.Node)) ? null : new Holders(WithoutSilentVotes(listed, silent, fewestVotes: 1), []);
    }

    private static IEnumerable<IGrouping<string, Holder>> MachinesOf(ImmutableArray<Holder> list) =>
        list.Where(static holder => holder.Machine != NoVote).GroupBy(static holder => holder.Machine);

    private static long VotesOf(ImmutableArray<Holder> list, Func<NodeId, bool> counts) =>
        MachinesOf(list).Sum(machine => Vote / machine.Count() * machine.Count(it => counts(it.Node)));

    private static ImmutableArray<Holder> Read(ref FieldReader fields)
    {
        var list = new Holder[fields.Count()];
        for (int i = 0; i < list.Length; i++)
        {
            fields.Require(NodeId.TryParse(fields.Bytes(), out NodeId node));
            list[i] = new Holder(node, fields.Utf8Text());
        }

        return [.. list];
    }

    private static FieldWriter Write(FieldWriter fields, ImmutableArray<Holder> list) =>
        list.Aggregate(fields.Number(list.Length), static (written, holder) => written.Text($"{holder.Node}").Utf8Text(holder.Machine));

    private ImmutableArray<Holder> WithoutSilentVotes(Holder[] holders, IReadOnlySet<NodeId> silent, int fewestVotes)
    {
        HashSet<string> voting = [.. holders.Where(it => !silent.Contains(it.Node)).Select(static it => it.Machine)];
        foreach (Holder holder in holders.Intersect(Current).Concat(holders))
            if (voting.Count < fewestVotes) voting.Add(holder.Machine);
        return [.. holders.Select(it => voting.Contains(it.Machine) ? it : it with { Machine = NoVote })];
    }

    private bool HaveMajorities(IReadOnlySet<NodeId> stored, Func<NodeId, bool> counts)
    {
        bool HasMajority(ImmutableArray<Holder> list) =>
            VotesOf(list, counts) is var all && (all == 0 || 2 * VotesOf(list, node => counts(node) && stored.Contains(node)) > all);
        return HasMajority(Current) && HasMajority(Former);
    }
}
