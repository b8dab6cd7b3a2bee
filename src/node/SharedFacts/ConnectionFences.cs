using System.Collections.Generic;
using System.Linq;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.SharedFacts;

/// <summary>
/// Connections that stay open only while an entry of the document has a certain line, such as the attempt of an operation. A tool that
/// has lost its claim then cannot write, even if it was paused between its last check and its next command.
/// </summary>
internal sealed class ConnectionFences
{
    private readonly List<ConnectionFence> _fences = [];
    private readonly ServingModule _serving;
    private readonly NodeCopy _copy;

    public ConnectionFences(ServingModule serving, NodeCopy copy)
    {
        (_serving, _copy) = (serving, copy);
        serving.Sessions.Ended += Remove;
        copy.Changed += CloseOutdated;
    }

    /// <summary>Replaces the session's fence. Returns false, and changes nothing, if the entry lacks the line.</summary>
    public bool TrySet(Session session, string entry, string line)
    {
        var fence = new ConnectionFence(session, entry, line);
        if (session.IsClosing || !Holds(fence)) return false;
        Remove(session);
        _fences.Add(fence);
        return true;
    }

    private bool Holds(ConnectionFence fence) => _copy.Document[fence.Entry]?.Split('\n').Contains(fence.Line) == true;

    private void Remove(Session session)
    {
        for (int i = _fences.Count - 1; i >= 0; i--)
            if (_fences[i].Session == session) _fences.RemoveAt(i);
    }

    private void CloseOutdated(SharedDocument former)
    {
        foreach (ConnectionFence fence in _fences.FindAll(fence => !Holds(fence)))
        {
            Remove(fence.Session);
            _serving.Sessions.Close(fence.Session, CloseMode.Now);
        }
    }

    private sealed record ConnectionFence(Session Session, string Entry, string Line);
}
