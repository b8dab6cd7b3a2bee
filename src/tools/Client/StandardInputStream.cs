using System;
using System.IO;
using Hexad.Core;

namespace Hexad.Client;

/// <summary>The standard input, which can be waited for together with a connection.</summary>
public abstract class StandardInputStream : Stream
{
    private readonly byte[] _buffer = new byte[4096];
    private int _next;
    private int _end;

    /// <summary>Whether bytes have been read ahead.</summary>
    private protected bool HasBuffered => _next < _end;

    public override bool CanRead => true;
    public override bool CanSeek => false;
    public override bool CanWrite => false;
    public override long Length => throw new NotSupportedException();
    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int Read(Span<byte> buffer)
    {
        if (_next == _end)
        {
            int got = Fill(_buffer);
            if (got <= 0) return 0;
            (_next, _end) = (0, got);
        }

        int count = Math.Min(buffer.Length, _end - _next);
        _buffer.AsSpan(_next, count).CopyTo(buffer);
        _next += count;
        return count;
    }

    /// <summary>Waits for input or for data on a connection; returns whether there is only input.</summary>
    public abstract bool WaitBefore(Connection connection);

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();
    public override void SetLength(long value) => throw new NotSupportedException();
    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    /// <summary>That of this process.</summary>
    public static StandardInputStream Open() => Platform.IsNative ? new LinuxInput() : new PortableInput();

    /// <summary>Waits for bytes; returns their number, or none at the end.</summary>
    private protected abstract int Fill(byte[] buffer);
}
