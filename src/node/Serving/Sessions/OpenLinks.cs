using System.Collections.Generic;
using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.Serving;

/// <summary>The open connections of a node, of every kind and in both directions, the oldest first.</summary>
public sealed class OpenLinks(NodeState node, SessionTable sessions)
{
    private readonly LinkedList<Link> _links = new();

    /// <summary>The host has reported the link as open. It is listed until either side closes it.</summary>
    public void Add(Link link)
    {
        Invariant.That(link.OpenEntry is null);
        if (!link.IsClosed) link.OpenEntry = _links.AddLast(link);
    }

    /// <summary>The link is closed, or could not be opened.</summary>
    public static void Remove(Link link)
    {
        link.OpenEntry?.List!.Remove(link.OpenEntry);
        link.OpenEntry = null;
    }

    /// <summary>A copy, which stays as it is while links close.</summary>
    public Link[] ToArray() => [.. _links];

    /// <summary>
    /// Closes a link at once, unless it has ended with another. A session ends as with CLIENT KILL, and any other owner sees a reset.
    /// Owners expect that only between commands.
    /// </summary>
    public void Reset(Link link)
    {
        if (link.OpenEntry is null) return;
        if (SessionTable.Of(link) is { IsClosing: false } session)
        {
            sessions.Close(session, CloseMode.Now);
            return;
        }

        link.Close(node.Host, CloseMode.Now);
        link.Owner!.Closed(link, LinkFault.Reset);
    }
}
