using System;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>The messages between the nodes of a shard, and between shards. Each may be lost, repeated or late.</summary>
internal enum MessageKind
{
    /// <summary>From a primary: its term, the stamp of its newest record, and that record if the receiver may lack it.</summary>
    Heartbeat,

    /// <summary>The answer to a heartbeat: promise and stamp on disk.</summary>
    Stored,

    /// <summary>Would the receiver promise? It changes nothing.</summary>
    Inquiry,

    /// <summary>The answer to an inquiry: promise and record on disk.</summary>
    Report,

    /// <summary>A candidate asks for a promise.</summary>
    Candidacy,

    /// <summary>The answer to a candidacy: promise and record on disk.</summary>
    Promise,

    /// <summary>This last record is decided.</summary>
    Finished,

    /// <summary>A member asks its primary to hand over.</summary>
    StepAside,

    /// <summary>A primary has ended its term: the receiver is to stand.</summary>
    HandOver,

    /// <summary>From the target of a move: "receiving" is decided.</summary>
    Receiving,

    /// <summary>From the source of a move: "gave" is decided.</summary>
    Gave,

    /// <summary>From the source of a move: it will never happen.</summary>
    Never,

    /// <summary>From the target of a move: the outcome is decided.</summary>
    Settled,

    /// <summary>From a primary: the decided record with this stamp has released a life of the receiver.</summary>
    Released,
}

/// <summary>What the sender of a message says about itself or its request.</summary>
[Flags]
internal enum MessageTraits
{
    None = 0,

    /// <summary>The sender is a member of the shard.</summary>
    Member = 1,

    /// <summary>It would stand if the record allowed it, and its disk has had no trouble lately.</summary>
    Eligible = 2,

    /// <summary>It is shutting down.</summary>
    Stopping = 4,

    /// <summary>In a report: it would promise.</summary>
    Willing = 8,

    /// <summary>In an inquiry or a candidacy: the primary hands over, or an operator has asked.</summary>
    Forced = 16,

    /// <summary>In a heartbeat: members are to replicate the sender.</summary>
    Serving = 32,

    /// <summary>In a heartbeat: the receiver is in the decided set.</summary>
    InSync = 64,

    /// <summary>The sender cannot confirm writes, so a new term does not wait for it.</summary>
    Unfit = 128,

    /// <summary>It would be eligible but for its disk, and stands if no better member does.</summary>
    LastResort = 256,

    /// <summary>Its disk is full, fails or has stalled.</summary>
    CannotStore = 512,

    /// <summary>Its disk has not shown lately that it works: it was idle, or a write is taking long.</summary>
    Untested = 1024,

    /// <summary>In a heartbeat: the sender looks for a successor, so members are to test their disks.</summary>
    AsksForTest = 2048,

    /// <summary>Every message has it. Without it, 0.8.0 would not let a majority commit.</summary>
    KnowsMajority = 1 << 12,

    /// <summary>It confirms writes that it has not synced.</summary>
    SyncsLate = 1 << 13,

    /// <summary>Its options forbid an election.</summary>
    Barred = 1 << 14,

    /// <summary>It has cut off a torn end, which it may have confirmed.</summary>
    CutEnd = 1 << 15,

    /// <summary>In an answer: it is a member that works on no term of its own.</summary>
    HasNoTerm = 1 << 16,

    /// <summary>In a heartbeat: the set names the receiver, which has yet to confirm what was committed when it entered.</summary>
    CatchingUp = 1 << 17,

    /// <summary>In a heartbeat: the term will spare no member any more, so one that has promised a later term may confirm.</summary>
    Unfenced = 1 << 18,

    /// <summary>In a hand-over: it carries the <see cref="LeaseWaiver"/> of its term.</summary>
    WaivesLease = 1 << 19,

    /// <summary>It confirms nothing new because it is receiving or storing a large write, and makes progress with that.</summary>
    TakesLargeWrite = 1 << 20,
}

/// <summary>
/// A message, as three or four lines of text. A node ignores kinds and traits that it does not know, and further lines.
///
///     kind shard traits term stamp life position [committed-write]
///     record, or nothing
///     move, or nothing
///     [released life]
/// </summary>
internal sealed record ShardMessage(MessageKind Kind, ShardId Shard)
{
    public MessageTraits Traits { get; init; }

    /// <summary>The term of a primary or a candidate; in an answer, the promise.</summary>
    public Term Term { get; init; }

    public Stamp Stamp { get; init; }

    /// <summary>The life of a member whose data is loaded.</summary>
    public Life Life { get; init; }

    public Position Position { get; init; }

    /// <summary>In a heartbeat: the sender's <see cref="IMemberData.CommittedWrite"/>.</summary>
    public ReplicationOffset CommittedWrite { get; init; }

    public ShardRecord? Record { get; init; }

    public Move? Move { get; init; }

    public Life ReleasedLife { get; init; }

    /// <summary>Whether the sender would stand, and can store.</summary>
    public bool IsAble => Has(MessageTraits.Eligible | MessageTraits.LastResort) && !Has(MessageTraits.CannotStore);

    private string CommittedField =>
        CommittedWrite.Value == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $" {CommittedWrite.Value}");

    private string ReleasedLine => ReleasedLife.IsNone ? "" : $"\n{ReleasedLife}";

    public static bool TryParse(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out ShardMessage? message)
    {
        message = null;
        ShardRecord? record = null;
        Move? move = null;
        if (Encoding.Latin1.GetString(bytes).Split('\n') is not [var head, var second, var third, .. var more]
            || head.Split(' ') is not { Length: >= 7 } fields
            || !Fields.TryCount(fields[0], out long kind) || kind > (long)MessageKind.Released
            || !ShardId.TryParse(fields[1], out ShardId shard) || shard.IsNone || !Fields.TryCount(fields[2], out long traits)
            || !Term.TryParse(fields[3], out Term term) || !Stamp.TryParse(fields[4], out Stamp stamp)
            || !Life.TryParse(fields[5], out Life life) || !Position.TryParse(fields[6], out Position position)
            || (second.Length > 0 && (!ShardRecord.TryParse(second, out record) || record.Shard != shard))
            || (third.Length > 0 && !Move.TryParse(third, out move))) return false;
        message = new ShardMessage((MessageKind)kind, shard)
        {
            Traits = (MessageTraits)(int)traits,
            Term = term,
            Stamp = stamp,
            Life = life,
            Position = position,
            CommittedWrite = fields.Length > 7 && Fields.TryCount(fields[7], out long write) ? new ReplicationOffset(write) : default,
            Record = record,
            Move = move,
            ReleasedLife = more is [var fourth, ..] && Life.TryParse(fourth, out Life released) ? released : default,
        };
        return true;
    }

    /// <summary>Of a heartbeat: <see cref="Tenure.IsUnfenced"/>.</summary>
    public bool IsUnfenced => Has(MessageTraits.Unfenced);

    public bool Has(MessageTraits trait) => (Traits & trait) != 0;

    /// <summary>What the sender says about its data; null if it cannot be a second.</summary>
    public DataReport? DataOf(NodeId sender) => Life.IsNone ? null
        : new DataReport(new Member(sender, Life), Position, Has(MessageTraits.CutEnd));

    public byte[] ToBytes() => Encoding.Latin1.GetBytes(string.Create(CultureInfo.InvariantCulture,
        $"{(int)Kind} {Shard} {(int)Traits} {Term} {Stamp} {Life} {Position}{CommittedField}\n{Record}\n{Move}{ReleasedLine}"));
}
