using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Calls;
using Hexad.Commands;
using Hexad.Core;

namespace Hexad.OneServer;

/// <summary>Builds and inspects encoded replies, of which the port puts the replies of its clients together.</summary>
internal static class RawReply
{
    public static byte[] Ok => [.. "+OK\r\n"u8];

    public static byte[] WrongType => [(byte)'-', .. ErrorReplies.WrongType, .. "\r\n"u8];

    public static byte[] Error(string text) => LosslessUtf8.GetBytes($"-{text.Replace('\r', ' ').Replace('\n', ' ')}\r\n");

    public static byte[] Integer(long value) => Header(':', value);

    public static byte[] Header(char type, long count) => Encoding.ASCII.GetBytes($"{type}{count}\r\n");

    public static byte[] NullArray(bool isResp3) => [.. isResp3 ? "_\r\n"u8 : "*-1\r\n"u8];

    public static ReadOnlyMemory<byte>[] Pieces(byte[][] pieces) =>
        Array.ConvertAll(pieces, static piece => new ReadOnlyMemory<byte>(piece));

    public static bool IsError(byte[] reply) => reply is [(byte)'-', ..];

    /// <summary>The first word of an error.</summary>
    public static string CodeOf(byte[] error) => Encoding.Latin1.GetString(error, 1, error.AsSpan(1).IndexOfAny(" \r"u8));

    public static bool IsNull(ReadOnlySpan<byte> reply) => reply is [(byte)'_', ..] or [(byte)'$' or (byte)'*', (byte)'-', ..];

    public static byte[]? FirstError(byte[][] replies) => Array.Find(replies, IsError);

    public static long NumberOf(byte[] reply) => new RespReader(reply).Number();

    public static ReadOnlySpan<byte> TextOf(byte[] reply) => new RespReader(reply).Text();

    /// <summary>The elements of an array.</summary>
    public static byte[][] ElementsOf(ReadOnlySpan<byte> reply)
    {
        var reader = new RespReader(reply);
        reader.Number();
        return Split(reader.Rest);
    }

    /// <summary>The value after a name in an array of both, or a null.</summary>
    public static byte[] FieldOf(byte[] reply, ReadOnlySpan<byte> name)
    {
        byte[][] elements = ElementsOf(reply);
        for (int i = 0; i < elements.Length - 1; i += 2)
            if (TextOf(elements[i]).SequenceEqual(name)) return elements[i + 1];
        return NullArray(isResp3: false);
    }

    /// <summary>Replies that follow each other.</summary>
    public static byte[][] Split(ReadOnlySpan<byte> replies)
    {
        List<byte[]> each = [];
        for (var reader = new RespReader(replies); !reader.IsAtEnd;) each.Add(reader.Skip().ToArray());
        return [.. each];
    }
}
