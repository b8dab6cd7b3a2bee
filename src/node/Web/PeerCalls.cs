using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Web;

/// <summary>The connections on which the page asks other nodes. A search asks many times in a row, so idle ones are used again.</summary>
internal sealed class PeerCalls(NodeState node, ServingModule serving)
{
    private const int MaxCalls = 100;

    private readonly List<PeerCall> _calls = [];

    public MonotonicMs NextWake => new(_calls.Count == 0 ? long.MaxValue : _calls.Min(static call => call.Deadline.Value));

    public void Ask(Endpoint at, PeerQuestion question)
    {
        // Without a login, the question would have the rights of the one before.
        PeerCall? call = question.Login is null ? null : _calls.Find(other => other.IsIdle && other.At == at);
        if (call is null && _calls.Count >= MaxCalls) _calls.Find(static other => other.IsIdle)?.Fail("");
        _calls.RemoveAll(static other => other.IsClosed);
        if (call is null && _calls.Count < MaxCalls) _calls.Add(call = new PeerCall(node, serving, at));
        if (call is null) question.Done(ReportAnswer.Failure("UNAVAILABLE Too many requests wait for other nodes."));
        else call.Ask(question);
    }

    public void Tick()
    {
        if (_calls.Count == 0) return;
        // An answer lets its connection ask the next question, which changes the list.
        foreach (PeerCall call in _calls.ToArray())
        {
            if (node.Now.Monotonic >= call.Deadline) call.TimeOut();
        }

        _calls.RemoveAll(static call => call.IsClosed);
    }
}
