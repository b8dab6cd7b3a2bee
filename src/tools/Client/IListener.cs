using System;

namespace Hexad.Client;

/// <summary>A listening socket. Failures are the exceptions of a socket.</summary>
public interface IListener : IDisposable
{
    /// <summary>Waits for a connection, and returns it with the IP address of its peer. A TLS handshake does not delay this.</summary>
    (IByteTransport Transport, string Address) Accept();
}
