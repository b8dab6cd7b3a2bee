using System;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>
/// What every node does for the shards that it knows, members too: it stores records, answers when they are on disk, and promises only when
/// the primary seems lost. A promise is always safe; refusing one keeps a member with a bad connection from ending a working term.
/// </summary>
internal sealed class Witness(RecordFile file, LocalNode local, IShardHost host, IShardRouting routing)
{
    /// <summary>Whether this node works on a term of its shard, as a candidate or as the primary.</summary>
    public bool HasTerm { get; set; }

    /// <summary>Whether the node has a record that may still matter.</summary>
    public bool HoldsRecords => file.Shards.Any(state => state.Voter.Disk.Record is not null && IsAlive(state));

    public void Heartbeat(NodeId sender, ShardMessage beat)
    {
        ShardState? state = beat.Record is null ? file.Find(beat.Shard) : file.FindOrAdd(beat.Shard);
        if (state is null)
        {
            local.Send(sender, new ShardMessage(MessageKind.Stored, beat.Shard));
            return;
        }

        if (beat.Record is not null) state.Voter.Store(beat.Record);
        if (beat.Term >= state.Voter.Memory.Stamp.Term) Hear(state, sender);
        // A primary that is its only voter would elect itself again and again, unless it learns what has replaced it.
        if (state.Voter.Answer is { Record: { } later } disk && later.Term > beat.Term)
            local.Send(sender, new(MessageKind.Report, beat.Shard) { Term = disk.Promised, Stamp = disk.Stamp, Record = later });
        AnswerWhenSaved(state, sender, MessageKind.Stored);
    }

    public void Inquiry(NodeId sender, ShardMessage inquiry)
    {
        ShardState? state = file.Find(inquiry.Shard);
        // A node that asks has no term.
        if (state is not null && state.Leader == sender) (state.SilentAt, state.TermHeardAt) = (host.Now, null);
        Register disk = state?.Voter.Answer ?? default;
        local.Send(sender, new ShardMessage(MessageKind.Report, inquiry.Shard)
        {
            Traits = state is null || IsWilling(state, sender, inquiry) ? MessageTraits.Willing : 0,
            Term = disk.Promised,
            Stamp = disk.Stamp,
            Record = disk.Stamp > inquiry.Stamp ? disk.Record : null,
        });
    }

    public void Candidacy(NodeId sender, ShardMessage request)
    {
        if (request.Term.Node != sender) return;
        ShardState state = file.FindOrAdd(request.Shard);
        if (request.Term >= state.Voter.Memory.Promised && request.Term > state.Voter.Memory.Stamp.Term
            && IsWilling(state, sender, request))
        {
            state.Voter.Promise(request.Term);
            (state.Leader, state.SilentAt, state.TermHeardAt) = (sender, host.Now + host.Waits.CandidateSilenceMs, null);
        }

        AnswerWhenSaved(state, sender, MessageKind.Promise);
    }

    /// <summary>A busy primary is not silent. A candidate, or a node whose term has ended, gets no more time.</summary>
    public void PeerIsBusy(NodeId peer)
    {
        foreach (ShardState state in file.Shards)
            if (state.Leader == peer && state.TermHeardAt is not null) Hear(state, peer);
    }

    /// <summary>This node has not listened. A primary that it heard until then gets the time for another heartbeat.</summary>
    public void WasBusy(long durationMs)
    {
        foreach (ShardState state in file.Shards)
        {
            if (state.TermHeardAt is not { } heardAt || host.Now - heardAt >= durationMs + host.Waits.PrimarySilenceMs) continue;
            long missingMs = host.Now + host.Waits.AfterBusyMs - state.SilentAt;
            state.SilentAt += Math.Clamp(missingMs, 0, durationMs);
        }
    }

    /// <summary>Whether the primary or candidate of a shard has not been heard for too long, or its process is gone.</summary>
    public bool IsLeaderLost(ShardState state) =>
        state.Leader == local.Myself ? !HasTerm || state.Shard != file.Membership
        : host.Now >= state.SilentAt || routing.Find(state.Leader) is not { IsGone: false };

    /// <summary>A write has ended. Answers that wait for a later one leave too, so that a busy shard cannot delay them for ever.</summary>
    public void Saved()
    {
        foreach (ShardState state in file.Shards)
        {
            foreach ((NodeId node, MessageKind kind) in state.Unanswered) Answer(state, node, kind);
            if (IsSaved(state)) state.Unanswered.Clear();
        }
    }

    /// <summary>A witness that was away, or is no voter any more, must learn when its shard ends.</summary>
    public void Tick()
    {
        foreach (ShardState state in file.Shards)
        {
            if (state.Shard == file.Membership || host.Now < state.SilentAt || host.Now < state.InquireAt || !IsAlive(state)) continue;
            state.InquireAt = host.Now + Waits.WitnessInquiryMs;
            local.SendToShard(state.Record!, new ShardMessage(MessageKind.Inquiry, state.Shard) { Stamp = state.Record!.Stamp });
        }
    }

    public void Answer(ShardState state, NodeId node, MessageKind kind)
    {
        Register disk = state.Voter.Answer;
        local.Send(node, new ShardMessage(kind, state.Shard)
        {
            Traits = state.Shard == file.Membership && !HasTerm ? MessageTraits.HasNoTerm : 0,
            Term = disk.Promised,
            Stamp = disk.Stamp,
            Record = kind == MessageKind.Promise ? disk.Record : null,
        });
    }

    /// <summary>The last member of a shard without slots leaves without a decided end, and the cluster forgets it.</summary>
    public bool IsAlive(ShardState state) =>
        state is { IsLastSaved: false, Record: { } record } && (state.Shard == file.Membership
            || (record is not { Mode: ShardMode.Off, Slots.IsEmpty: true } && record.InSync.Any(m => routing.Find(m.Node) is not null)));

    private void Hear(ShardState state, NodeId primary) =>
        (state.Leader, state.SilentAt, state.TermHeardAt) = (primary, host.Now + host.Waits.PrimarySilenceMs, host.Now);

    private bool IsWilling(ShardState state, NodeId candidate, ShardMessage request) =>
        request.Has(MessageTraits.Forced) || state.Leader == candidate || IsLeaderLost(state);

    private bool IsSaved(ShardState state) =>
        state.Voter.IsSaved && (state.Shard != file.Membership || state.Shard == file.SavedMembership);

    private void AnswerWhenSaved(ShardState state, NodeId node, MessageKind kind)
    {
        if (IsSaved(state)) Answer(state, node, kind);
        else if (!state.Unanswered.Contains((node, kind))) state.Unanswered.Add((node, kind));
    }
}
