using System;
using System.Collections.Generic;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Transfer;

/// <summary>The copy of one shard of the source, with the link that feeds it.</summary>
internal sealed class ShardStream(ShardCopy copy) : IDisposable
{
    // Tools move slots one after the other, and a snapshot between two of them would be in vain.
    private const int SettleMs = 2_000;

    // The offsets of the primary that the cluster has not reached, and when each was seen.
    private readonly Queue<(long Offset, long SeenAtMs)> _samples = new();

    // The cluster has all that the primary had written by this time. Null until it has reached a sample.
    private long? _levelAtMs;
    private long _written, _askedAtMs, _settledAtMs;

    public ShardCopy Copy { get; set; } = copy;

    public ReplicaLink? Link { get; private set; }

    /// <summary>The server of the last link.</summary>
    public SourceInfo? Primary { get; private set; }

    /// <summary>Why it has no link, if that is known.</summary>
    public string? Problem { get; private set; }

    /// <summary>Whether the last link has ended because the primary sends no stream.</summary>
    public bool IsRefused { get; private set; }

    public bool IsStreaming => Copy.State == CopyState.Following && Link is { IsAccepted: true, Snapshot: null };

    public bool IsSettled => Ambient.NowMs >= _settledAtMs;

    public bool AwaitsSnapshot => Link is not null && Copy.State != CopyState.Following;

    /// <summary>An earlier copy stays until the whole snapshot is here.</summary>
    public bool CanLoad => Link is { Snapshot.Length: > 0 } && (!Link.AwaitsSnapshot || (Copy.Position is null && Link.Failure is null));

    /// <summary>Whether a broken link has left data, which the source may no longer have.</summary>
    public bool IsDraining => Link?.Failure is not null && (Link.HasBytes || CanLoad);

    public long LagBytes => Math.Max(0, _written - Copy.Position!.Offset);

    /// <summary>Null if it is unknown.</summary>
    public long? LagMs => LagBytes == 0 ? 0 : Ambient.NowMs - _levelAtMs;

    public bool Owns(byte[] key) => Copy.HasAllSlots || Copy.Slots.Has(SlotIndex.Of(key).Value);

    /// <summary>Takes an observation of the source, and ends a link that does not fit it.</summary>
    public void Adopt(PlannedCopy planned)
    {
        ShardCopy former = Copy;
        Copy = planned.Copy;
        if (planned.Shard is not { Primary: { } primary } shard)
        {
            if (Copy.State != former.State) Close("slots have moved");
        }
        else if (!shard.HasExactly(former.Slots) || (primary.MovesSlots && Copy.State != CopyState.Following))
        {
            Outdate($"slots of {primary.Address} have moved");
        }
        else if (Copy.State != former.State)
        {
            Close($"{primary.Address} has taken over without the last writes of its former primary");
        }
        else
        {
            if (Link is not null && primary.RunId != Primary!.RunId) Close($"{primary.Address} has taken over");
            if (Copy.State == CopyState.Following) Sample(primary.Offset);
        }
    }

    /// <summary>Asks for the stream, or for a snapshot if the copy needs one.</summary>
    public void Connect(SourceServer source, SourceInfo primary)
    {
        Invariant.That(Link is null);
        (Primary, Problem, _askedAtMs) = (primary, null, Ambient.NowMs);
        try
        {
            Link = new ReplicaLink(source, primary);
            // The snapshot must come from the history that has been judged.
            SourceInfo now = Link.Describe();
            if (now.RunId != primary.RunId || now.ReplicationId != primary.ReplicationId) Close($"{primary.Address} has just changed");
            else if (now.IsShuttingDown) Close($"{primary.Address} is shutting down");
            else Link.Request(Copy.State == CopyState.Following ? Copy.Position : null);
        }
        catch (ConnectionException e)
        {
            Close($"{primary.Address}: {e.Message}");
        }
    }

    /// <summary>Notes that a snapshot is coming, and closes a broken link once nothing of it is left to apply.</summary>
    public void CheckLink()
    {
        if (Link?.Snapshot is not null) Copy = Copy.Interrupted();
        if (Link is { Refusal: { } refusal }) Close($"{Primary!.Address} refuses PSYNC: {refusal}");
        else if (Link is { Failure: { } failure } && !IsDraining) Close($"{Primary!.Address}: {failure}");
    }

    public void BeginLoad()
    {
        Invariant.That(Copy.State is CopyState.Missing or CopyState.Outdated);
        Copy = Copy with { State = CopyState.Loading, Position = Link!.Position, Definitions = [] };
    }

    public void EndLoad(int database)
    {
        Invariant.That(Copy.State == CopyState.Loading);
        Link!.Select(database);
        Link.DropSnapshot();
        Copy = Copy with { State = CopyState.Following, Position = Link.Position };
        _samples.Clear();
        (_levelAtMs, _written) = (_askedAtMs, 0);
    }

    /// <summary>All that the link has returned is queued for the cluster.</summary>
    public void Advance()
    {
        Invariant.That(IsStreaming);
        Copy = Copy with { Position = Link!.Position };
    }

    /// <summary>Gives the stream up. A new snapshot follows.</summary>
    public void Outdate(string reason)
    {
        (Copy, _settledAtMs) = (Copy.Interrupted(), Ambient.NowMs + SettleMs);
        Close(reason);
    }

    public void Dispose() => Link?.Dispose();

    private void Close(string reason)
    {
        Link?.Dispose();
        (IsRefused, Link, Problem) = (Link is { IsAccepted: false, Failure: not null }, null, reason);
    }

    private void Sample(long written)
    {
        _samples.Enqueue((_written = written, Ambient.NowMs));
        while (_samples.Count > 0 && (_samples.Peek().Offset <= Copy.Position!.Offset || LagBytes == 0))
            _levelAtMs = _samples.Dequeue().SeenAtMs;
    }
}
