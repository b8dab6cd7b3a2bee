// A power failure can keep a later sector of a file and lose an earlier one, which then reads as zeros. Two annotations let a node tell
// such a hole in the unsynced end of its append-only file from data, and from damage. Other servers skip them.
//
//     #ZEROS:length:count     the next command or transaction has this length, and this many zero bytes
//     #SYNCED:length          when this line was appended, the file was on disk up to this length
//
// A file that has lost whole appends has no wrong checksum. The next one tells:
//
//     #FOLLOWS:length         the increment before this one has this length
using System;
using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Replication;

/// <summary>Writes and reads the annotations by which holes in an append-only file are found.</summary>
public static class AofNotes
{
    /// <summary>The smallest unit that a disk writes. A hole in a shorter command always breaks its syntax.</summary>
    public const int SectorBytes = 512;

    /// <summary>A writer notes the synced length whenever it has appended this many bytes.</summary>
    public const int SyncedEveryBytes = 4096;

    public const int MaxLineBytes = 64;

    private static ReadOnlySpan<byte> Synced => "#SYNCED:"u8;

    private static ReadOnlySpan<byte> Zeros => "#ZEROS:"u8;

    private static ReadOnlySpan<byte> Follows => "#FOLLOWS:"u8;

    /// <summary>The annotation that begins a file which continues one of this length.</summary>
    public static byte[] FollowsNote(long length) => [.. Follows, .. Encoding.ASCII.GetBytes($"{length}\r\n")];

    /// <summary>Reads such an annotation; null for any other.</summary>
    public static long? ReadFollows(ReadOnlySpan<byte> line) =>
        line.StartsWith(Follows) && Utf8Parser.TryParse(line[Follows.Length..], out long length, out _) ? length : null;

    /// <summary>The same among the annotations with which a file begins.</summary>
    public static long? FindFollows(ReadOnlySpan<byte> start)
    {
        foreach (Range line in start.Split((byte)'\n'))
        {
            if (!start[line].StartsWith("#"u8)) break;
            if (ReadFollows(start[line]) is { } length) return length;
        }

        return null;
    }

    /// <summary>Inserts the count of zeros before the command or transaction that begins at <paramref name="start"/>.</summary>
    public static void NoteZeros(CommandEncoder commands, int start)
    {
        ReadOnlySpan<byte> unit = commands.Bytes[start..];
        Span<byte> line = stackalloc byte[MaxLineBytes];
        bool fits = Utf8.TryWrite(line, CultureInfo.InvariantCulture, $"{Zeros}{unit.Length}:{unit.Count((byte)0)}\r\n", out int length);
        Invariant.That(fits);
        commands.Insert(start, line[..length]);
    }

    /// <summary>Inserts the synced length of the file before all commands.</summary>
    public static void NoteSynced(CommandEncoder commands, long syncedBytes)
    {
        Span<byte> line = stackalloc byte[MaxLineBytes];
        bool fits = Utf8.TryWrite(line, CultureInfo.InvariantCulture, $"{Synced}{syncedBytes}\r\n", out int length);
        Invariant.That(fits);
        commands.Insert(0, line[..length]);
    }

    /// <summary>Reads an annotation about zeros; the length is 0 for any other.</summary>
    public static (long Length, long Count) ReadZeros(ReadOnlySpan<byte> line) =>
        line.StartsWith(Zeros) && Utf8Parser.TryParse(line[Zeros.Length..], out long length, out int digits)
        && line[(Zeros.Length + digits)..] is [(byte)':', .. var rest] && Utf8Parser.TryParse(rest, out long count, out _)
            ? (length, count) : default;

    /// <summary>The greatest synced length that a piece of a file names; -1 if it names none.</summary>
    public static long GreatestSynced(ReadOnlySpan<byte> piece)
    {
        long greatest = -1;
        while (piece.IndexOf(Synced) is >= 0 and var at)
        {
            piece = piece[(at + Synced.Length)..];
            if (Utf8Parser.TryParse(piece, out long length, out _)) greatest = Math.Max(greatest, length);
        }

        return greatest;
    }
}
