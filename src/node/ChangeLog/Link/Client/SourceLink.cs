using System;
using System.Collections.Generic;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.ChangeLog;

/// <summary>
/// A standby's end of the link to its source. It has one request at a time, which a new one replaces, and repeats it on new connections
/// until it succeeds or is cancelled. <paramref name="troubled"/> learns of each attempt that has failed. No callback runs inside a call.
/// </summary>
public sealed class SourceLink(NodeState node, ServingModule serving, Endpoint address, Action<SourceProblem> troubled) : IDisposable
{
    /// <summary>The RPC with which a source gets the reply to <see cref="ListUsers"/>.</summary>
    public const string UsersTopic = "facts.users";

    // A pull costs the source as much as a thousand changes, and an idle one makes it write marks.
    private const int PullEveryMs = 200;
    private const int FirstRetryMs = 100, LastRetryMs = 2_000;

    private readonly long _id = node.SeededRandom.Below(ChangesModule.MaxStamp);
    private SourceConnection? _connection;
    private SourceRequest? _request, _decoding;
    private CopyPlace? _copied;
    private MonotonicMs _sendAt, _sentAt, _pullAt, _retryAt;
    private int _retryMs = FirstRetryMs;

    public Endpoint Address => address;

    /// <summary>The name under which the source lists this reader: the same for all primaries of a standby, and without spaces.</summary>
    public string Name { get; init; } = "hexad-standby";

    /// <summary>Whether the certificate must name the address. Otherwise only its authority is checked, as on the bus.</summary>
    public bool ChecksHostName { get; init; } = true;

    /// <summary>The source that may answer pulls and copies.</summary>
    public SourcePin? Pin
    {
        get;
        set
        {
            // What the connection has learned may be older than the pin.
            if (field != value && _connection?.Source is { } source && source.Pin != value) _connection.Close();
            if (field != value) _copied = null;
            field = value;
        }
    }

    /// <summary>Whether a request is open.</summary>
    public bool IsBusy => _request is not null;

    public bool IsConnected => _connection?.Stage is ConnectionStage.Idle or ConnectionStage.Asking;

    /// <summary>Why the last attempt has failed; null after a success.</summary>
    public SourceProblem? Problem { get; private set; }

    /// <summary>All bytes that have come from the source, as they were compressed.</summary>
    public long ReceivedBytes { get; internal set; }

    /// <summary>When <see cref="Tick"/> has something to do.</summary>
    public MonotonicMs NextWake => !MaySend ? _connection?.NextWake ?? ChangesModule.Never : _sendAt > _retryAt ? _sendAt : _retryAt;

    /// <summary>The number of attempts that have failed. After each, the next address of a name comes first.</summary>
    internal int FailureCount { get; private set; }

    /// <summary>The number of TLS handshakes that were given up since the last success.</summary>
    internal int LateHandshakeCount { get; set; }

    private bool MaySend =>
        _request is not null && _request != _decoding && _connection?.Stage is null or ConnectionStage.Idle or ConnectionStage.Closed;

    /// <summary>The <see cref="Name"/> of the standby of a source.</summary>
    public static string NameOf(StandbySource source) => $"hexad-standby:{source.Reader:x}";

    /// <summary>Reports what the users allow. <paramref name="done"/> gets false if the source has yet to store that.</summary>
    public void ReportGrants(string name, string grants, Action<bool> done) => Begin(new GrantsRequest(name, grants, done), default);

    /// <summary>Asks the pinned source for the lines of ACL LIST. There are none if it does not show them.</summary>
    public void ListUsers(Action<string[]> done) => Begin(new UsersRequest(done) { Pin = Pin }, default);

    /// <summary>Asks what the source is, whatever the pin says, and what it has in some slots.</summary>
    public void Describe(SlotRanges slots, Action<SourceDescription> done) => Begin(new DescribeRequest(slots, done), default);

    /// <summary>The same, of the pinned source only.</summary>
    public void DescribePinned(SlotRanges slots, Action<SourceDescription> done) =>
        Begin(new DescribeRequest(slots, done) { Pin = Pin }, default);

    /// <summary>Asks a former source to refuse writes.</summary>
    public void Fence(StandbySource successor, Action done) => Begin(new FenceRequest(successor, done), default);

    /// <summary>Asks for the next changes. When it has caught up, it waits a little first.</summary>
    public void Pull(SlotRanges slots, ChangePosition after, Action<PulledPage> done)
    {
        Invariant.That(Pin is not null && !slots.IsEmpty);
        Begin(new PullRequest(slots, after, Name, Take) { Pin = Pin }, _pullAt);

        void Take(PulledPage page)
        {
            bool isBehind = page.BytesBehind > 0 || (page.End > after && page.SourceStamp - page.End.Stamp > PullEveryMs);
            _pullAt = _sentAt + (isBehind ? 0 : PullEveryMs);
            done(page);
        }
    }

    /// <summary>Asks for the next pieces of a copy. <paramref name="missing"/> are the slots whose last piece has not come.</summary>
    public void Copy(SlotRanges missing, Action<IReadOnlyList<CopyPiece>> done)
    {
        Invariant.That(Pin is not null && !missing.IsEmpty);
        CopyPlace place = _copied is { } last && CopyPieces.AreSame(last.Missing, missing) ? last : new CopyPlace(missing);
        Begin(new PiecesRequest(_id, place, Take) { Pin = Pin }, default);

        void Take(IReadOnlyList<CopyPiece> pieces, CopyPlace next)
        {
            _copied = next;
            done(pieces);
        }
    }

    /// <summary>Gives the open request up. The next copy begins with a first piece.</summary>
    public void Cancel()
    {
        DropRequest();
        _copied = null;
    }

    public void Tick()
    {
        _connection?.Tick();
        Advance();
    }

    public void Dispose()
    {
        Cancel();
        _connection?.Close();
    }

    internal void Advance()
    {
        if (!MaySend || node.Now.Monotonic < NextWake) return;
        if (_connection is not { Stage: ConnectionStage.Idle, Source: { } source })
        {
            (_connection = new SourceConnection(node, serving, this)).Begin();
        }
        else if (_request!.Pin is { } pin && SourceProblem.OfPin(address, source.Pin, pin, node.Options.Advice) is { } problem)
        {
            Fail(problem);
        }
        else
        {
            _sentAt = node.Now.Monotonic;
            if (_request is FenceRequest) _connection.Fence(_request.Words);
            else if (_request is PiecesRequest) _connection.Ask([.. _request.Words, Name], _request.MaxReplyBytes);
            else if (_request.Words is ["PULL", ..] pull) _connection.Ask([.. pull, SourceDescription.Barriers], _request.MaxReplyBytes);
            else _connection.Ask(_request.Words, _request.MaxReplyBytes);
        }
    }

    internal void Replied(ReadOnlyMemory<byte> reply)
    {
        (SourceRequest request, SourceDescription source) = (_decoding = _request!, _connection!.Source!);
        node.Host.Compute(Worker.Changes, () => Decode(request, reply.Span, source), outcome => Decoded(request, outcome));
    }

    internal void Fail(SourceProblem problem)
    {
        _connection?.Close();
        if (_request is null) return;
        if (problem.Fault != SourceFault.Unreachable && _request != _decoding) _request.Restart();
        (Problem, _retryAt, _retryMs) = (problem, node.Now.Monotonic + _retryMs, Math.Min(2 * _retryMs, LastRetryMs));
        FailureCount++;
        troubled(problem);
    }

    private static ReplyOutcome Decode(SourceRequest request, ReadOnlySpan<byte> reply, SourceDescription source)
    {
        try
        {
            return request.Decode(reply, source);
        }
        catch (OutOfMemoryException)
        {
            return ReplyOutcome.NoMemory;
        }
    }

    private void Begin(SourceRequest request, MonotonicMs at)
    {
        DropRequest();
        (_request, _sendAt) = (request, at);
    }

    // The reply that is under way would be taken for that of the next request.
    private void DropRequest()
    {
        if (_connection?.Stage is ConnectionStage.Asking or ConnectionStage.Fencing) _connection.Close();
        _request = null;
    }

    private void Decoded(SourceRequest request, ReplyOutcome outcome)
    {
        if (_decoding == request) _decoding = null;
        if (_request != request) return;
        if (outcome is ReplyOutcome.Malformed or ReplyOutcome.NoMemory)
        {
            Fail(outcome == ReplyOutcome.Malformed ? SourceProblem.Malformed(address)
                : new SourceProblem(SourceFault.Unavailable, $"This node lacks the memory for a reply of {address}. Give it more"));
            return;
        }

        (Problem, _retryMs, LateHandshakeCount) = (null, FirstRetryMs, 0);
        if (outcome == ReplyOutcome.Complete)
        {
            _request = null;
            request.Deliver();
        }

        Advance();
    }
}
