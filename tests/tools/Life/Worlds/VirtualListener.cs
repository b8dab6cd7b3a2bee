using System;
using System.Collections.Generic;
using System.Net.Sockets;
using System.Threading;
using Hexad.Client;
using Hexad.Simulator.Virtual;
using Hexad.Tls;
using LinkFault = Hexad.Serving.Seam.LinkFault;
using LinkKind = Hexad.Serving.Seam.LinkKind;
using Listener = Hexad.Serving.Seam.Listener;
using Socket = Hexad.Simulator.Virtual.Socket;

namespace Hexad.Life;

/// <summary>A listening socket of a tool in the simulator.</summary>
internal sealed class VirtualListener : IListener, IAcceptor
{
    private readonly VirtualTool _tool;
    private readonly TlsFiles? _files;
    private readonly Listener _listener;
    private readonly Queue<(IByteTransport, string)> _backlog = [];
    private bool _isClosed;

    public VirtualListener(VirtualTool tool, Endpoint place, TlsFiles? files)
    {
        (_tool, _files) = (tool, files);
        _listener = new Listener { Kind = LinkKind.Client, At = new(place.Host, place.Port), UsesTls = files is not null };
        if (files is not null && Tls is null) throw new TlsException($"Failed to load certificate: {files.CertificateFile}");
        if (place.Host != Machine.Address) throw new SocketException((int)SocketError.AddressNotAvailable);
        if (Machine.Open(this, _listener) is not null) throw new SocketException((int)SocketError.AddressAlreadyInUse);
        tool.Resources.Add(this);
    }

    public Simulator.Virtual.Machine Machine => _tool.Machine;

    public bool IsPaused => _tool.IsPaused;

    public TlsIdentity? Tls => field = Machine.World.Certificates.Load(Machine.Disk, _files?.CertificateFile, null) ?? field;

    public (IByteTransport Transport, string Address) Accept()
    {
        _tool.Wait(() => _isClosed || _backlog.Count > 0, Timeout.Infinite);
        ObjectDisposedException.ThrowIf(_isClosed, this);
        return _backlog.Dequeue();
    }

    public void Dispose()
    {
        _isClosed = true;
        Machine.Close(_listener);
        foreach ((IByteTransport transport, _) in _backlog) transport.Dispose();
        _tool.Resources.Remove(this);
    }

    void IAcceptor.Accepted(Socket socket, Listener listener)
    {
        _backlog.Enqueue((new VirtualTransport(_tool, socket), socket.Remote.Address));
        _tool.Scheduler.Notify();
    }

    void IStation.Opened(Socket socket) => _tool.Scheduler.Notify();

    void IStation.Readable(Socket socket) => _tool.Scheduler.Notify();

    void IStation.Writable(Socket socket) => _tool.Scheduler.Notify();

    void IStation.Failed(Socket socket, LinkFault fault) => _tool.Scheduler.Notify();
}
