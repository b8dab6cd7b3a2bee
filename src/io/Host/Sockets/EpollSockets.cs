using System;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Threading;

using Hexad.Core;
using Hexad.Host.Native;
using Hexad.Wire;

namespace Hexad.Host.Sockets;

/// <summary>
/// Sockets on raw epoll. A socket's number is its file descriptor. Input is edge-triggered (docs/design/host.md): a connection
/// is reported when bytes come, and the next wait does not ask it again. A short read proves it empty, so a wake of n
/// ready clients costs one epoll_wait, n recv and n send. Listeners, connects, and connections that wait for
/// room are level-triggered.
/// <para>Unsafe contract: the event buffer lives as long as the object; the parts of an output queue are
/// native memory that the queue keeps until it is consumed; every other pointer is pinned for its call.</para>
/// </summary>
public sealed unsafe class EpollSockets : ThreadableSockets
{
    private const int MaxEvents = 1024;
    private const int MaxParts = 64;
    private const int AddressBytes = 128;
    private const uint InputAlone = LibC.EpollIn | LibC.EpollUrgent | LibC.EpollPeerEnded | LibC.EpollEdge;

    // Reported once: a connection that has ended in both directions can have bytes left that the node does not want yet.
    private const uint FailureAlone = LibC.EpollEdge;

    // Of the descriptors that the process may have, the last ones are kept free for files: whoever connects must not keep the
    // node from saving or logging. The system gives out the lowest free number, so a high one says that nearly all are taken.
    private const ulong KeptForFiles = 16;
    private const ulong KeptForOwnLinks = 16;

    // An event is some words: what has happened in the first, the socket in another.
    private const int MaxEventWords = 4;
    private readonly int _eventWords = LinuxAbi.Current.EpollEventBytes / sizeof(uint);
    private readonly int _socketWord = LinuxAbi.Current.EpollDataOffset / sizeof(uint);
    private readonly uint[] _events = GC.AllocateArray<uint>(MaxEvents * MaxEventWords, pinned: true);
    private readonly int _epoll;
    private readonly int _wake;
    private readonly Lock _wakeLock = new();
    private int _bell = -1;
    private bool _isDisposed;

    /// <summary>Opens the epoll instance and the event counter that <see cref="Wake"/> writes to.</summary>
    public EpollSockets()
    {
        _epoll = LibC.EpollCreate(LibC.EpollCloseOnExec);
        if (_epoll < 0) throw new InvalidOperationException("epoll_create1: " + LibC.Error.Text());
        _wake = LibC.EventFd(0, LibC.EventNonBlocking | LibC.EventCloseOnExec);
        if (_wake < 0) throw new InvalidOperationException("eventfd: " + LibC.Error.Text());
        // Each write is an edge, so the counter is never read.
        Control(LibC.EpollAdd, _wake, LibC.EpollIn | LibC.EpollEdge);
    }

    /// <inheritdoc/>
    internal override ThreadableSockets CreateSibling() => new EpollSockets();

    /// <inheritdoc/>
    public override int Listen(in SocketAddress address, int backlog, Action prepare)
    {
        int fd = Open(address);
        if (fd < 0) return fd;
        int yes = 1;
        if (address.Ip is not null) LibC.SetOption(fd, LibC.LevelSocket, LibC.OptionReuseAddress, &yes, sizeof(int));
        if (address.IsShared) LibC.SetOption(fd, LibC.LevelSocket, LibC.OptionReusePort, &yes, sizeof(int));
        if (address.Ip?.AddressFamily == AddressFamily.InterNetworkV6) LibC.SetOption(fd, LibC.LevelIPv6, LibC.IPv6Only, &yes, sizeof(int));
        int failure = BindTo(fd, address);
        if (failure == 0) prepare();
        if (failure == 0 && LibC.Listen(fd, backlog) < 0) failure = -(int)LibC.Error;
        if (failure == 0) failure = Control(LibC.EpollAdd, fd, LibC.EpollIn);
        return failure == 0 ? fd : Abandon(fd, failure);
    }

    /// <inheritdoc/>
    public override int Accept(int listener, out SocketAddress peer)
    {
        byte* native = stackalloc byte[AddressBytes];
        uint length = AddressBytes;
        int fd = LibC.Accept(listener, native, &length, LibC.SocketNonBlocking | LibC.SocketCloseOnExec);
        if (fd < 0)
        {
            peer = default;
            SystemError error = LibC.Error;
            return error is SystemError.ConnectionAborted or SystemError.Interrupted ? WouldBlock : -(int)error;
        }

        peer = SocketAddress.Read(new ReadOnlySpan<byte>(native, (int)Math.Min(length, AddressBytes)));
        if (!Leaves(KeptForFiles + KeptForOwnLinks, fd)) return Abandon(fd, -(int)SystemError.ProcessFileLimit);
        int failure = Control(LibC.EpollAdd, fd, InputAlone);
        return failure == 0 ? fd : Abandon(fd, failure);
    }

    /// <inheritdoc/>
    public override int Connect(in SocketAddress target, in SocketAddress source)
    {
        int fd = Open(target);
        if (fd < 0) return fd;
        if (!Leaves(KeptForFiles, fd)) return Abandon(fd, -(int)SystemError.ProcessFileLimit);
        if (!source.IsNone)
        {
            int yes = 1;
            LibC.SetOption(fd, LibC.LevelSocket, LibC.OptionReuseAddress, &yes, sizeof(int));
            // connect chooses the port, and can use one for many targets. bind would take a port for each connection of the machine.
            LibC.SetOption(fd, LibC.LevelIP, LibC.IPBindAddressNoPort, &yes, sizeof(int));
            int unbound = BindTo(fd, source);
            if (unbound < 0) return Abandon(fd, unbound);
        }

        byte* native = stackalloc byte[AddressBytes];
        int length = target.Write(new Span<byte>(native, AddressBytes));
        if (LibC.Connect(fd, native, (uint)length) < 0 && LibC.Error is not (SystemError.InProgress or SystemError.Interrupted))
            return Abandon(fd, -(int)LibC.Error);
        int failure = Control(LibC.EpollAdd, fd, LibC.EpollOut);
        return failure == 0 ? fd : Abandon(fd, failure);
    }

    /// <inheritdoc/>
    public override int Finish(int socket)
    {
        int error = 0;
        uint length = sizeof(int);
        if (LibC.GetOption(socket, LibC.LevelSocket, LibC.OptionError, &error, &length) < 0) return -(int)LibC.Error;
        if (error != 0) return -error;
        byte* native = stackalloc byte[AddressBytes];
        uint peer = AddressBytes;
        if (LibC.PeerName(socket, native, &peer) == 0) return 0;
        return LibC.Error == SystemError.NotConnected ? InProgress : -(int)LibC.Error;
    }

    /// <inheritdoc/>
    public override int Receive(int socket, Span<byte> buffer)
    {
        fixed (byte* start = buffer)
        {
            nint got = LibC.Receive(socket, start, (nuint)buffer.Length, 0);
            return got >= 0 ? (int)got : Failure();
        }
    }

    /// <inheritdoc/>
    public override int Peek(int socket, Span<byte> buffer)
    {
        fixed (byte* start = buffer)
        {
            nint got = LibC.Receive(socket, start, (nuint)buffer.Length, LibC.MessagePeek);
            return got >= 0 ? (int)got : Failure();
        }
    }

    /// <inheritdoc/>
    public override bool HasPeerEnded(ReadySocket ready) => (ready.What & Readiness.More) != 0;

    /// <inheritdoc/>
    public override int Send(int socket, ReadOnlySpan<byte> bytes)
    {
        fixed (byte* start = bytes)
        {
            nint sent = LibC.Send(socket, start, (nuint)bytes.Length, LibC.MessageNoSignal);
            return sent >= 0 ? (int)sent : Failure();
        }
    }

    /// <inheritdoc/>
    public override int Send(int socket, ReadOnlySpan<OutputPart> parts)
    {
        int count = Math.Min(parts.Length, MaxParts);
        LibC.Segment* segments = stackalloc LibC.Segment[MaxParts];
        for (int i = 0; i < count; i++)
        {
            ReadOnlySpan<byte> bytes = parts[i].Bytes;
            segments[i].Start = (byte*)Unsafe.AsPointer(ref MemoryMarshal.GetReference(bytes));
            segments[i].Length = (nuint)bytes.Length;
        }

        return Send(socket, segments, count);
    }

    /// <inheritdoc/>
    public override int Send(int socket, ReadOnlySpan<byte> head, ReadOnlySpan<byte> body, ReadOnlySpan<byte> tail)
    {
        fixed (byte* first = head, second = body, third = tail)
        {
            LibC.Segment* segments = stackalloc LibC.Segment[3];
            segments[0] = new LibC.Segment { Start = first, Length = (nuint)head.Length };
            segments[1] = new LibC.Segment { Start = second, Length = (nuint)body.Length };
            segments[2] = new LibC.Segment { Start = third, Length = (nuint)tail.Length };
            return Send(socket, segments, 3);
        }
    }

    /// <inheritdoc/>
    internal override int Send(int socket, ReadOnlySpan<NativeBytes> parts)
    {
        LibC.Segment* segments = stackalloc LibC.Segment[parts.Length];
        for (int i = 0; i < parts.Length; i++)
            segments[i] = new LibC.Segment { Start = (byte*)parts[i].Address, Length = (nuint)parts[i].Length };
        return Send(socket, segments, parts.Length);
    }

    private static int Send(int socket, LibC.Segment* segments, int count)
    {
        var message = new LibC.MessageHeader { Segments = segments, SegmentCount = (nuint)count };
        nint sent = LibC.SendMessage(socket, &message, LibC.MessageNoSignal);
        return sent >= 0 ? (int)sent : Failure();
    }

    /// <inheritdoc/>
    public override void Watch(int socket, bool input, bool output) =>
        Control(LibC.EpollModify, socket, output ? (input ? LibC.EpollIn : 0) | LibC.EpollOut : input ? InputAlone : FailureAlone);

    /// <inheritdoc/>
    internal override bool TryAdopt(int socket) => Control(LibC.EpollAdd, socket, InputAlone) == 0;

    /// <inheritdoc/>
    internal override void Forget(int socket) => Control(LibC.EpollDelete, socket, 0);

    /// <inheritdoc/>
    internal override void WatchChanges(int socket, bool output) =>
        Control(LibC.EpollModify, socket, InputAlone | (output ? LibC.EpollOut : 0));

    /// <inheritdoc/>
    internal override void OpenBell()
    {
        _bell = LibC.EventFd(0, LibC.EventNonBlocking | LibC.EventCloseOnExec);
        if (_bell < 0 || Control(LibC.EpollAdd, _bell, LibC.EpollIn | LibC.EpollEdge) < 0)
            throw new InvalidOperationException("eventfd: " + LibC.Error.Text());
    }

    /// <summary>Each write is an edge, so the counter is never read, and 64 bits do not fill up.</summary>
    internal override void Ring()
    {
        ulong one = 1;
        LibC.Write(_bell, &one, sizeof(ulong));
    }

    /// <summary>The part of <see cref="Tune"/> that makes small replies leave at once.</summary>
    internal static void SetNoDelay(int socket) => SetOption(socket, LibC.LevelTcp, LibC.TcpNoDelay, 1);

    /// <inheritdoc/>
    public override void Tune(int socket, int keepAliveSeconds)
    {
        SetNoDelay(socket);
        SetOption(socket, LibC.LevelSocket, LibC.OptionKeepAlive, keepAliveSeconds > 0 ? 1 : 0);
        if (keepAliveSeconds <= 0) return;
        SetOption(socket, LibC.LevelTcp, LibC.TcpKeepIdle, keepAliveSeconds);
        SetOption(socket, LibC.LevelTcp, LibC.TcpKeepInterval, Math.Max(1, keepAliveSeconds / 3));
        SetOption(socket, LibC.LevelTcp, LibC.TcpKeepCount, 3);
    }

    /// <inheritdoc/>
    public override void SetAckTimeout(int socket, int timeoutMs) => SetOption(socket, LibC.LevelTcp, LibC.TcpUserTimeout, timeoutMs);

    /// <inheritdoc/>
    public override int ReadTcpInfo(int socket, Span<byte> info)
    {
        uint length = (uint)info.Length;
        fixed (byte* bytes = info)
        {
            return LibC.GetOption(socket, LibC.LevelTcp, TcpProgress.InfoOption, bytes, &length) < 0 ? 0 : (int)length;
        }
    }

    /// <inheritdoc/>
    public override SocketAddress Local(int socket)
    {
        byte* native = stackalloc byte[AddressBytes];
        uint length = AddressBytes;
        return LibC.LocalName(socket, native, &length) < 0
            ? default
            : SocketAddress.Read(new ReadOnlySpan<byte>(native, (int)Math.Min(length, AddressBytes)));
    }

    /// <inheritdoc/>
    public override void EndOutput(int socket) => _ = LibC.Shutdown(socket, LibC.ShutdownOutput);

    /// <inheritdoc/>
    public override void Close(int socket) => LibC.Close(socket);

    /// <inheritdoc/>
    public override int Wait(int timeoutMs, Span<ReadySocket> ready)
    {
        WasWoken = false;
        int room = Math.Min(MaxEvents, ready.Length);
        uint* next = (uint*)Unsafe.AsPointer(ref MemoryMarshal.GetArrayDataReference(_events));
        int count = LibC.EpollWait(_epoll, next, room, timeoutMs);
        if (count < 0)
        {
            Invariant.That(LibC.Error == SystemError.Interrupted);
            return 0;
        }

        int filled = 0;
        for (int i = 0; i < count; i++, next += _eventWords)
        {
            uint what = next[0];
            int socket = (int)next[_socketWord];
            if (socket == _wake)
            {
                WasWoken = true;
                continue;
            }

            if (socket != _bell) ready[filled++] = new ReadySocket(socket, ReadinessOf(what));
        }

        return filled;
    }

    /// <inheritdoc/>
    public override void Wake()
    {
        // Another thread may still ring when the loop has ended. Its descriptor may be a file of another node by then.
        lock (_wakeLock)
        {
            ulong one = 1;
            if (!_isDisposed) LibC.Write(_wake, &one, sizeof(ulong));
        }
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        lock (_wakeLock)
        {
            if (_isDisposed) return;
            _isDisposed = true;
            if (_bell >= 0) LibC.Close(_bell);
            LibC.Close(_wake);
            LibC.Close(_epoll);
        }
    }

    private static Readiness ReadinessOf(uint what)
    {
        if (what == LibC.EpollIn) return Readiness.Input;
        if ((what & (LibC.EpollError | LibC.EpollHangUp)) != 0)
            return Readiness.Input | Readiness.Output | Readiness.More | Readiness.Failed;
        Readiness all = (what & LibC.EpollOut) != 0 ? Readiness.Output : Readiness.None;
        if ((what & LibC.EpollIn) != 0) all |= Readiness.Input;
        if ((what & (LibC.EpollPeerEnded | LibC.EpollUrgent)) != 0) all |= Readiness.Input | Readiness.More;
        return all;
    }

    // The limit can be changed from outside at any time.
    private static bool Leaves(ulong free, int descriptor)
    {
        LibC.ResourceLimit limit;
        return LibC.GetLimit(LibC.ResourceOpenFiles, &limit) < 0 || (ulong)descriptor + free < limit.Soft;
    }

    private static int Failure()
    {
        SystemError error = LibC.ErrorAtOnce;
        return error == SystemError.Interrupted ? WouldBlock : -(int)error;
    }

    private static void SetOption(int socket, int level, int name, int value) =>
        LibC.SetOption(socket, level, name, &value, sizeof(int));

    private static int Open(in SocketAddress address)
    {
        int family = address.Ip is null ? LibC.FamilyUnix
            : address.Ip.AddressFamily == AddressFamily.InterNetworkV6 ? LibC.FamilyIPv6 : LibC.FamilyIPv4;
        int fd = LibC.Socket(family, LibC.SocketStream | LibC.SocketNonBlocking | LibC.SocketCloseOnExec, 0);
        return fd < 0 ? -(int)LibC.Error : fd;
    }

    private static int BindTo(int fd, in SocketAddress address)
    {
        byte* native = stackalloc byte[AddressBytes];
        int length = address.Write(new Span<byte>(native, AddressBytes));
        return LibC.Bind(fd, native, (uint)length) < 0 ? -(int)LibC.Error : 0;
    }

    private int Control(int operation, int fd, uint events)
    {
        uint* change = stackalloc uint[MaxEventWords] { events, 0, 0, 0 };
        change[_socketWord] = (uint)fd;
        return LibC.EpollControl(_epoll, operation, fd, change) < 0 ? -(int)LibC.Error : 0;
    }

    private static int Abandon(int fd, int failure)
    {
        LibC.Close(fd);
        return failure;
    }
}
