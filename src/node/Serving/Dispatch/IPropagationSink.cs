using System;
using Hexad.Commands;

namespace Hexad.Serving;

/// <summary>Receives propagated commands: the replication backlog, the append-only file.</summary>
public interface IPropagationSink
{
    /// <summary>Whether commands of a session are wanted now; if nobody wants them, none is encoded.</summary>
    bool Wants(Session session);

    /// <summary>Whether commands are wanted that the node itself causes, such as removals of expired keys. If not, none are.</summary>
    bool WantsOwn { get; }

    /// <summary>The following commands, up to <see cref="EndTransaction"/>, are one transaction.</summary>
    void BeginTransaction();

    /// <summary>Ends a transaction.</summary>
    void EndTransaction();

    /// <summary>Appends a command.</summary>
    void Append(int database, ReadOnlySpan<byte> encoded, PropagationTarget target);

    /// <summary>A session has written: notes in it how far this sink has come, for WAIT and WAITAOF.</summary>
    void NotePosition(Session session) { }
}
