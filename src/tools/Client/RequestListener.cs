using System;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Threading;

using Hexad.Core;
using Hexad.Tls;

namespace Hexad.Client;

/// <summary>A RESP server for a few short requests, with a thread for each connection. It closes those that exceed a limit.</summary>
public sealed class RequestListener : IDisposable
{
    public const int MaxConnections = 64, MaxConnectionBytes = 1 << 20, MaxConnectionMs = 20_000;

    private readonly Socket _socket;
    private readonly Func<TlsContext?> _tls;
    private readonly Func<string[], Reply> _answer;
    private readonly CancellationTokenSource _closing = new();
    private int _connectionCount;

    /// <param name="place">An IP address and a port.</param>
    /// <param name="tls">The context for the next connection; null for one without TLS.</param>
    /// <param name="answer">Returns an error, or an array of strings.</param>
    /// <exception cref="SocketException">It cannot listen there.</exception>
    public RequestListener(Endpoint place, Func<TlsContext?> tls, Func<string[], Reply> answer)
    {
        (_socket, _tls, _answer) = (Listen(place), tls, answer);
        CancellationToken closing = _closing.Token;
        new Thread(() => Accept(closing)) { IsBackground = true }.Start();
    }

    /// <summary>Opens a listening socket.</summary>
    /// <exception cref="SocketException">That failed.</exception>
    public static Socket Listen(Endpoint place)
    {
        var address = IPAddress.Parse(place.Host);
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(address, place.Port));
            socket.Listen();
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Stops listening, and closes all connections.</summary>
    public void Dispose()
    {
        _closing.Cancel();
        _socket.Dispose();
    }

    private void Accept(CancellationToken closing)
    {
        while (!closing.IsCancellationRequested)
        {
            try
            {
                Socket client = _socket.Accept();
                if (Volatile.Read(ref _connectionCount) == MaxConnections)
                {
                    client.Dispose();
                    continue;
                }

                Interlocked.Increment(ref _connectionCount);
                new Thread(() => Serve(client, closing)) { IsBackground = true }.Start();
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // The listener is closed, or the process lacks descriptors for now.
                closing.WaitHandle.WaitOne(100);
            }
        }
    }

    private void Serve(Socket client, CancellationToken closing)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(closing);
        using CancellationTokenRegistration abort = deadline.Token.Register(client.Dispose);
        deadline.CancelAfter(MaxConnectionMs);
        try
        {
            client.NoDelay = true;
            TlsTransport? tls = _tls() is { } context ? new TlsTransport(client, TlsConnection.Accept(context, PeerCheck.None)) : null;
            using var transport = new SocketTransport(client, tls);
            tls?.Open();
            Converse(transport);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or ConnectionException or ProtocolException
            or TlsException)
        {
            // The client has left, or speaks another protocol, so it cannot get a reply.
            client.Dispose();
        }
        finally
        {
            Interlocked.Decrement(ref _connectionCount);
        }
    }

    private void Converse(SocketTransport transport)
    {
        var reader = new ReplyReader();
        for (int left = MaxConnectionBytes; transport.Receive(reader.Free(4096).Span) is > 0 and int count && count <= left; left -= count)
        {
            reader.Filled(count);
            while (reader.TryRead(out Reply request))
            {
                Reply reply = _answer([.. request.Elements.Select(static argument => argument.Text)]);
                transport.Send(LosslessUtf8.GetBytes(reply.IsError ? $"-{reply.Text.ReplaceLineEndings(" ")}\r\n"
                    : $"*{reply.Elements.Count}\r\n"
                        + string.Concat(reply.Elements.Select(static e => $"${e.Bytes.Length}\r\n{e.Text}\r\n"))));
            }
        }
    }
}
