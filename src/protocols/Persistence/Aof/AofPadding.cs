using System;
using System.IO;

namespace Hexad.Persistence.Aof;

/// <summary>The zeros at the end of an increment. Each command and annotation ends with a line break, so they are never data.</summary>
public static class AofPadding
{
    /// <summary>Zeros reach up to the next multiple of this length.</summary>
    public const int UnitBytes = 256 << 10;

    /// <summary>A longer append adds none: writing its bytes twice would cost more than the cheaper sync saves.</summary>
    public const int MaxAppendBytes = 64 << 10;

    /// <summary>
    /// The length of a file without the zeros at its end. A node that is writing to the file changes nothing before that offset. A reader
    /// that goes further can get zeros and then later appends, which looks like a hole.
    /// </summary>
    public static long DataLength(Stream file)
    {
        byte[] piece = new byte[MaxAppendBytes];
        for (long end = file.Length; end > 0; end -= piece.Length)
        {
            long start = file.Position = Math.Max(0, end - piece.Length);
            int length = file.ReadAtLeast(piece, piece.Length, throwOnEndOfStream: false);
            if (piece.AsSpan(0, length).LastIndexOfAnyExcept((byte)0) is >= 0 and var last) return start + last + 1;
        }

        return 0;
    }
}
