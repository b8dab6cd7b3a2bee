using System;
using Hexad.Commands;
using Hexad.Keyspace;

namespace Hexad.Serving;

/// <summary>Remembers the elements that workers have taken from lists, to put them back after a failover.</summary>
public interface IRedelivery
{
    /// <summary>A client asks for an element: it has received the one before. Returns whether this one is to be reported.</summary>
    bool Asked(Session session, bool mayBlock);

    /// <summary>That call names a list.</summary>
    void AskedFor(int database, ReadOnlySpan<byte> key);

    /// <summary>Its lines of INFO.</summary>
    void AddInfo(InfoText text);

    /// <summary>A client's call has taken an element, and written its reply.</summary>
    void Taken(Session session, in PoppedElement popped);

    /// <summary>Reads a REPLCONF TAKEN or SETTLED of this node's primary.</summary>
    void Follow(in CommandContext call);

    /// <summary>Puts back all elements, as the last writes before a standby takes over. False if that has to wait.</summary>
    bool TryPutBackAll();

    /// <summary>The keys of a database, or of all if it is null, have been removed or replaced.</summary>
    void DatabaseChanged(Database? db);
}
