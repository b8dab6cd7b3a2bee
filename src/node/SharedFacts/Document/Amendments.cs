using System;
using System.Collections.Generic;
using Hexad.Calls;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Wire;

namespace Hexad.SharedFacts;

/// <summary>The committed document after an amendment, which has changed nothing unless it <paramref name="HasFitted"/>.</summary>
public sealed record Amended(SharedDocument Document, bool HasFitted);

/// <summary>Sends amendments to the primary of slot 0, through its failovers and moves.</summary>
internal sealed class Amendments(NodeState node, CallsModule calls, NodeCopy copy)
{
    // Tools wait five seconds for a reply, and have to learn the reason.
    private const int ToolPatienceMs = 4_000;

    private const string NoOwner = "TRYAGAIN The primary of slot 0 orders this change, and is down, paused or another server. "
        + "Nothing was changed";

    private const string LocalAdvice = ". After CLUSTER SETTINGS LOCAL, a connection changes users and options on its node alone";

    private const string Unknown = "TRYAGAIN The primary of slot 0 has not confirmed this change, which may still take effect";

    private readonly Queue<Action> _refused = new();

    public bool HasRefused => _refused.Count > 0;

    /// <summary>Tries for up to <c>cluster-call-timeout</c>.</summary>
    public void Send(Amendment amendment, Action<Amended> done, Action<string> failed) =>
        Send(amendment, calls.TimeoutMs, NoOwner + LocalAdvice, done, failed);

    public void SendForTool(Amendment amendment, Action<Amended> done, Action<string> failed) =>
        Send(amendment, ToolPatienceMs, NoOwner, done, failed);

    private void Send(Amendment amendment, int timeoutMs, string noOwner, Action<Amended> done, Action<string> failed)
    {
        MonotonicMs deadline = node.Now.Monotonic + timeoutMs;
        var request = new RpcRequest(DocumentOwner.Topic, amendment.Encode()) { IsRepeatable = amendment.Values.Count == 0 };
        Attempt();

        void Attempt()
        {
            if (node.Now.Monotonic >= deadline) failed(noOwner);
            else if (calls.OwnerOf(0) is not { IsHexad: true } owner) _refused.Enqueue(Attempt);
            else calls.RequestFromNode(owner, request with { TimeoutMs = (int)(deadline - node.Now.Monotonic) }, Ended);
        }

        void Ended(RpcResponse response)
        {
            var fields = new FieldReader(response.Body);
            (bool hasFitted, var document) = (fields.Flag(), SharedDocument.Decode(fields.Bytes()));
            copy.Take(document);
            if (document is not null) done(new Amended(document, hasFitted));
            else if (response.Fault is CallFault.Refused or CallFault.Unanswered) _refused.Enqueue(Attempt);
            else failed(response.Fault == CallFault.Unknown ? Unknown : response.Error ?? Report.Malformed);
        }
    }

    public void RetryRefused()
    {
        for (int count = _refused.Count; count > 0; count--) _refused.Dequeue()();
    }
}
