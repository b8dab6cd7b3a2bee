using System;

namespace Hexad.Serving;

/// <summary>Lets the elements that workers have taken arrive, before a planned change takes their connections away.</summary>
public interface IPlannedStops
{
    /// <summary>Begins that for a hand-over of this primary, unless it has begun. Returns true when it is done or has timed out.</summary>
    bool TryPrepareHandOver();

    /// <summary>The same with a callback.</summary>
    void PrepareHandOver(Action done);

    /// <summary>The node will exit: ends the connections that lead through it to other nodes. Returns true when that is done.</summary>
    bool TryLeave();

    /// <summary>Whether a BLPOP or BRPOP has to block although there is an element.</summary>
    bool DefersPop(Session session);

    /// <summary>Whether the client of a session is connected through a node that is about to exit.</summary>
    bool IsLeaving(Session session);
}
