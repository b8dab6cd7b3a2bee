using System;
using Hexad.Core;

namespace Hexad.Commands;

/// <summary>
/// Reads a long string in pieces, and expands it on the way. The pieces do not depend on how the bytes arrive.
///
/// <code>
/// window   [ … | the last 8 KB, which LZF refers to | the next piece | … ]
/// </code>
/// </summary>
internal sealed class RdbPieceReader
{
    /// <summary>The length of the longest string that is read whole.</summary>
    public const int ShortBytes = 256 * 1024;

    private const int PieceBytes = 64 * 1024, CompressedPieceBytes = 4 * 1024, ReachBytes = 8 * 1024;

    private byte[] _window = [];
    private int _end;
    private int _leftBytes;
    private int _compressedLeftBytes;

    /// <summary>The length of the string.</summary>
    public int Length { get; private set; }

    /// <summary>Whether a string has begun and not ended.</summary>
    public bool IsOpen => _leftBytes > 0;

    /// <summary>Begins the next string if it is long.</summary>
    public bool TryBegin(ref RdbCursor cursor)
    {
        _leftBytes = Length = cursor.LongString(ShortBytes, out _compressedLeftBytes);
        _end = 0;
        return IsOpen;
    }

    /// <summary>Gives up a string that has begun.</summary>
    public void Reset() => _leftBytes = 0;

    /// <summary>The next piece, which is valid until the next call. If it has not arrived yet, nothing changes.</summary>
    public ReadOnlySpan<byte> Next(ref RdbCursor cursor)
    {
        if (_compressedLeftBytes > 0) return Expand(ref cursor);
        ReadOnlySpan<byte> piece = cursor.Take(Math.Min(_leftBytes, PieceBytes));
        _leftBytes -= piece.Length;
        return piece;
    }

    private ReadOnlySpan<byte> Expand(scoped ref RdbCursor cursor)
    {
        RdbCursor before = cursor;
        ReadOnlySpan<byte> compressed = cursor.Take(Math.Min(_compressedLeftBytes, CompressedPieceBytes));
        if (!cursor.IsGood) return default;
        MakeRoom();
        int start = _end;
        int read = Lzf.ExpandSome(compressed, _window.AsSpan(0, start + Math.Min(_leftBytes, PieceBytes)), ref _end);
        cursor = before;
        cursor.Take(read);
        _compressedLeftBytes -= read;
        _leftBytes -= _end - start;
        if (read == 0 || (_leftBytes == 0) != (_compressedLeftBytes == 0)) cursor.Refuse();
        return _window.AsSpan(start.._end);
    }

    private void MakeRoom()
    {
        if (_window.Length == 0) _window = new byte[2 * PieceBytes];
        if (_window.Length - _end >= PieceBytes) return;
        _window.AsSpan(_end - ReachBytes, ReachBytes).CopyTo(_window);
        _end = ReachBytes;
    }
}
