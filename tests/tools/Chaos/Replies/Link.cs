using System;
using System.IO;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Core;
using Hexad.Processes;

namespace Hexad.Chaos.Replies;

/// <summary>The server has closed or refused a connection.</summary>
internal sealed class BrokenLinkException(string message) : Exception(message);

/// <summary>
/// A TLS connection that returns each reply as its exact bytes, and that can end in the ways in which a client library does not. Its
/// methods throw <see cref="BrokenLinkException"/> if the connection ends, and <see cref="ViolationException"/> if the server is silent.
/// </summary>
internal sealed class Link : IDisposable
{
    private const int LongestReply = 64 << 20, LookEveryMs = 500;
    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
    {
        NoDelay = true,
        ReceiveTimeout = Patience.UsualMs,
        SendTimeout = Patience.UsualMs,
    };

    private SslStream _tls = null!;
    private byte[] _input = new byte[16 << 10];
    private int _start, _end;
    private bool _hasEndedWithoutAlert;

    private Link(Endpoint server, Func<bool> wasDisturbed) => (Server, WasDisturbed) = (server, wasDisturbed);

    public Endpoint Server { get; }

    /// <summary>Whether there has been a fault since the server was chosen.</summary>
    public Func<bool> WasDisturbed { get; }

    public static Link Open(Endpoint server, IPAddress source, SslClientAuthenticationOptions tls, Func<bool> wasDisturbed, ulong seed)
    {
        var link = new Link(server, wasDisturbed);
        try
        {
            link.Guard(() =>
            {
                link._socket.Bind(new IPEndPoint(source, 0));
                link._socket.Connect(IPAddress.Parse(server.Host), server.Port);
                link._tls = new SslStream(new ChoppedStream(link._socket, new SeededRandom(seed)));
                link._tls.AuthenticateAsClient(tls);
            });
            return link;
        }
        catch
        {
            link.Dispose();
            throw;
        }
    }

    public void Send(string bytes) => Guard(() => _tls.Write(Encoding.Latin1.GetBytes(bytes)));

    /// <summary>Sends one command, and parses its reply.</summary>
    public Reply Call(params string[] arguments)
    {
        Send(Frames.Bulks(arguments));
        var reader = new ReplyReader();
        reader.Append(Encoding.Latin1.GetBytes(Read()));
        return reader.TryRead(out Reply reply) ? reply : throw new ViolationException($"{Server} sent an incomplete reply");
    }

    public string Read()
    {
        int length = EndOfFrame(0);
        _start += length;
        return Encoding.Latin1.GetString(_input, _start - length, length);
    }

    /// <summary>Waits for input. After false, the link must not be used any more.</summary>
    /// <param name="givesUp">Is asked at intervals while there is none.</param>
    public bool AwaitInput(Func<bool> givesUp)
    {
        if (_start < _end) return true;
        (_start, _end) = (0, 0);
        Task<int> reading = _tls.ReadAsync(_input).AsTask();
        for (int waitedMs = 0; Task.WaitAny([reading], LookEveryMs) < 0; waitedMs += LookEveryMs)
        {
            if (givesUp()) return false;
            if (waitedMs > Patience.UsualMs) throw Silence();
        }

        Guard(() => _end = reading.GetAwaiter().GetResult());
        return _end > 0 ? true : throw Closed();
    }

    /// <summary>Ends the output, with or without the alert by which TLS announces that.</summary>
    public void HalfClose(bool withAlert) => Guard(() =>
    {
        if (withAlert) _tls.ShutdownAsync().GetAwaiter().GetResult();
        _socket.Shutdown(SocketShutdown.Send);
        _hasEndedWithoutAlert = !withAlert;
    });

    public void Reset() => _socket.Close(timeout: 0);

    public void Dispose()
    {
        _socket.Dispose();
        _tls?.Dispose();
    }

    // Positions count from _start, because filling moves the bytes.
    private int EndOfFrame(int at)
    {
        int lineLength;
        while ((lineLength = _input.AsSpan(_start + at, _end - _start - at).IndexOf("\r\n"u8)) < 0) Fill();
        ReadOnlySpan<byte> line = _input.AsSpan(_start + at, lineLength);
        char sign = lineLength > 0 ? (char)line[0] : ' ';
        at += lineLength + 2;
        if (sign is '+' or '-' or ':' or '_' or ',' or '#') return at;
        if (sign is not ('$' or '=' or '*' or '%' or '~' or '>') || !int.TryParse(line[1..], out int count) || count > LongestReply)
            throw new ViolationException($"{Server} sent what is no reply: {Frames.Print(Encoding.Latin1.GetString(line))}");
        if (sign is '$' or '=' && count >= 0)
        {
            while (_end - _start < at + count + 2) Fill();
            return at + count + 2;
        }

        for (int i = 0; i < (sign == '%' ? 2 * count : count); i++) at = EndOfFrame(at);
        return at;
    }

    private void Fill()
    {
        if (_start > 0) Array.Copy(_input, _start, _input, 0, _end - _start);
        (_start, _end) = (0, _end - _start);
        if (_end == _input.Length) Array.Resize(ref _input, 4 * _input.Length);
        int count = 0;
        Guard(() => count = _tls.Read(_input, _end, _input.Length - _end));
        _end += count > 0 ? count : throw Closed();
    }

    private void Guard(Action transfer)
    {
        try
        {
            transfer();
        }
        catch (Exception failure) when (failure is IOException or SocketException or AuthenticationException)
        {
            Exception cause = failure.GetBaseException();
            if (cause is SocketException { SocketErrorCode: SocketError.TimedOut or SocketError.WouldBlock }) throw Silence();
            if (cause is SocketException or IOException) throw new BrokenLinkException($"{Server}: {cause.Message}");

            // OpenSSL closes with this alert if its input ends unannounced.
            if (_hasEndedWithoutAlert && cause.Message.Contains("alert decode error")) throw Closed();
            throw new ViolationException($"TLS with {Server} has failed: {cause.Message}");
        }
    }

    private BrokenLinkException Closed() => new($"{Server} has closed the connection");

    private ViolationException Silence() => new($"{Server} was silent for {Patience.UsualMs} ms");
}
