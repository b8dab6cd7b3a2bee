using System;
using System.IO;
using System.Net.Sockets;

namespace Hexad.Host.Tests;

/// <summary>
/// Connects at its first write. <see cref="System.Net.Security.SslStream"/> loads its library and certificates before it says hello, and a
/// crowded node drops a client that is silent for so long.
/// </summary>
internal sealed class LateConnection(int port, Action<Socket>? afterHello) : Stream
{
    private NetworkStream? _connection;
    private bool _hasWritten;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new InvalidOperationException("A connection has no length.");

    public override long Position { get => Length; set => SetLength(value); }

    public override int ReadTimeout { get => Connection.ReadTimeout; set => Connection.ReadTimeout = value; }

    public override int WriteTimeout { get => Connection.WriteTimeout; set => Connection.WriteTimeout = value; }

    private NetworkStream Connection => _connection ??= new NetworkStream(ScriptedNode.Client("127.0.0.1", port), ownsSocket: true);

    public override int Read(byte[] buffer, int offset, int count) => Connection.Read(buffer, offset, count);

    public override void Write(byte[] buffer, int offset, int count)
    {
        Connection.Write(buffer, offset, count);
        if (!_hasWritten) afterHello?.Invoke(Connection.Socket);
        _hasWritten = true;
    }

    public override void Flush() => _connection?.Flush();

    public override long Seek(long offset, SeekOrigin origin) => Connection.Seek(offset, origin);

    public override void SetLength(long value) => Connection.SetLength(value);

    protected override void Dispose(bool disposing)
    {
        if (disposing) _connection?.Dispose();
        base.Dispose(disposing);
    }
}
