// Clients that leave before they have their replies. One server runs what it has read at once, so a client may send a pipeline and close.
// Here that takes round trips, and the session goes on without its connection until its requests have run, or one of them blocks.
//
// A client that waits for a key has given up when it leaves, and must not take an element later. A command that may block counts as
// waiting when its owner says so, or when it has had no reply for a short time: its shard may be failing over.
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>Ends the sessions of clients that have left.</summary>
internal sealed class DrainingSessions(NodeState node, ServingModule serving)
{
    private const int BlocksAfterMs = 250;

    private readonly List<(Session Session, MonotonicMs Until)> _gone = [];
    private readonly Queue<(Pipeline Pipeline, long Request, MonotonicMs At)> _mayBlock = new();

    public void GoOnWithoutLink(Session session) => _gone.Add((session, node.Now.Monotonic + node.Options.ClusterCallTimeoutMs));

    public void MayBlock(Pipeline pipeline, long request) => _mayBlock.Enqueue((pipeline, request, node.Now.Monotonic + BlocksAfterMs));

    public void Poll()
    {
        while (_mayBlock.TryPeek(out (Pipeline Pipeline, long Request, MonotonicMs At) first) && first.At <= node.Now.Monotonic)
            _mayBlock.Dequeue().Pipeline.NoteBlocked(first.Request);
        for (int i = _gone.Count - 1; i >= 0; i--)
        {
            (Session session, MonotonicMs until) = _gone[i];
            if (session.IsAnswering && node.Now.Monotonic < until) continue;
            _gone[i] = _gone[^1];
            _gone.RemoveAt(_gone.Count - 1);
            serving.Sessions.Remove(session);
        }
    }
}
