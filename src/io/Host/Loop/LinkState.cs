using System.Collections.Generic;

using Hexad.Host.Encryption;
using Hexad.Host.Threads;
using Hexad.Serving.Seam;

namespace Hexad.Host.Loop;

/// <summary>The state of a socket in the event loop: of a listener or of a connection.</summary>
internal sealed class LinkState
{
    /// <summary>The number of the socket in the socket layer; invalid if <see cref="Phase"/> is <see cref="LinkPhase.Dead"/>.</summary>
    internal int Socket { get; init; }

    /// <summary>The connection; null for a listener.</summary>
    internal Link? Link { get; init; }

    /// <summary>The listener; null for a connection.</summary>
    internal Listener? Listener { get; init; }

    /// <summary>
    /// The last <see cref="Links.Waits"/> when the socket was opened. Events of earlier waits are about a closed socket.
    /// </summary>
    internal long OpenedAtWait { get; init; }

    internal LinkPhase Phase { get; set; }

    /// <summary>The listener that has accepted the connection.</summary>
    internal LinkState? AcceptedBy { get; set; }

    /// <summary>The addresses to try if this one does not accept the connection.</summary>
    internal Sockets.SocketAddress[] Untried { get; init; } = [];

    /// <summary>The seconds of keepalive that have been set on a listener.</summary>
    internal int? OwnKeepAlive { get; set; }

    /// <summary>The seconds of keepalive that a connection has from its listener, or that the next ones of a listener will have.</summary>
    internal int? InheritedKeepAlive { get; set; }

    /// <summary>Whether input is read; see <see cref="IHost.SetReading"/>.</summary>
    internal bool Reading { get; set; } = true;

    /// <summary>Whether bytes wait that had been read when the node stopped reading.</summary>
    internal bool HasHeldBytes => Link!.HeldInput is { IsEmpty: false };

    /// <summary>Whether the end of the input has been read. The node gets it behind the held bytes, whenever it reads again.</summary>
    internal bool HasFoundEnd { get; set; }

    /// <summary>Whether the next input for the node is in the socket.</summary>
    internal bool ReadsSocket => Reading && !HasFoundEnd && !HasHeldBytes;

    /// <summary>What has broken the connection, which sends nothing more; see <see cref="LinkEndings.Break"/>.</summary>
    internal LinkFault? Fault { get; set; }

    /// <summary>Whether the loop waits until the socket is writable, because its buffer was full.</summary>
    internal bool AwaitsRoom { get; set; }

    /// <summary>Whether output will be sent at the end of the iteration.</summary>
    internal bool IsFlushQueued { get; set; }

    /// <summary>The encryption; null without TLS, before the first bytes of a client, and while an I/O thread has it.</summary>
    internal TlsLink? Tls { get; set; }

    /// <summary>The place in the list of accepted connections whose TLS handshake has not ended.</summary>
    internal LinkedListNode<LinkState>? Handshake { get; set; }

    /// <summary>Of a listener: the number of its connections in that list.</summary>
    internal int HandshakeCount { get; set; }

    /// <summary>Whether its TLS handshake has begun, and this side has sent nothing yet.</summary>
    internal bool OwesHello => Tls is { Encrypted.Written: 0 };

    /// <summary>Whether its client has sent plain text in place of a handshake, and has got an error. Its input is discarded.</summary>
    internal bool IsRefused { get; set; }

    /// <summary>Whether output is waiting to be sent.</summary>
    internal bool HasOutput => !Link!.Output.IsEmpty || Tls is { Encrypted.IsEmpty: false };

    /// <summary>Whether output is waiting to be sent, or this node or another one works on a request.</summary>
    internal bool ExpectsOutput => HasOutput || Link!.PassesEndTo is not null || Link.Owner is { IsAnswering: true };

    /// <summary>Whether the peer has ended its input, or is gone. The connection is closed when the replies have been sent.</summary>
    internal bool HasInputEnded { get => Link is { HasInputEnded: true }; set => Link!.HasInputEnded = value; }

    /// <summary>Whether the peer is to get the end of the stream after the present output, while its own bytes are still read.</summary>
    internal bool EndsOutput { get; set; }

    /// <summary>Whether that has been done. The end of the input then looks like a failure to epoll.</summary>
    internal bool HasOutputEnded { get; set; }

    /// <summary>Whether the node has closed it, and only the peer's end is awaited.</summary>
    internal bool IsLingering => Phase == LinkPhase.Ending && HasOutputEnded;

    /// <summary>Whether the node has closed it, so that nothing about it is reported any more.</summary>
    internal bool Forgotten { get; set; }

    /// <summary>The deadline for opening the connection, or for sending its last output; in monotonic milliseconds.</summary>
    internal long DeadlineMs { get; set; }

    /// <summary>How much of the output has arrived; null until the node asks.</summary>
    internal OutputDelivery? Delivery { get; set; }

    /// <summary>The I/O thread that has the socket; null if the loop has it. The properties below are about that case.</summary>
    internal ThreadPort? Port { get; set; }

    /// <summary>What the thread has passed on to it in a relay; null for other connections.</summary>
    internal RelayedBytes? Relayed { get; set; }

    /// <summary>Whether the last order to the thread was to read.</summary>
    internal bool ThreadReads { get; set; }

    /// <summary>Whether something is to be done when lent output has been sent.</summary>
    internal bool AwaitsReceipt { get; set; }

    /// <summary>The number of orders up to the last one that has lent output.</summary>
    internal long LastLoan { get; set; }

    /// <summary>Whether the thread has been ordered to give the socket back.</summary>
    internal bool IsRecalled { get; set; }
}

/// <summary>The phases of a socket.</summary>
internal enum LinkPhase
{
    Listening,
    Connecting,

    /// <summary>The TLS handshake has not ended. The node does not know an accepted connection yet.</summary>
    Handshake,
    Open,

    /// <summary>Closed by the node; the last output is still being sent.</summary>
    Ending,
    Dead,
}

/// <summary>An input that the node gets in a later step.</summary>
internal readonly record struct Report(ReportKind Kind, LinkState? State, Listener? Listener, Link? Link, LinkFault Fault, string? Error);

/// <summary>The method of <see cref="INode"/> that gets a report.</summary>
internal enum ReportKind
{
    ListenerOpened,

    /// <summary>A shared listener closes, after the node has got the connections in its backlog.</summary>
    ListenerLeaves,
    LinkClosed,
    Drained,

    /// <summary>Bytes that were received while the node did not read, or the end behind them.</summary>
    Received,
}
