using System;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>What a record promises.</summary>
public enum ShardMode
{
    /// <summary>
    /// Gossip still decides, since a member may not have the record yet. Only the first term can go on from here: a later one ends it.
    /// </summary>
    Offered,

    /// <summary>The record decides roles and slots, but nothing is promised yet: any member may become the primary.</summary>
    Starting,

    /// <summary>No acknowledged write is lost while an in-sync member keeps its data, or two if one is omitted.</summary>
    On,

    /// <summary>The last record of the shard. Where it is known to be decided, gossip decides again.</summary>
    Off,
}

/// <summary>
/// What the voters of a shard agree on. It is decided when a majority of its own voters has stored it. Its text is one line, the same in
/// the file and on the bus.
/// </summary>
/// <param name="Shard">The shard.</param>
/// <param name="Stamp">The term of the primary that proposed it, and a version that each change raises.</param>
/// <param name="Mode">What is promised.</param>
/// <param name="InSync">The members that commit, the primary among them. Each has every acknowledged write, unless one is omitted.</param>
/// <param name="Voters">The nodes that store the record.</param>
/// <param name="Slots">The slots that the shard owns.</param>
/// <param name="Moves">The moves that are open, to and from this shard.</param>
public sealed record ShardRecord(ShardId Shard, Stamp Stamp, ShardMode Mode, ImmutableArray<Member> InSync,
    ImmutableArray<NodeId> Voters, SlotRanges Slots, ImmutableArray<Move> Moves)
{
    /// <summary>The copies that an acknowledged write has at least, while the floor is in force.</summary>
    public const int FloorCopies = 2;

    private const string MajorityField = "commit=majority", FloorField = "floor=2";

    private static readonly string[] ModeNames = ["offered", "starting", "on", "off"];

    /// <summary>Which members must confirm a write. Releases before 0.8.0 cannot parse a record with a majority.</summary>
    public CommitQuorum Quorum { get; init; }

    /// <summary>Whether a write is committed without one member of the set, so that any one of them may lack it.</summary>
    public bool OmitsOne => Quorum == CommitQuorum.Majority && InSync.Length >= 3;

    /// <summary>Whether no write is acknowledged on one copy. Release 0.8.0 cannot parse a record with a floor.</summary>
    public bool HasFloor { get; init; }

    /// <summary>Whether the set is too small to acknowledge a write.</summary>
    public bool IsBelowFloor => HasFloor && InSync.Length < FloorCopies;

    public Term Term => Stamp.Term;

    public NodeId Primary => Stamp.Term.Node;

    public string ModeName => ModeNames[(int)Mode];

    /// <summary>The voters and the in-sync members.</summary>
    public IEnumerable<NodeId> Nodes => Voters.Union(InSync.Select(static member => member.Node));

    public static bool TryParse(string text, [NotNullWhen(true)] out ShardRecord? record)
    {
        record = null;
        string[] fields = text.Split(' ');
        if (fields.Length < 7 || fields[7..] is not ([] or [MajorityField] or [FloorField] or [MajorityField, FloorField])
            || !ShardId.TryParse(Fields.ValueOf(fields[0], "shard"), out ShardId shard)
            || !Stamp.TryParse(Fields.ValueOf(fields[1], "stamp"), out Stamp stamp)
            || Array.IndexOf(ModeNames, Fields.ValueOf(fields[2], "mode")) is not (>= 0 and var mode)
            || !Fields.TryList(Fields.ValueOf(fields[3], "in-sync"), ',', Member.TryParse, out ImmutableArray<Member> inSync)
            || !Fields.TryList(Fields.ValueOf(fields[4], "voters"), ',', Fields.TryNode, out ImmutableArray<NodeId> voters)
            || !SlotRanges.TryParse(Fields.ValueOf(fields[5], "slots"), out SlotRanges? slots)
            || !Fields.TryList(Fields.ValueOf(fields[6], "moves"), '|', TryParseMove, out ImmutableArray<Move> moves)) return false;
        var parsed = new ShardRecord(shard, stamp, (ShardMode)mode, inSync, voters, slots, moves)
        {
            Quorum = fields.Contains(MajorityField) ? CommitQuorum.Majority : CommitQuorum.All,
            HasFloor = fields.Contains(FloorField),
        };
        record = parsed.IsWellFormed() ? parsed : null;
        return record is not null;
    }

    /// <summary>The life in which a node is in sync; none if it is not in the set.</summary>
    public Life LifeOf(NodeId node)
    {
        foreach (Member member in InSync)
            if (member.Node == node) return member.Life;
        return default;
    }

    public bool IsInSync(Member member) => InSync.Contains(member);

    /// <summary>This record's entry for a move; null if the move is not open.</summary>
    public Move? Find(Move move)
    {
        foreach (Move open in Moves)
            if (open.Is(move)) return open;
        return null;
    }

    /// <summary>Whether a move that brings this slot is open: its staged keys must be kept.</summary>
    public bool IsReceiving(int slot)
    {
        foreach (Move move in Moves)
            if (move.Target == Shard && move.Slots.Has(slot)) return true;
        return false;
    }

    /// <summary>Whether more than half of the voters have a property.</summary>
    public bool HasMajority(Func<NodeId, bool> counts)
    {
        int count = 0;
        foreach (NodeId voter in Voters)
            if (counts(voter)) count++;
        return count * 2 > Voters.Length;
    }

    /// <summary>Whether the primary is in sync, no node is listed twice, and every move concerns this shard.</summary>
    public bool IsWellFormed()
    {
        for (int i = 0; i < InSync.Length; i++)
            if (InSync[i].Life.IsNone || LifeOf(InSync[i].Node) != InSync[i].Life || InSync.IndexOf(InSync[i]) != i) return false;
        for (int i = 0; i < Voters.Length; i++)
            if (Voters.IndexOf(Voters[i]) != i) return false;
        foreach (Move move in Moves)
            if (move.Source != Shard && move.Target != Shard) return false;
        return !Shard.IsNone && !Term.IsNone && !Voters.IsEmpty && !LifeOf(Primary).IsNone
            && (Mode == ShardMode.On || (Quorum == CommitQuorum.All && !HasFloor));
    }

    public override string ToString() =>
        $"shard={Shard} stamp={Stamp} mode={ModeName} in-sync={string.Join(',', InSync)} voters={string.Join(',', Voters)} " +
        $"slots={Slots} moves={string.Join('|', Moves)}" + (Quorum == CommitQuorum.Majority ? " " + MajorityField : "") +
        (HasFloor ? " " + FloorField : "");

    private static bool TryParseMove(string text, out Move move)
    {
        bool isValid = Move.TryParse(text, out Move? parsed);
        move = parsed!;
        return isValid;
    }
}
