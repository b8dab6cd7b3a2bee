// LZF, which compresses long strings in RDB files and inner nodes of long lists.
//
//   literal run     000LLLLL                 bytes × (L + 1)
//   short reference LLLOOOOO oooooooo        copy L + 2 bytes (L = 1..6) from O·256 + o + 1 bytes back
//   long reference  111OOOOO llllllll oooooooo   copy l + 9 bytes
//
// The compressor is greedy, with one candidate per hash of three bytes, and notes only the last two positions of a copied run. More
// candidates would cost more time than they are worth.
using System;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;

namespace Hexad.Core;

/// <summary>Compresses. It reuses its hash table, so only one thread may use it at a time.</summary>
public sealed class LzfCompressor
{
    private const int HashBits = 14;
    private const int MaxReach = 1 << 13;
    private const int MaxCopyLength = 264;
    private const int MaxLiteralLength = 32;
    private readonly int[] _last = new int[1 << HashBits];
    private int _origin = 1;

    /// <summary>
    /// Compresses <paramref name="from"/> into <paramref name="to"/>. Returns the length, or 0 if the result does not fit.
    /// </summary>
    public int Compress(ReadOnlySpan<byte> from, Span<byte> to)
    {
        int origin = NewOrigin(from.Length);
        int written = 0;
        int literal = 0;
        int at = 0;
        Span<int> last = _last.AsSpan(0, 1 << HashBits);
        while (at + 3 < from.Length)
        {
            uint three = ThreeAt(from, at);
            int hash = HashOf(three);
            int candidate = last[hash] - origin;
            last[hash] = at + origin;
            int distance = at - candidate;
            if (candidate < 0 || distance > MaxReach || ThreeAt(from, candidate) != three)
            {
                at++;
                continue;
            }

            int length = CopyLength(from, candidate, at);
            if (!PutLiterals(from[literal..at], to, ref written) || !PutCopy(distance - 1, length, to, ref written)) return 0;
            int end = at + length;
            for (at = end - 2; at < end && at + 3 < from.Length; at++) last[HashOf(ThreeAt(from, at))] = at + origin;
            at = literal = end;
        }

        return PutLiterals(from[literal..], to, ref written) ? written : 0;
    }

    // Positions continue from call to call, so that entries of earlier calls are recognized: they are before the origin of this call.
    private int NewOrigin(int length)
    {
        if (_origin > int.MaxValue - length - 1)
        {
            Array.Clear(_last);
            _origin = 1;
        }

        int origin = _origin;
        _origin += length;
        return origin;
    }

    private static int HashOf(uint three) => (int)(three * 2654435761u >> (32 - HashBits));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint ThreeAt(ReadOnlySpan<byte> from, int at) => BinaryPrimitives.ReadUInt32LittleEndian(from.Slice(at, 4)) & 0xFFFFFF;

    private static int CopyLength(ReadOnlySpan<byte> from, int candidate, int at)
    {
        int most = Math.Min(MaxCopyLength, from.Length - at);
        return from.Slice(at, most).CommonPrefixLength(from.Slice(candidate, most));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool PutLiterals(ReadOnlySpan<byte> run, Span<byte> to, ref int written)
    {
        while (run.Length > 0)
        {
            int part = Math.Min(run.Length, MaxLiteralLength);
            if (to.Length - written < part + 1) return false;
            to[written++] = (byte)(part - 1);
            ShortBytes.Copy(run[..part], to[written..]);
            written += part;
            run = run[part..];
        }

        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool PutCopy(int offset, int length, Span<byte> to, ref int written)
    {
        if (to.Length - written < 3) return false;
        length -= 2;
        to[written++] = (byte)((Math.Min(length, 7) << 5) | (offset >> 8));
        if (length >= 7) to[written++] = (byte)(length - 7);
        to[written++] = (byte)offset;
        return true;
    }
}

/// <summary>Decompresses.</summary>
public static class Lzf
{
    private const int Chunk = 16;

    /// <summary>
    /// Decompresses <paramref name="from"/>; false if it is invalid, or if the result does not have the length of <paramref name="to"/>.
    /// </summary>
    public static bool TryExpand(ReadOnlySpan<byte> from, Span<byte> to)
    {
        int end = 0;
        return ExpandSome(from, to, ref end) == from.Length && end == to.Length;
    }

    /// <summary>
    /// Decompresses up to the first run or reference that is incomplete, invalid or too long. <paramref name="to"/> has the earlier output
    /// before <paramref name="end"/>, which advances. Returns the number of bytes read.
    /// </summary>
    public static int ExpandSome(ReadOnlySpan<byte> from, Span<byte> to, ref int end)
    {
        int done = 0;
        int written = end;
        for (int read = 0; read < from.Length; done = read)
        {
            int control = from[read++];
            if (control < 32)
            {
                int run = control + 1;
                if (from.Length - read < run || to.Length - written < run) break;
                // Copies of a fixed length need no branches. What they write too much is overwritten later.
                bool hasSlack = from.Length - read >= Chunk && to.Length - written >= Chunk;
                if (hasSlack && run <= Chunk) Vector128.Create(from[read..]).CopyTo(to[written..]);
                else ShortBytes.Copy(from.Slice(read, run), to[written..]);
                read += run;
                written += run;
                continue;
            }

            int length = control >> 5;
            if (length == 7)
            {
                if (read >= from.Length) break;
                length += from[read++];
            }

            if (read >= from.Length) break;
            int source = written - ((control & 31) << 8) - from[read++] - 1;
            length += 2;
            if (source < 0 || to.Length - written < length) break;
            int distance = written - source;
            Span<byte> copy = to.Slice(written, length);
            bool fitsChunk = length <= Math.Min(distance, Chunk) && to.Length - written >= Chunk;
            if (fitsChunk) Vector128.Create<byte>(to[source..]).CopyTo(to[written..]);
            else if (distance >= length) ShortBytes.Copy(to.Slice(source, length), copy);
            else if (distance == 1) copy.Fill(to[source]);
            else CopyForward(to[source..], copy);
            written += length;
        }

        end = written;
        return done;
    }

    // Source and target overlap: bytes that were just written are repeated.
    private static void CopyForward(ReadOnlySpan<byte> from, Span<byte> to)
    {
        for (int i = 0; i < to.Length; i++) to[i] = from[i];
    }

    /// <summary>Whether <see cref="TryExpand"/> would fill <paramref name="length"/> bytes; only the compressed bytes are read.</summary>
    public static bool ExpandsTo(ReadOnlySpan<byte> from, long length)
    {
        int read = 0;
        long written = 0;
        while (read < from.Length)
        {
            int control = from[read++];
            if (control < 32)
            {
                read += control + 1;
                written += control + 1;
                continue;
            }

            int copied = (control >> 5) + 2;
            if (copied == 9)
            {
                if (read >= from.Length) return false;
                copied += from[read++];
            }

            if (read >= from.Length || ((control & 31) << 8) + from[read++] >= written) return false;
            written += copied;
        }

        return read == from.Length && written == length;
    }
}
