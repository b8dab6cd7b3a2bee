using System;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Replication;

namespace Hexad;

/// <summary>
/// The append-only file of a member of a durable shard, after its end has been cut off. The member may have confirmed what is gone, so it
/// must not be elected with these files.
/// </summary>
internal static class AofLife
{
    private const int PieceBytes = 1 << 20;
    private const int OverlapBytes = 16;

    /// <summary>Whether a member has written any of the files.</summary>
    public static bool IsOfMember(string[] paths) => paths.Any(NamesMember);

    /// <summary>Notes the cut in the last file, if a member has written any of the files.</summary>
    public static void End(string[] paths)
    {
        if (!IsOfMember(paths)) return;
        using var last = new FileStream(paths[^1], FileMode.Append, FileAccess.Write);
        last.Write(MemberNote.Cut);
        PosixSync.Flush(last);
        Console.WriteLine("The files are those of a member of a durable shard. It will copy the data of its primary. If the shard has no "
            + "other in-sync member, hexad cli --cluster recover HOST:PORT finds the member with the most data. "
            + "On machines of hexad create, that is hexad recover.");
    }

    // A key or a value with the same text does no harm: the note means nothing outside a durable shard.
    private static bool NamesMember(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        byte[] piece = new byte[PieceBytes];
        for (; ; file.Position -= OverlapBytes)
        {
            ReadOnlySpan<byte> read = piece.AsSpan(0, file.ReadAtLeast(piece, PieceBytes, throwOnEndOfStream: false));
            if (read.IndexOf(MemberNote.Prefix) >= 0 || read.IndexOf("hexad-member"u8) >= 0) return true;
            if (read.Length < PieceBytes) return false;
        }
    }
}
