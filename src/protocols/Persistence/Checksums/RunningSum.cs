using System;
using System.Buffers.Text;
using System.Globalization;
using System.Text.Unicode;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Persistence.Checksums;

/// <summary>
/// The length and the CRC-64 of a file up to some byte. A file of commands notes them in an annotation, which other servers skip:
///
///     #SUM:length:crc     both in hexadecimal, and of all bytes before this line
///
/// It says nothing about later bytes, so it stays true when any program cuts or continues the file.
/// </summary>
public readonly record struct RunningSum(long Length, ulong Crc)
{
    public const int MaxLineBytes = 40;

    private const int CrcDigits = 16;

    // A search takes about 10 ms for each MB.
    private const long MaxSearchedBytes = 16 << 20;

    public static ReadOnlySpan<byte> Prefix => "#SUM:"u8;

    /// <summary>Reads the annotation at the start of some bytes; null if they begin with anything else.</summary>
    public static RunningSum? Read(ReadOnlySpan<byte> bytes)
    {
        if (!bytes.StartsWith(Prefix) || !Utf8Parser.TryParse(bytes[Prefix.Length..], out long length, out int digits, 'x')) return null;
        if (bytes[(Prefix.Length + digits)..] is not [(byte)':', .. var rest]) return null;
        if (!Utf8Parser.TryParse(rest, out ulong crc, out digits, 'x') || digits != CrcDigits) return null;
        return rest[digits..].StartsWith("\r\n"u8) ? new RunningSum(length, crc) : null;
    }

    /// <summary>The sum of the file when these bytes have been appended.</summary>
    public RunningSum After(ReadOnlySpan<byte> bytes) => new(Length + bytes.Length, Crc64.Continue(Crc, bytes));

    /// <summary>Ends the next bytes of the file with the annotation. Returns the sum after both.</summary>
    public RunningSum Seal(CommandEncoder next)
    {
        RunningSum sum = After(next.Bytes);
        Span<byte> line = stackalloc byte[MaxLineBytes];
        bool fits = Utf8.TryWrite(line, CultureInfo.InvariantCulture, $"{Prefix}{sum.Length:x}:{sum.Crc:x16}\r\n", out int length);
        Invariant.That(fits);
        next.AddEncoded(line[..length]);
        return sum.After(line[..length]);
    }

    /// <summary>
    /// The number of the one bit, at or after the byte <paramref name="from"/>, in which the file differs from one with the expected
    /// checksum; null if it differs otherwise. A CRC is linear: what a bit changes depends only on its distance from the end.
    /// </summary>
    public long? FindFlippedBit(ulong expected, long from)
    {
        ulong ofLastBit = Crc64.Of([0x80]), difference = ofLastBit;
        long first = Math.Max(from, Length - MaxSearchedBytes) * 8;
        for (long bit = Length * 8 - 1; bit >= first; bit--)
        {
            if (difference == (Crc ^ expected)) return bit;
            difference = (difference >> 1) ^ ((difference & 1) * ofLastBit);
        }

        return null;
    }
}
