using System.Net;
using System.Net.Sockets;
using Hexad.Tls;

namespace Hexad.Client;

/// <summary>A listening socket of the operating system. It notices a renewed certificate.</summary>
internal sealed class SocketListener : IListener
{
    private readonly Socket _socket;
    private readonly ReloadingTlsContext? _tls;

    public SocketListener(Endpoint place, TlsFiles? files)
    {
        if (files is not null)
        {
            _tls = new ReloadingTlsContext(new() { IsServer = true, CertificateFile = files.CertificateFile, KeyFile = files.KeyFile });
            // Unusable files are an error of the listener, not of its first connection.
            _tls.Current();
        }

        var address = IPAddress.Parse(place.Host);
        _socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            _socket.Bind(new IPEndPoint(address, place.Port));
            _socket.Listen();
        }
        catch (SocketException)
        {
            _socket.Dispose();
            throw;
        }
    }

    public (IByteTransport Transport, string Address) Accept()
    {
        Socket client = _socket.Accept();
        try
        {
            client.NoDelay = true;
            string address = ((IPEndPoint)client.RemoteEndPoint!).Address.ToString();
            TlsTransport? tls = _tls is null ? null : new TlsTransport(client, TlsConnection.Accept(_tls.Current(), PeerCheck.None));
            return (new SocketTransport(client, tls), address);
        }
        catch
        {
            client.Dispose();
            throw;
        }
    }

    public void Dispose() => _socket.Dispose();
}
