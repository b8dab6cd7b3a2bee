using System;
using Hexad.Commands;
using Hexad.Keyspace;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>Invalidates the keys that clients have cached.</summary>
public interface IKeyTracker
{
    /// <summary>Memory of the tracked keys.</summary>
    long MemoryBytes { get; }

    /// <summary>A client has read the keys of a call.</summary>
    void Read(Session session, CommandRow row, in Arguments call);

    /// <summary>A key was changed by a client, or by the node itself if <paramref name="by"/> is null.</summary>
    void KeyChanged(Database db, ReadOnlySpan<byte> key, Session? by);

    /// <summary>Any key may have changed.</summary>
    void DatabaseChanged();
}
