// What the node's thread and an I/O thread say to each other.
//
//   orders    Adopt ─▶ ( Send | WakeAtReceipt | StopReading | ResumeReading | EndOutput )* ─▶ Close | Recall
//   notices   ( Received | Sent | Failed )* ─▶ InputEnded? ─▶ Failed? ─▶ Returned?      each Send gets one Sent, also after Close
//
// Only the node's thread ends a connection. So a socket is open for as long as that thread knows it, and its number is not given out again
// before the I/O thread has seen the last order for it.
using Hexad.Host.Loop;
using Hexad.Tls;

namespace Hexad.Host.Threads;

/// <summary>The kinds of an <see cref="Order"/>.</summary>
internal enum OrderKind : byte
{
    /// <summary>The payload is a <see cref="Handover"/>.</summary>
    Adopt,

    /// <summary>Send the bytes at the address. The payload is their segment, which stays unchanged until the receipt.</summary>
    Send,

    /// <summary>The node's thread has something to do at the next receipt. Other receipts do not wake it.</summary>
    WakeAtReceipt,
    StopReading,
    ResumeReading,

    /// <summary>Send the end of the stream after what the partner has passed on, and read on.</summary>
    EndOutput,

    /// <summary>The same for a client, with the close_notify of TLS. Its unread input is discarded before the socket is closed.</summary>
    Linger,

    /// <summary>Send what the socket takes at once, and close it.</summary>
    Close,

    /// <summary>The same, but output is missing: a peer with TLS must not take the end for a regular one.</summary>
    CutOff,

    /// <summary>Give the connection back.</summary>
    Recall,
}

/// <summary>The kinds of a <see cref="Notice"/>.</summary>
internal enum NoticeKind : byte
{
    /// <summary>The payload is the block that has the bytes.</summary>
    Received,

    /// <summary>The receipt for a Send, with its length and payload. The number is how much of it the kernel has taken.</summary>
    Sent,

    /// <summary>The number is a <see cref="Serving.Seam.LinkFault"/>. The payload is the text of a TLS error, or null.</summary>
    InputEnded,

    /// <summary>Nothing more can be sent. Number and payload are the same. Input that has arrived can still follow.</summary>
    Failed,

    /// <summary>The reply to Recall. The payload is a <see cref="Handover"/>.</summary>
    Returned,
}

/// <summary>From the node's thread to an I/O thread.</summary>
internal readonly record struct Order(OrderKind Kind, int Socket, object? Payload = null, nint Address = 0, int Length = 0);

/// <summary>From an I/O thread to the node's thread. For received bytes, the number is where they start.</summary>
internal readonly record struct Notice(NoticeKind Kind, LinkState State, object? Payload = null, int Number = 0, int Length = 0);

/// <summary>A connection on its way to another thread.</summary>
/// <param name="Socket">Its socket, which no epoll watches.</param>
/// <param name="State">Names it in notices. An I/O thread never looks into it.</param>
/// <param name="Tls">Its encryption, which has no received record left.</param>
internal sealed record Handover(int Socket, LinkState State, TlsConnection? Tls)
{
    /// <summary>The other connection of a relay, which comes along.</summary>
    internal Handover? Partner { get; init; }

    /// <summary>In a relay: where the thread counts what it passes on to this connection.</summary>
    internal RelayedBytes? Relayed { get; init; }

    /// <summary>Encrypted bytes that the socket has not taken.</summary>
    internal byte[] Unsent { get; init; } = [];
}
