using System;
using System.IO;
using System.Threading;
using System.Threading.Tasks;

namespace Hexad.Tls;

/// <summary>
/// The stream under an SslStream: two buffers, whose owner moves the bytes. A read that finds nothing stays unfinished until
/// <see cref="Advance"/> continues it, on the thread of the owner.
/// </summary>
internal sealed class MemoryTransport : Stream
{
    private readonly Lock _gate = new();
    private readonly ByteQueue _input = new();
    private readonly ByteQueue _output = new();
    private TaskCompletionSource<int>? _reader;
    private Memory<byte> _target;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>Whether a read waits, and has nothing to continue with.</summary>
    internal bool NeedsInput
    {
        get
        {
            lock (_gate) return _reader is not null && _input.Length == 0;
        }
    }

    internal int OutputLength
    {
        get
        {
            lock (_gate) return _output.Length;
        }
    }

    internal void Feed(ReadOnlySpan<byte> received)
    {
        lock (_gate) _input.Add(received);
    }

    internal int Take(Span<byte> target)
    {
        lock (_gate) return _output.Take(target);
    }

    /// <summary>Continues an operation of the SslStream until it has ended (true) or needs more input.</summary>
    internal bool Advance(Task operation)
    {
        // It normally runs within SetResult. The runtime may move it to another thread, and then it is waited for.
        for (SpinWait wait = default; !operation.IsCompleted; wait.SpinOnce())
        {
            TaskCompletionSource<int> reader;
            int length;
            lock (_gate)
            {
                if (_reader is null) continue;
                if (_input.Length == 0) return false;
                (reader, _reader, length) = (_reader, null, _input.Take(_target.Span));
            }

            reader.SetResult(length);
            wait.Reset();
        }

        return true;
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        lock (_gate)
        {
            if (_input.Length > 0) return new ValueTask<int>(_input.Take(buffer.Span));
            (_reader, _target) = (new TaskCompletionSource<int>(), buffer);
            return new ValueTask<int>(_reader.Task);
        }
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        lock (_gate) _output.Add(buffer);
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Write(buffer.Span);
        return ValueTask.CompletedTask;
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private sealed class ByteQueue
    {
        private byte[] _bytes = [];
        private int _start;

        internal int Length { get; private set; }

        internal void Add(ReadOnlySpan<byte> bytes)
        {
            if (_start + Length + bytes.Length > _bytes.Length)
            {
                int needed = Length + bytes.Length;
                byte[] target = 2 * needed <= _bytes.Length ? _bytes : new byte[2 * needed];
                _bytes.AsSpan(_start, Length).CopyTo(target);
                (_bytes, _start) = (target, 0);
            }

            bytes.CopyTo(_bytes.AsSpan(_start + Length));
            Length += bytes.Length;
        }

        internal int Take(Span<byte> target)
        {
            int length = Math.Min(target.Length, Length);
            _bytes.AsSpan(_start, length).CopyTo(target);
            (_start, Length) = (_start + length, Length - length);
            return length;
        }
    }
}
