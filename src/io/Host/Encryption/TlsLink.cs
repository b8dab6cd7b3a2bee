using System.Threading;
using Hexad.Tls;
using Hexad.Wire;

namespace Hexad.Host.Encryption;

/// <summary>The encryption of a connection. Belongs to the thread of the loop, except while a handshake runs on a worker.</summary>
internal sealed class TlsLink(TlsConnection connection, SegmentPool pool)
{
    /// <summary>OpenSSL's side of it. Only the worker may use it while <see cref="IsWithWorker"/> is set.</summary>
    internal TlsConnection Connection { get; } = connection;

    /// <summary>Encrypted bytes that have not been sent yet.</summary>
    internal OutputQueue Encrypted { get; } = new(pool);

    /// <summary>Whether a worker continues the handshake.</summary>
    internal bool IsWithWorker { get; set; }

    /// <summary>What the worker has found out.</summary>
    internal HandshakeState State { get; set; }

    /// <summary>When the worker got the handshake.</summary>
    internal long GivenToWorkerMs { get; set; }

    /// <summary>Since when the peer has been waited for. The time that the worker took has been added: it is not the peer's.</summary>
    internal long WaitsSinceMs { get; set; }

    /// <summary>The socket is closed. If a worker has the connection, it is freed when the worker returns it.</summary>
    internal void Release()
    {
        IsReleased = true;
        Encrypted.Close();
        if (!IsWithWorker) Connection.Dispose();
    }

    /// <summary>Whether the socket has been closed. The worker reads it, to skip a handshake that nobody waits for.</summary>
    internal bool IsReleased { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }
}
