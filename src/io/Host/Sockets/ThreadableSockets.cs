using System;

namespace Hexad.Host.Sockets;

/// <summary>A socket layer whose sockets can move to another of its kind, as I/O threads need.</summary>
public abstract class ThreadableSockets : SocketLayer
{
    /// <inheritdoc/>
    public override bool ReportsInputOnce => true;

    /// <summary>Opens an empty layer for another thread.</summary>
    /// <exception cref="InvalidOperationException">The system refuses that.</exception>
    internal abstract ThreadableSockets CreateSibling();

    /// <summary>Watches a socket of another layer for input, from now on. What it has already is reported.</summary>
    internal abstract bool TryAdopt(int socket);

    /// <summary>Stops watching a socket, which stays open.</summary>
    internal abstract void Forget(int socket);

    /// <summary>Has input, and room if that is wanted, reported now if there is any, and then only when it comes.</summary>
    internal abstract void WatchChanges(int socket, bool output);

    /// <summary>Sends parts that another thread has lent. Returns the number of bytes taken, or a negative error.</summary>
    internal abstract int Send(int socket, ReadOnlySpan<NativeBytes> parts);

    /// <summary>Prepares for <see cref="Ring"/>.</summary>
    /// <exception cref="InvalidOperationException">The system refuses that.</exception>
    internal abstract void OpenBell();

    /// <summary>
    /// Ends the current or the next <see cref="SocketLayer.Wait"/>, from a thread that ends before this is disposed of. It is cheaper than
    /// <see cref="SocketLayer.Wake"/>, and does not set <see cref="SocketLayer.WasWoken"/>.
    /// </summary>
    internal abstract void Ring();
}
