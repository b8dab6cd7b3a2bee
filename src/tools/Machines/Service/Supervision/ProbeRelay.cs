using System;
using System.IO;
using System.Linq;
using System.Net.Sockets;
using System.Text;
using System.Threading;
using System.Threading.Tasks;

using Hexad.Client;
using Hexad.Wire.Http;

namespace Hexad.Machines;

/// <summary>
/// Load balancers check a machine at the HTTP port of its first node. While that node does not run, this has the port, and passes
/// <c>/health/machine</c> on to the other nodes. All other pages describe the node itself, and fail. In a container,
/// <c>/health/live</c> passes: the service keeps trying, and a restart of the container would not help it.
/// </summary>
internal sealed class ProbeRelay : IDisposable
{
    private const int MaxConnections = 64, RequestTimeoutMs = 2000, NodeTimeoutMs = 1000, AcceptPauseMs = 100;

    private static readonly byte[] Down = "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"u8.ToArray();
    private static readonly byte[] Live = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"u8.ToArray();

    private readonly bool _isInContainer;
    private readonly Endpoint[] _otherNodes;
    private readonly IListener _listener;
    private readonly Task _accepting;
    private volatile bool _isClosed;
    private int _connectionCount;

    /// <exception cref="SocketException">It cannot listen at that port.</exception>
    public ProbeRelay(MachineSettings settings, bool isInContainer)
    {
        _isInContainer = isInContainer;
        Endpoint PortOf(int index) => new(settings.Address, settings.MetricsPort + index);
        _otherNodes = [.. Enumerable.Range(1, settings.NodeCount - 1).Select(PortOf)];
        _listener = Ambient.Listen(PortOf(0));
        _accepting = Ambient.Spawn(Accept);
    }

    /// <summary>Returns when the port is free for the node.</summary>
    public void Dispose()
    {
        _isClosed = true;
        _listener.Dispose();
        Ambient.Wait(_accepting);
    }

    private static bool IsOfConnection(Exception e) => e is SocketException or ObjectDisposedException or ConnectionException;

    private void Accept()
    {
        while (!_isClosed)
        {
            try
            {
                IByteTransport client = _listener.Accept().Transport;
                if (Interlocked.Increment(ref _connectionCount) <= MaxConnections) Ambient.Spawn(() => Serve(client));
                else Close(client);
            }
            catch (Exception e) when (IsOfConnection(e))
            {
                // The listener is closed, or the process lacks descriptors for now.
                if (!_isClosed) Ambient.Sleep(AcceptPauseMs);
            }
        }
    }

    private void Serve(IByteTransport client)
    {
        try
        {
            client.TimeoutMs = RequestTimeoutMs;
            if (ReadRequest(client) is { } request) client.Send(ResponseTo(request));
        }
        catch (Exception e) when (IsOfConnection(e))
        {
            // The client has left or is idle, so it cannot get a response.
        }
        finally
        {
            Close(client);
        }
    }

    private void Close(IByteTransport client)
    {
        client.Dispose();
        Interlocked.Decrement(ref _connectionCount);
    }

    // Null if no valid one arrives in time.
    private static HttpRequest? ReadRequest(IByteTransport client)
    {
        byte[] buffer = new byte[HttpRequest.MaxBytes];
        long endMs = Ambient.NowMs + RequestTimeoutMs;
        for (int length = 0; length < buffer.Length && Ambient.NowMs < endMs;)
        {
            int count = client.Receive(buffer.AsSpan(length));
            if (count == 0) return null;
            length += count;
            HttpOutcome outcome = HttpRequest.Read(buffer.AsSpan(0, length), out HttpRequest? request, out _);
            if (outcome != HttpOutcome.NeedMore) return outcome == HttpOutcome.Complete ? request : null;
        }

        return null;
    }

    private byte[] ResponseTo(HttpRequest request)
    {
        if (_isInContainer && request is { Method: "GET" or "HEAD", Path: "/health/live" }) return Live;
        if (request is not { Method: "GET" or "HEAD", Path: "/health/machine" }) return Down;
        byte[] probe = Encoding.ASCII.GetBytes($"{request.Method} {request.Path}?{Uri.EscapeDataString(request.Query)} HTTP/1.0\r\n\r\n");
        return _otherNodes.Select(node => TryAsk(node, probe)).FirstOrDefault(static response => response is not null) ?? Down;
    }

    // With HTTP/1.0, the response ends with the connection.
    private static byte[]? TryAsk(Endpoint node, byte[] probe)
    {
        using var response = new MemoryStream();
        try
        {
            using var web = Connection.Open(node, new ConnectOptions { ConnectTimeoutMs = NodeTimeoutMs, ReplyTimeoutMs = NodeTimeoutMs });
            web.Raw(probe);
            while (response.Length < HttpRequest.MaxBytes) response.Write(web.ReadRaw(HttpRequest.MaxBytes));
            return null;
        }
        catch (ConnectionException e)
        {
            return e.Fault == ConnectionFault.Closed && response.Length > 0 ? response.ToArray() : null;
        }
    }
}
