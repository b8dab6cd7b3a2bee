using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Commands;

/// <summary>
/// Writes strings that come in pieces. RDB has the length of a string, and that of its compressed form, before its bytes. So the same
/// pieces come twice: a rehearsal measures them, and then each is written as it comes. Each piece is compressed alone, and together they
/// are valid LZF. A string without a rehearsal is put together first.
/// </summary>
internal sealed class RdbPieceWriter(RdbBuffer buffer) : IDisposable
{
    private readonly Queue<(long Bytes, long CompressedBytes)> _measured = new();
    private readonly GrowableBuffer _gathered = new();
    private readonly GrowableBuffer _compressed = new();
    private State _state;
    private (long Bytes, long CompressedBytes) _sum;
    private long _leftBytes;

    private enum State : byte
    {
        Between,
        Measures,
        Gathers,
        Copies,
        Compresses,
    }

    /// <summary>The size of the string that is being put together.</summary>
    public int GatheredBytes => _gathered.Length;

    /// <summary>Whether a string is being written.</summary>
    public bool IsOpen => _state > State.Measures;

    /// <summary>Measures a piece. A string in one piece needs no measure. The first <see cref="Write"/> ends a string, too.</summary>
    public void Rehearse(ReadOnlySpan<byte> piece, bool isLast)
    {
        if (_state == State.Between && isLast) return;
        _state = State.Measures;
        _sum.Bytes += piece.Length;
        _sum.CompressedBytes += buffer.Compresses ? Compress(piece).Length : piece.Length;
        if (isLast) EndMeasure();
    }

    /// <summary>Writes the next piece.</summary>
    public void Write(ReadOnlySpan<byte> piece, bool isLast)
    {
        if (_state == State.Measures) EndMeasure();
        if (_state == State.Between && isLast)
        {
            buffer.String(piece);
            return;
        }

        if (_state == State.Between) Begin();
        if (_state == State.Gathers)
        {
            Gather(piece, isLast);
            return;
        }

        ReadOnlySpan<byte> stored = _state == State.Compresses ? Compress(piece) : piece;
        buffer.Raw(stored);
        _leftBytes -= stored.Length;
        if (!isLast) return;
        Invariant.That(_leftBytes == 0);
        _state = State.Between;
    }

    /// <summary>Forgets all strings that have been measured or begun, and gives the memory back.</summary>
    public void Dispose()
    {
        _measured.Clear();
        (_state, _sum) = (State.Between, default);
        _gathered.Dispose();
        _compressed.Dispose();
    }

    private void EndMeasure()
    {
        _measured.Enqueue(_sum);
        (_state, _sum) = (State.Between, default);
    }

    private void Begin()
    {
        if (!_measured.TryDequeue(out (long Bytes, long CompressedBytes) size))
        {
            _state = State.Gathers;
        }
        else if (size.CompressedBytes + RdbBuffer.MinGain > size.Bytes)
        {
            (_state, _leftBytes) = (State.Copies, size.Bytes);
            buffer.LengthOf(size.Bytes);
        }
        else
        {
            (_state, _leftBytes) = (State.Compresses, size.CompressedBytes);
            buffer.BeginCompressed(size.CompressedBytes, size.Bytes);
        }
    }

    private void Gather(ReadOnlySpan<byte> piece, bool isLast)
    {
        _gathered.Append(piece);
        if (!isLast) return;
        buffer.String(_gathered.Written);
        _gathered.Clear();
        _state = State.Between;
    }

    private ReadOnlySpan<byte> Compress(ReadOnlySpan<byte> piece)
    {
        // At worst, LZF adds one byte to 32.
        Span<byte> room = _compressed.Reserve(piece.Length + piece.Length / 16 + 16);
        int length = buffer.Compressor.Compress(piece, room);
        Invariant.That(length > 0 || piece.IsEmpty);
        return room[..length];
    }
}
