// The link between a standby and its source. A standby's primary is a client of one address, at which any node answers:
//
//   XCHANGES LINK version DESCRIBE [slots]                      a SourceDescription, as lines
//                         PULL era slots stamp number name      LinkPages
//                         PART member ticket offset             the next bytes of a change that is too large for a page
//                         COPY era slots id token               CopyPieces
//                         GRANTS name list-in-base64            1 if what its users allow is stored, or else 0
//                         USERS                                 the lines of ACL LIST; none for a user who may not fence the source
//                         WAIT                                  the reply to the last request, if that was +WAIT
//
// Each gets a reply within a second, so silence means a dead peer. The standby has one request open, which is all the flow control.
using System;
using System.Buffers;
using System.Buffers.Text;
using System.IO.Compression;
using System.Runtime.CompilerServices;
using Hexad.Core;
using Hexad.Wire;

[assembly: InternalsVisibleTo("Hexad.Fuzz")]

namespace Hexad.ChangeLog;

/// <summary>What both ends of the link agree on.</summary>
internal static class LinkProtocol
{
    /// <summary>DESCRIBE takes any version, and names the greatest that both sides have. Other requests have that one.</summary>
    public const int Version = 1;

    /// <summary>After this time, a request that is not finished gets <see cref="Wait"/>.</summary>
    public const int ReplyMs = 1_000;

    public const string Wait = "WAIT";

    /// <summary>The codes of errors that only the link has.</summary>
    public const string OtherVersion = "LINKVERSION", OtherEra = "LINKERA", NoLog = "LINKNOLOG";

    // The fastest that also codes single bytes shorter, and a window of 1 MB.
    private const int Quality = 1, WindowBits = 20;

    /// <summary>The error for a request of another era than the source's.</summary>
    public static string EraError(long era) => era == 0 ? $"{NoLog} The log of changes is off" : $"{OtherEra} {era}";

    /// <summary>Adds the length of some bytes, and then the bytes compressed. For a worker.</summary>
    public static FieldWriter Packed(this FieldWriter fields, ReadOnlySpan<byte> bytes)
    {
        byte[] room = ArrayPool<byte>.Shared.Rent(BrotliEncoder.GetMaxCompressedLength(bytes.Length));
        bool fits = BrotliEncoder.TryCompress(bytes, room, out int length, Quality, WindowBits);
        Invariant.That(fits);
        fields.Number(bytes.Length).Bytes(room.AsSpan(0, length));
        ArrayPool<byte>.Shared.Return(room);
        return fields;
    }

    /// <summary>Reads what <see cref="Packed"/> has written. For a worker.</summary>
    public static byte[] Unpacked(this ref FieldReader fields, int maxBytes)
    {
        int length = fields.UpTo(maxBytes);
        ReadOnlySpan<byte> packed = fields.Bytes();
        if (fields.HasFailed) return [];
        byte[] bytes = GC.AllocateUninitializedArray<byte>(length);
        fields.Require(BrotliDecoder.TryDecompress(packed, bytes, out int written) && written == length);
        return fields.HasFailed ? [] : bytes;
    }

    /// <summary>The length of the command with which some bytes begin; 0 if they begin with anything else, or with a part of one.</summary>
    public static int CommandLength(ReadOnlySpan<byte> bytes)
    {
        int at = 0;
        if (!TryHeader(bytes, '*', ref at, out int count) || count == 0) return 0;
        for (; count > 0; count--)
        {
            if (!TryHeader(bytes, '$', ref at, out int length) || length > bytes.Length - at) return 0;
            if (!bytes[(at + length)..].StartsWith("\r\n"u8)) return 0;
            at += length + 2;
        }

        return at;
    }

    // A server takes no sign and no leading zero.
    private static bool TryHeader(ReadOnlySpan<byte> bytes, char type, ref int at, out int number)
    {
        number = 0;
        if (bytes[at..] is not [var first, >= (byte)'0' and <= (byte)'9' and var digit, ..] || first != type) return false;
        if (!Utf8Parser.TryParse(bytes[(at + 1)..], out number, out int digits) || (digit == '0' && digits > 1)) return false;
        at += digits + 3;
        return bytes[(at - 2)..].StartsWith("\r\n"u8);
    }
}
