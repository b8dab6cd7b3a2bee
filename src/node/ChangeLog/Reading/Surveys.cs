using System.Collections.Generic;
using Hexad.Calls;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.ChangeLog;

/// <summary>Tells readers what this node's files cover. A survey may wait for a closed stamp or a write, so no reader polls.</summary>
internal sealed class Surveys
{
    public const string Topic = "changes.survey";

    /// <summary>After this time, a survey gets its response in any case.</summary>
    public const int PatienceMs = 1_000;

    private readonly NodeState _node;
    private readonly CallsModule _calls;
    private readonly ShardMarks _marks;
    private readonly PrimaryMarks _primary;
    private readonly LogFiles _files;
    private readonly List<(IncomingRpc Rpc, SurveyRequest Request, MonotonicMs Until)> _waiting = [];
    private PendingRpc? _announcing;
    private long _announced;

    public Surveys(NodeState node, CallsModule calls, ShardMarks marks, PrimaryMarks primary, LogFiles files)
    {
        (_node, _calls, _marks, _primary, _files) = (node, calls, marks, primary, files);
        calls.Handle(Topic, Add);
    }

    public bool AnyWaits => _waiting.Count > 0;

    private long Era => _marks.State.Settings.Era;

    /// <summary>Responds to those that need not wait any more.</summary>
    public void AnswerDue()
    {
        for (int i = _waiting.Count - 1; i >= 0; i--)
        {
            (IncomingRpc rpc, SurveyRequest request, MonotonicMs until) = _waiting[i];
            if (!rpc.IsCancelled && _node.Now.Monotonic < until && MustWait(request)) continue;
            _waiting.RemoveAt(i);
            Answer(rpc, request);
        }
    }

    /// <summary>Also lets the other primaries know of a new era, so that each node names the same stream.</summary>
    public void Upkeep()
    {
        AnswerDue();
        if (Era <= _announced || _announcing is not null || !_calls.IsServing) return;
        long era = Era;
        var request = new RpcRequest(Topic, new SurveyRequest(0, 0) { NewestEra = era }.Encode()) { IsRepeatable = true };
        _announcing = _calls.RequestFromAllSlots(request, responses =>
            (_announcing, _announced) = (null, responses.Error is null ? era : _announced));
    }

    private void Add(IncomingRpc rpc)
    {
        if (SurveyRequest.Decode(rpc.Body) is not { } request)
        {
            rpc.Fail("ERR A node has sent a malformed message about the log of changes");
            return;
        }

        if (_marks.State.IsOn && _primary.WhyNot() is null && _primary.UpdateLog() is { } log)
        {
            if (request.NewestEra > Era) _primary.Configure(_marks.State.Settings with { Era = request.NewestEra });
            log.Want(request.Wanted, _node.Now);
        }

        if (MustWait(request)) _waiting.Add((rpc, request, _node.Now.Monotonic + PatienceMs));
        else Answer(rpc, request);
    }

    private bool MustWait(SurveyRequest request)
    {
        if (!_marks.State.IsOn || request.Era != Era) return false;
        bool isOpen = request.Wanted > (_files.Closed ?? _marks.Last.Closed);
        bool isQuiet = request.WrittenAbove > 0 && _marks.Last.Written <= request.WrittenAbove;
        return !_files.IsIndexed || (_calls.IsServing && (isOpen || isQuiet));
    }

    // What files cover is final, so it need not wait at the commit point.
    private void Answer(IncomingRpc rpc, SurveyRequest request) => rpc.RespondAtOnce(new Survey(
        Era, _primary.ReadStamp(), _marks.Last.Written, _files.IsIndexed || (!_marks.State.IsOn && _files.IsUsable),
        [.. _files.CoversOf(request.Era, request.From)]).Encode());
}
