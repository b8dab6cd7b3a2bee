using System;
using System.Collections.Generic;

using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.Simulator.Virtual;

/// <summary>The connections of a <see cref="Process"/>: moves bytes between the links of its node and their sockets.</summary>
internal sealed class ProcessLinks(World world, Process process)
{
    private const int MaxSignBytes = 32;

    private readonly HashSet<Link> _links = [];
    private readonly List<Link> _order = [];
    private readonly HashSet<Link> _forgotten = [];
    private readonly List<LinkTag> _clients = [];
    private long _lastNumber;

    /// <inheritdoc cref="Process.Links"/>
    public IReadOnlyList<Link> All => _order;

    /// <summary>The node has closed a link, and gets no more input from it.</summary>
    public void Forget(Link link) => _forgotten.Add(link);

    public void EndBatch() => _forgotten.Clear();

    public void Clear()
    {
        _links.Clear();
        _order.Clear();
        _clients.Clear();
    }

    public void Writable(Socket socket)
    {
        if (socket.Tag is not LinkTag tag || !_links.Contains(tag.Link)) return;
        if (process.SlowWork.IsRunning) process.Flush(tag.Link);
        else Transmit(tag.Link, socket);
    }

    /// <inheritdoc cref="Link.SignOfLife"/>
    public void SendSignsOfLife()
    {
        foreach (Link link in _order)
        {
            if (link is not { SignOfLife: { } next, HostState: Socket { IsOpen: true, Tag: LinkTag { AwaitsRoom: false } } socket })
                continue;
            if (socket.Room >= MaxSignBytes) socket.Send(next());
        }
    }

    /// <summary>Marks new replies with the state in which the node wrote them. They may leave much later.</summary>
    public void NoteReplies()
    {
        object? mark = null;
        foreach (LinkTag tag in _clients)
        {
            if (tag.Link.Output.Written <= tag.MarkedTo) continue;
            tag.MarkedTo = tag.Link.Output.Written;
            tag.Marks.Enqueue((tag.MarkedTo, mark ??= process.Occupant.NewMark()));
        }
    }

    public void Accept(StepTime now, Socket socket, Listener listener)
    {
        var link = new Link(listener.Kind, process.Occupant.Segments)
        {
            Number = ++_lastNumber,
            Listener = listener,
            Local = socket.Local,
            Remote = socket.Remote,
            HostState = socket,
            Descriptor = 10 + (int)(_lastNumber % 1000),
            UsesTls = listener.UsesTls,
        };
        var tag = new LinkTag(link);
        socket.Tag = tag;
        if (socket.Peer!.Owner is not Process) _clients.Add(tag);
        Remember(link);
        process.Occupant.Node.LinkOpened(now, link);
        socket.KeepAliveSeconds = link.KeepAliveSeconds;
        socket.KeepAlive();
        if (socket.Incoming!.HasUnread || socket.IsAtEnd) ((IStation)process).Readable(socket);
        else if (!socket.IsOpen && Knows(link)) Closed(now, socket, LinkFault.Reset);
    }

    public void Opened(StepTime now, Socket socket)
    {
        Link link = ((LinkTag)socket.Tag!).Link;
        if (!Knows(link)) return;
        link.Local = socket.Local;
        link.IsInHandshake = false;
        process.Occupant.Node.LinkOpened(now, link);
        if (!link.Output.IsEmpty) process.Flush(link);
    }

    public void Read(StepTime now, Socket socket)
    {
        var tag = (LinkTag)socket.Tag!;
        tag.ReadQueued = false;
        if (!Knows(tag.Link) || !tag.Reading) return;
        if (socket.TryPeek(out ReadOnlySpan<byte> bytes, out _))
        {
            SeededRandom dice = world.ChanceOfProcesses;
            int size = bytes.Length;
            if (size > 1 && dice.Below(64) == 0)
            {
                size = 1 + dice.Below(size - 1);
                world.Counters.Count(Counter.FragmentedReads);
            }

            world.Trace.Add(bytes[..size]);
            if (IsBus(tag.Link))
                (tag.BusIn ??= new BusTap(world, process, tag.Link, outgoing: false, tag.BusOut)).Passing(socket, bytes[..size]);
            // A long script reads from the sockets again before this call returns.
            byte[] copy = world.Arrays.Rent(size);
            bytes[..size].CopyTo(copy);
            socket.Consume(size);
            process.Occupant.Receive(now, tag.Link, copy.AsSpan(0, size));
            world.Arrays.Return(copy);
            if (socket.Incoming!.HasUnread || socket.IsAtEnd) ((IStation)process).Readable(socket);
        }
        else if (socket.IsAtEnd)
        {
            Closed(now, socket, LinkFault.ClosedByPeer);
        }
    }

    public void Closed(StepTime now, Socket socket, LinkFault fault)
    {
        Link link = ((LinkTag)socket.Tag!).Link;
        bool knows = Knows(link);
        if (!Drop(link)) return;
        socket.Close();
        if (!knows || ((LinkTag)socket.Tag!).Closing) return;
        process.Occupant.Node.LinkClosed(now, link, fault);
    }

    public void Drained(StepTime now, Link link)
    {
        if (!Knows(link) || !link.WantsDrained || !link.Output.IsEmpty) return;
        link.WantsDrained = false;
        process.Occupant.Node.Drained(now, link);
    }

    public void Dial(Link link)
    {
        if (!_links.Contains(link)) return;
        TlsRequest? tls = !link.UsesTls ? null : new TlsRequest(
            process.Tls ?? new TlsIdentity(null, []), TlsHandshake.HostTimeoutMs, link.ChecksHostName ? link.Remote.Address : null);
        var socket = new Socket(world, process) { KeepAliveSeconds = link.KeepAliveSeconds, Tls = tls };
        socket.Tag = new LinkTag(link);
        link.HostState = socket;
        socket.Dial(link.Remote, link.ConnectTimeoutMs);
    }

    public void Flush(Link link)
    {
        if (link.HostState is not Socket { Tag: LinkTag tag } socket) return;
        tag.FlushQueued = false;
        if (_links.Contains(link)) Transmit(link, socket);
    }

    public void Close(Link link, CloseMode mode)
    {
        if (!_links.Contains(link)) return;
        if (link.HostState is not Socket socket)
        {
            Drop(link);
            return;
        }

        if (mode == CloseMode.AfterFlush && socket.IsOpen && !link.Output.IsEmpty)
        {
            var tag = (LinkTag)socket.Tag!;
            tag.Closing = true;
            tag.Reading = false;
            Transmit(link, socket);
            return;
        }

        Finish(link, socket);
    }

    public void SetReading(Link link, bool reading)
    {
        if (link.HostState is not Socket { Tag: LinkTag tag } socket || !_links.Contains(link)) return;
        tag.Reading = reading;
        if (reading && socket.Incoming is { } incoming && (incoming.HasUnread || incoming.IsAtEnd)) ((IStation)process).Readable(socket);
    }

    public void Remember(Link link)
    {
        if (_links.Add(link)) _order.Add(link);
    }

    private void Transmit(Link link, Socket socket)
    {
        if (!socket.IsOpen) return;
        var tag = (LinkTag)socket.Tag!;
        while (link.Output.Sendable > 0)
        {
            ReadOnlySpan<byte> part = link.Output.FirstPart;
            int size = Math.Min(part.Length, socket.Room);
            tag.AwaitsRoom = size == 0;
            if (tag.AwaitsRoom)
            {
                socket.Outgoing!.WaitForRoom();
                return;
            }

            while (tag.Marks.TryPeek(out (long End, object? Mark) next) && next.End <= link.Output.Sent) tag.Marks.Dequeue();
            if (tag.Marks.TryPeek(out (long End, object? Mark) first)) size = (int)Math.Min(size, first.End - link.Output.Sent);
            socket.Mark = first.Mark;
            if (tag.BusOut is null && link.Kind == LinkKind.BusOutbound && !BusTap.IsGreeting(part)) process.OldMessages.Repeat(socket);
            if (IsBus(link)) (tag.BusOut ??= new BusTap(world, process, link, outgoing: true, tag.BusIn)).Passing(socket, part[..size]);
            else if (socket.Peer?.Owner is Process) world.Network.CountData(size);
            socket.Send(part[..size]);
            link.Output.Consume(size);
        }

        if (!link.Output.IsEmpty) return;
        if (tag.Closing) Finish(link, socket);
        else if (link.WantsDrained) process.Drained(link);
    }

    private static bool IsBus(Link link) => link.Kind is LinkKind.BusInbound or LinkKind.BusOutbound;

    private void Finish(Link link, Socket socket)
    {
        socket.Close();
        Drop(link);
        link.Output.Close();
    }

    /// <summary>Whether the node may still hear of a link: it exists, and the node has not closed it in this very batch.</summary>
    private bool Knows(Link link) => _links.Contains(link) && !_forgotten.Contains(link);

    private bool Drop(Link link)
    {
        if (!_links.Remove(link)) return false;
        _order.Remove(link);
        if (link.HostState is Socket { Tag: LinkTag tag }) _clients.Remove(tag);
        return true;
    }
}

/// <summary>What a process keeps about a link, at its socket.</summary>
internal sealed class LinkTag(Link link)
{
    public readonly Link Link = link;
    public readonly Queue<(long End, object? Mark)> Marks = new();
    public long MarkedTo;
    public bool ReadQueued;
    public bool FlushQueued;
    public bool AwaitsRoom;
    public bool Closing;
    public bool Reading = true;
    public BusTap? BusOut;
    public BusTap? BusIn;
}
