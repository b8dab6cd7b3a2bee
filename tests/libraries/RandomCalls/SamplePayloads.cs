using System;
using System.Buffers.Binary;
using System.Text;
using Hexad.Core;

namespace Hexad.RandomCalls;

/// <summary>Small values in the format of DUMP, in the plain encodings that every server reads.</summary>
internal static class SamplePayloads
{
    /// <summary>A string, a list, a set, a sorted set and a hash: the type, the number of elements, and each after its length.</summary>
    public static string[] All { get; } =
    [
        Seal("\0\u0005hello"),
        Seal("\u0001\u0003\u0001a\u0001b\u00011"),
        Seal("\u0002\u0002\u0001a\u00012"),
        Seal("\u0003\u0002\u0001a\u00011\u0001b\u00032.5"),
        Seal("\u0004\u0002\u0001a\u000212\u0001b\u0001x"),
    ];

    // Appends the RDB version and the checksum.
    private static string Seal(string value)
    {
        byte[] bytes = [.. Encoding.Latin1.GetBytes(value), 9, 0, .. new byte[8]];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(^8), Crc64.Of(bytes.AsSpan(..^8)));
        return Encoding.Latin1.GetString(bytes);
    }
}
