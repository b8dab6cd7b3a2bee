using System.Linq;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>
/// What every node does for the shards that it knows, members too: it stores records, answers when they are on disk, and promises only when
/// the primary seems lost. A promise is always safe; refusing one keeps a member with a bad connection from ending a working term.
/// </summary>
internal sealed class Witness(RecordFile file, Voice voice, IShardHost host, IShardRouting routing)
{
    private const int InquiryMs = 5000;

    /// <summary>Whether this node works on a term of its shard, as a candidate or as the primary.</summary>
    public bool HasTerm { get; set; }

    /// <summary>Whether the node has a record that may still matter.</summary>
    public bool HoldsRecords => file.Seats.Any(seat => seat.Voter.Disk.Record is not null && IsAlive(seat));

    public void Heartbeat(NodeId sender, ShardMessage beat)
    {
        Seat? seat = beat.Record is null ? file.Find(beat.Shard) : file.FindOrAdd(beat.Shard);
        if (seat is null)
        {
            voice.Send(sender, new ShardMessage(MessageKind.Stored, beat.Shard));
            return;
        }

        if (beat.Record is not null) seat.Voter.Store(beat.Record);
        if (beat.Term >= seat.Voter.Memory.Stamp.Term) (seat.Leader, seat.SilentAt) = (sender, host.Now + host.TimeoutMs);
        // A primary that is its only voter would elect itself again and again, unless it learns what has replaced it.
        if (seat.Voter.Answer is { Record: { } later } disk && later.Term > beat.Term)
            voice.Send(sender, new(MessageKind.Report, beat.Shard) { Term = disk.Promised, Stamp = disk.Stamp, Record = later });
        AnswerWhenSaved(seat, sender, MessageKind.Stored);
    }

    public void Inquiry(NodeId sender, ShardMessage inquiry)
    {
        Seat? seat = file.Find(inquiry.Shard);
        // A node that asks has no term.
        if (seat is not null && seat.Leader == sender) seat.SilentAt = host.Now;
        Register disk = seat?.Voter.Answer ?? default;
        voice.Send(sender, new ShardMessage(MessageKind.Report, inquiry.Shard)
        {
            Traits = seat is null || IsWilling(seat, sender, inquiry) ? MessageTraits.Willing : 0,
            Term = disk.Promised,
            Stamp = disk.Stamp,
            Record = disk.Stamp > inquiry.Stamp ? disk.Record : null,
        });
    }

    public void Candidacy(NodeId sender, ShardMessage request)
    {
        if (request.Term.Node != sender) return;
        Seat seat = file.FindOrAdd(request.Shard);
        if (request.Term >= seat.Voter.Memory.Promised && request.Term > seat.Voter.Memory.Stamp.Term && IsWilling(seat, sender, request))
        {
            seat.Voter.Promise(request.Term);
            (seat.Leader, seat.SilentAt) = (sender, host.Now + (host.TimeoutMs / 2));
        }

        AnswerWhenSaved(seat, sender, MessageKind.Promise);
    }

    /// <summary>Whether the primary or candidate of a shard has not been heard for too long, or its process is gone.</summary>
    public bool IsLeaderLost(Seat seat) =>
        seat.Leader == voice.Myself ? !HasTerm || seat.Shard != file.Membership
        : host.Now >= seat.SilentAt || routing.Find(seat.Leader) is not { IsGone: false };

    /// <summary>A write has ended. Answers that wait for a later one leave too, so that a busy shard cannot delay them for ever.</summary>
    public void Saved()
    {
        foreach (Seat seat in file.Seats)
        {
            foreach ((NodeId node, MessageKind kind) in seat.Unanswered) Answer(seat, node, kind);
            if (IsSaved(seat)) seat.Unanswered.Clear();
        }
    }

    /// <summary>A witness that was away, or is no voter any more, must learn when its shard ends.</summary>
    public void Tick()
    {
        foreach (Seat seat in file.Seats)
        {
            if (seat.Shard == file.Membership || host.Now < seat.SilentAt || host.Now < seat.InquireAt || !IsAlive(seat)) continue;
            seat.InquireAt = host.Now + InquiryMs;
            voice.SendToShard(seat.Record!, new ShardMessage(MessageKind.Inquiry, seat.Shard) { Stamp = seat.Record!.Stamp });
        }
    }

    public void Answer(Seat seat, NodeId node, MessageKind kind)
    {
        Register disk = seat.Voter.Answer;
        voice.Send(node, new ShardMessage(kind, seat.Shard)
        {
            Term = disk.Promised,
            Stamp = disk.Stamp,
            Record = kind == MessageKind.Promise ? disk.Record : null,
        });
    }

    /// <summary>The last member of a shard without slots leaves without a decided end, and the cluster forgets it.</summary>
    public bool IsAlive(Seat seat) =>
        seat is { IsLastSaved: false, Record: { } record } && (seat.Shard == file.Membership
            || (record is not { Mode: ShardMode.Off, Slots.IsEmpty: true } && record.InSync.Any(m => routing.Find(m.Node) is not null)));

    private bool IsWilling(Seat seat, NodeId candidate, ShardMessage request) =>
        request.Has(MessageTraits.Forced) || seat.Leader == candidate || IsLeaderLost(seat);

    private bool IsSaved(Seat seat) => seat.Voter.IsSaved && (seat.Shard != file.Membership || seat.Shard == file.SavedMembership);

    private void AnswerWhenSaved(Seat seat, NodeId node, MessageKind kind)
    {
        if (IsSaved(seat)) Answer(seat, node, kind);
        else if (!seat.Unanswered.Contains((node, kind))) seat.Unanswered.Add((node, kind));
    }
}
