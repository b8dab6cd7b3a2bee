using System;
using System.Net;

namespace Hexad.Client;

/// <summary>The bytes of a <see cref="Connection"/>. Failures are the exceptions of a socket.</summary>
public interface IByteTransport : IDisposable
{
    /// <summary>The timeout for sending and receiving, in milliseconds. 0 means none.</summary>
    int TimeoutMs { get; set; }

    /// <summary>The local address of a TCP connection; else null.</summary>
    IPEndPoint? Local { get; }

    /// <summary>Sends all bytes.</summary>
    void Send(ReadOnlySpan<byte> bytes);

    /// <summary>Sends as much as possible without blocking; returns the number of bytes.</summary>
    int SendSome(ReadOnlySpan<byte> bytes);

    /// <summary>Waits for data and copies it; returns 0 at the end.</summary>
    int Receive(Span<byte> target);

    /// <summary>Waits for data or the end; false after the timeout.</summary>
    bool WaitReadable(int timeoutMs);

    /// <summary>Ends both directions, and so a wait of another thread.</summary>
    void Shutdown();
}
