// What travels on a connection for calls. Numbers are little-endian.
//
//   0 length of the payload   4 id of a channel or an RPC   8 kind   9 flags   10 slot, or -1   12 payload
//
// A request, a reply or an RPC message that is longer than a frame continues in the next one with its id. Frames with an id that is
// not open are ignored: they have crossed its end.
using System;
using System.Buffers.Binary;

namespace Hexad.Calls;

internal enum FrameKind : byte
{
    /// <summary>Both ways: the node that is called returns it.</summary>
    Ping = 1,

    /// <summary>Both ways: a window of a channel has room for this many more bytes.</summary>
    Credit,

    /// <summary>Both ways: the channel ends. Calls that have no outcome by then have not run.</summary>
    Close,

    /// <summary>Begins a channel for the client that it names.</summary>
    Open,

    /// <summary>The user, database and protocol of the requests that follow.</summary>
    Settings,
    Request,

    /// <summary>CLIENT UNBLOCK for the request with this number.</summary>
    Unblock,
    RpcRequest,
    Cancel,

    Reply,
    RpcResponse,

    /// <summary>Bytes of a <see cref="ResponseStream"/>.</summary>
    Push,

    /// <summary>The response will not cover these slots of the RPC.</summary>
    SlotsLeft,

    /// <summary>Nothing has run. The payload is the error, or with <see cref="FrameFlags.Asking"/> the id of the node to ask.</summary>
    Refused,

    /// <summary>The request has not run, because an earlier one was refused.</summary>
    Skipped,

    /// <summary>It may have run, and its result is not committed.</summary>
    Lost,

    /// <summary>It may have run, and the session was closed: by an operator, or for a limit.</summary>
    Killed,

    /// <summary>An error that another attempt would get too.</summary>
    Error,

    /// <summary>
    /// What the caller has shown is no longer enough; it returns the last arguments that CLUSTER CALLS would have now. When its
    /// cluster-bus-secret changes, it sends the first of them unasked.
    /// </summary>
    Login,

    /// <summary>A request has no outcome yet, because it waits for a key or for replicas.</summary>
    Blocked,

    /// <summary>Both ways, and only while the log of changes is on: the sender's stamp, for all frames that follow.</summary>
    Stamp,

    /// <summary>The node that is called exits. No call without an outcome has run, or will. Its id is 0.</summary>
    GoAway,
}

[Flags]
internal enum FrameFlags : byte
{
    None = 0,

    /// <summary>Another frame continues this one.</summary>
    More = 1,

    /// <summary>A request: the caller knows the outcomes of all earlier ones.</summary>
    Resumes = 2,
    Asking = 4,

    /// <summary>A refusal: the call was accepted at first, and has waited for a key.</summary>
    HasBlocked = 8,

    /// <summary>A wait has to end with an error; or the client of a channel that ends may have missed replies.</summary>
    WithError = 16,

    /// <summary>An RPC request: see <see cref="RpcRequest.AllowsMoving"/>.</summary>
    AllowsMoving = 32,

    /// <summary>An RPC request: the node may answer for those of the slots that it serves.</summary>
    AllowsPart = 64,

    /// <summary>A refusal: see <see cref="CallFault.LockTimeout"/>.</summary>
    LockTimeout = 128,

    /// <summary>A request, which has no other use for this bit: the caller sends its script if it is refused with NOSCRIPT.</summary>
    OffersScript = LockTimeout,

    /// <summary>A request: see <see cref="CallTraits.FollowsRedirect"/>. A refusal: its payload is the redirect.</summary>
    Redirect = AllowsMoving,

    /// <summary>A request: see <see cref="CallTraits.AvoidsLocks"/>.</summary>
    AvoidsLocks = WithError,

    /// <summary>A request: see <see cref="CallTraits.IgnoresDeclaredKeys"/>.</summary>
    IgnoresDeclaredKeys = AllowsPart,

    /// <summary>A request: see <see cref="CallTraits.IsPredicted"/>.</summary>
    IsPredicted = HasBlocked,
}

/// <summary>The header of a frame.</summary>
internal readonly record struct Frame(FrameKind Kind, int Id, FrameFlags Flags = FrameFlags.None, short Slot = -1)
{
    public const int HeaderBytes = 12, MaxPayloadBytes = 32 * 1024;

    /// <summary>The bytes of requests, and those of replies, that a channel may have on their way.</summary>
    public const int WindowBytes = 256 * 1024;

    /// <summary>The longest RPC request or response.</summary>
    public const int MaxMessageBytes = 1024 * 1024 * 1024;

    public bool IsLast => !Has(FrameFlags.More);

    public bool Has(FrameFlags flag) => (Flags & flag) != 0;

    /// <summary>The same frame, if another one continues it.</summary>
    public Frame Continued() => this with { Flags = Flags | FrameFlags.More };

    public static Frame Read(ReadOnlySpan<byte> bytes, out int payloadBytes)
    {
        payloadBytes = BinaryPrimitives.ReadInt32LittleEndian(bytes);
        return new Frame((FrameKind)bytes[8], BinaryPrimitives.ReadInt32LittleEndian(bytes[4..]), (FrameFlags)bytes[9],
            BinaryPrimitives.ReadInt16LittleEndian(bytes[10..]));
    }

    public void Write(Span<byte> bytes, int payloadBytes)
    {
        BinaryPrimitives.WriteInt16LittleEndian(bytes[10..], Slot);
        BinaryPrimitives.WriteInt32LittleEndian(bytes, payloadBytes);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[4..], Id);
        (bytes[8], bytes[9]) = ((byte)Kind, (byte)Flags);
    }
}
