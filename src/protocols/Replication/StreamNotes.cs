// An append-only file has the writes of the replication stream, and other bytes around them: it lacks the pings and the notes for replicas,
// and selects databases at other times. Two annotations let a member of a durable shard restore the stream exactly (LoggedStream).
//
//   file     SELECT  SET a        SET b   #STREAM  #DIFF  #DIFF  #REPL
//   stream           SET a  ping  SET b
//
//     #STREAM:offset:id           this append continues that place. It precedes each #REPL with an id that has a description
//     #DIFF:same:own:base64       counts the next bytes of the commands that the stream has and lacks, then gives its own bytes
//
// The commands after the last #DIFF are the same in both, so a usual append needs no annotation. A #REPL with an id and without #STREAM
// ends the description. Every writer begins with such a line, so nobody takes the appends of an older release for described.
using System;
using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Replication;

/// <summary>Describes how the stream differs from the commands of an append.</summary>
public sealed class StreamNotes
{
    /// <summary>The most bytes that only the stream may have. More would delay the sync, for which clients wait.</summary>
    public const int MaxExtraBytes = 64 * 1024;

    /// <summary>The most that one line has of them. Redis reads annotations of up to 1,024 bytes.</summary>
    internal const int LineExtraBytes = 720;

    private const int MaxLineBytes = 1024;

    // Each command that the stream lacks costs a search.
    private const int MaxMissingCommands = 16;

    private readonly CommandEncoder _lines = new();
    private ReplicationOffset _at;
    private int _same;
    private int _own;
    private long _extraBytesLeft;

    /// <summary>After <see cref="TryCompare"/>: the annotations, if there is a difference.</summary>
    public ReadOnlySpan<byte> Differences => _lines.Bytes;

    internal static ReadOnlySpan<byte> StartPrefix => "#STREAM:"u8;

    internal static ReadOnlySpan<byte> DifferencePrefix => "#DIFF:"u8;

    /// <summary>The annotation that names the place before an append.</summary>
    public static byte[] Start(ReplicationId id, ReplicationOffset offset) =>
        [.. StartPrefix, .. Encoding.ASCII.GetBytes($"{offset.Value}:{id}\r\n")];

    /// <summary>Compares an append with the stream from an offset to its end. False if they differ too much.</summary>
    public bool TryCompare(ReadOnlySpan<byte> append, Backlog stream, ReplicationOffset from)
    {
        _lines.Clear();
        (_at, _same, _own, _extraBytesLeft) = (from, 0, 0, MaxExtraBytes);
        int missingCount = 0;
        for (int length; !append.IsEmpty; append = append[length..])
        {
            if ((length = LengthOfFirst(append)) == 0) return false;
            if (append[0] == '#') continue;
            ReadOnlySpan<byte> command = append[..length];
            if (stream.Has(_at, command)) Keep(stream, _at, length);
            // The stream may have the same frame much later, around other commands.
            else if (IsFrame(command)) _own += length;
            else if (stream.Find(command, _at, _at + _extraBytesLeft) is { } found) Keep(stream, found, length);
            else if (++missingCount <= MaxMissingCommands) _own += length;
            else return false;
        }

        if (stream.End - _at > _extraBytesLeft) return false;
        Keep(stream, stream.End, 0);
        return true;
    }

    private static bool IsFrame(ReadOnlySpan<byte> command) => command.StartsWith("*2\r\n$6\r\nSELECT\r\n"u8)
        || command.SequenceEqual("*1\r\n$5\r\nMULTI\r\n"u8) || command.SequenceEqual("*1\r\n$4\r\nEXEC\r\n"u8);

    // The length of a command or an annotation; 0 for anything else.
    private static int LengthOfFirst(ReadOnlySpan<byte> bytes)
    {
        if (bytes[0] == '#') return bytes.IndexOf((byte)'\n') + 1;
        long at = 0, count = ReadNumber(bytes, ref at, (byte)'*');
        for (long i = 0; i < count; i++)
        {
            long length = ReadNumber(bytes, ref at, (byte)'$');
            if (length < 0) return 0;
            at += length + 2;
        }

        return count > 0 && at <= bytes.Length ? (int)at : 0;
    }

    private static long ReadNumber(ReadOnlySpan<byte> bytes, ref long at, byte sign)
    {
        if (at >= bytes.Length || bytes[(int)at] != sign) return -1;
        if (!Utf8Parser.TryParse(bytes[((int)at + 1)..], out int number, out int digits)) return -1;
        at += digits + 3;
        return number;
    }

    // The next bytes of the append are at this offset. What the stream has before it goes into annotations.
    private void Keep(Backlog stream, ReplicationOffset offset, int length)
    {
        while (_at < offset || _own > 0)
        {
            ReadOnlySpan<byte> extra = stream.From(_at);
            AddLine(extra[..(int)Math.Min(Math.Min(extra.Length, LineExtraBytes), offset - _at)]);
        }

        _at += length;
        _same += length;
    }

    private void AddLine(ReadOnlySpan<byte> extra)
    {
        Span<byte> line = stackalloc byte[MaxLineBytes];
        bool fits = Utf8.TryWrite(line, CultureInfo.InvariantCulture, $"{DifferencePrefix}{_same}:{_own}:", out int length);
        Base64.EncodeToUtf8(extra, line[length..], out int encoded, out int written);
        Invariant.That(fits && encoded == extra.Length);
        _lines.AddEncoded(line[..(length + written)]);
        _lines.AddEncoded("\r\n"u8);
        (_at, _same, _own, _extraBytesLeft) = (_at + extra.Length, 0, 0, _extraBytesLeft - extra.Length);
    }
}
