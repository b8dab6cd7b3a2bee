using Hexad.Commands;

namespace Hexad.Serving;

/// <summary>Remembers the elements that workers have taken from lists, to put them back after a failover.</summary>
public interface IRedelivery
{
    /// <summary>A client asks for an element: it has received the one before.</summary>
    void Asked(Session session);

    /// <summary>A client's call has taken an element, and written its reply.</summary>
    void Taken(Session session, in PoppedElement popped);

    /// <summary>Reads a REPLCONF of this node's primary. False if it is about something else.</summary>
    bool TryFollow(in CommandContext call);
}
