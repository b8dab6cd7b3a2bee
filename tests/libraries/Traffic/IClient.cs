using System;

namespace Hexad.Traffic;

/// <summary>A client as a state machine without I/O. Every call may change <see cref="WakeAtUs"/>.</summary>
public interface IClient
{
    /// <summary>When its owner has to call <see cref="Wake"/>.</summary>
    long WakeAtUs { get; }

    /// <summary>Sends the next requests, or gives up on the present ones. It does nothing before <see cref="WakeAtUs"/>.</summary>
    void Wake(long nowUs);

    /// <summary>Handles bytes from a server. <paramref name="mark"/> says in which state the server wrote them.</summary>
    void Received(string address, ReadOnlySpan<byte> bytes, long nowUs, object? mark = null);

    /// <summary>Handles the end of a connection. If it never <paramref name="wasOpen"/>, the server has got nothing.</summary>
    void Disconnected(string address, long nowUs, bool wasOpen);
}
