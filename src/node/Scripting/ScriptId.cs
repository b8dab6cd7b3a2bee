using System;
using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Hexad.Scripting;

/// <summary>The SHA-1 of a script: its name for EVALSHA.</summary>
public readonly record struct ScriptId(ulong First, ulong Second, uint Third)
{
    /// <summary>The length of the text that clients use.</summary>
    public const int TextLength = 2 * SHA1.HashSizeInBytes;

    public static ScriptId Of(ReadOnlySpan<byte> source)
    {
        Span<byte> digest = stackalloc byte[SHA1.HashSizeInBytes];
        SHA1.HashData(source, digest);
        return FromDigest(digest);
    }

    /// <summary>Reads 40 hexadecimal digits of either case.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out ScriptId id)
    {
        id = default;
        Span<byte> digest = stackalloc byte[SHA1.HashSizeInBytes];
        if (text.Length != TextLength || Convert.FromHexString(text, digest, out _, out _) != System.Buffers.OperationStatus.Done)
            return false;
        id = FromDigest(digest);
        return true;
    }

    public override string ToString()
    {
        Span<byte> digest = stackalloc byte[SHA1.HashSizeInBytes];
        BinaryPrimitives.WriteUInt64BigEndian(digest, First);
        BinaryPrimitives.WriteUInt64BigEndian(digest[8..], Second);
        BinaryPrimitives.WriteUInt32BigEndian(digest[16..], Third);
        return Convert.ToHexStringLower(digest);
    }

    private static ScriptId FromDigest(ReadOnlySpan<byte> digest) => new(
        BinaryPrimitives.ReadUInt64BigEndian(digest), BinaryPrimitives.ReadUInt64BigEndian(digest[8..]),
            BinaryPrimitives.ReadUInt32BigEndian(digest[16..]));
}
