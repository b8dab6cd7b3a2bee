using System;
using System.IO;

namespace Hexad.Bucket;

/// <summary>A file in a bucket, of which one piece at a time is in memory.</summary>
/// <param name="length">That of the file.</param>
/// <param name="readFrom">Downloads the bytes from an offset to the end of their piece.</param>
internal sealed class PieceStream(long length, Func<long, ReadOnlyMemory<byte>> readFrom) : Stream
{
    private ReadOnlyMemory<byte> _piece;
    private long _pieceOffset;

    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => false;

    public override long Length => length;

    public override long Position { get; set; }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int Read(Span<byte> buffer)
    {
        if (Position >= length) return 0;
        if (Position < _pieceOffset || Position >= _pieceOffset + _piece.Length) (_piece, _pieceOffset) = (readFrom(Position), Position);
        ReadOnlySpan<byte> rest = _piece.Span[(int)(Position - _pieceOffset)..];
        int count = (int)Math.Min(Math.Min(buffer.Length, rest.Length), length - Position);
        rest[..count].CopyTo(buffer);
        Position += count;
        return count;
    }

    public override long Seek(long offset, SeekOrigin origin) =>
        Position = offset + (origin == SeekOrigin.Begin ? 0 : origin == SeekOrigin.Current ? Position : length);

    public override void Flush()
    {
    }

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
