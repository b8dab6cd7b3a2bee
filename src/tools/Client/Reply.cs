using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Core;

namespace Hexad.Client;

/// <summary>The types of replies in RESP2 and RESP3.</summary>
public enum ReplyKind
{
    /// <summary><c>+</c>: a simple string such as OK.</summary>
    Status,

    /// <summary><c>-</c> or <c>!</c>: an error.</summary>
    Error,

    /// <summary><c>:</c>: a signed 64-bit number.</summary>
    Integer,

    /// <summary><c>$</c>: a bulk string.</summary>
    Bulk,

    /// <summary><c>$-1</c>, <c>*-1</c> or <c>_</c>: null.</summary>
    Null,

    /// <summary><c>,</c>: a floating-point number, kept as the server wrote it.</summary>
    Double,

    /// <summary><c>#</c>: true or false; the integer is 1 or 0.</summary>
    Boolean,

    /// <summary><c>(</c>: an integer of any size, kept as text.</summary>
    BigNumber,

    /// <summary><c>=</c>: a verbatim string, with a format of three letters.</summary>
    Verbatim,

    /// <summary><c>*</c>.</summary>
    Array,

    /// <summary><c>~</c>.</summary>
    Set,

    /// <summary><c>%</c>: the elements are key, value, key, value, …</summary>
    Map,

    /// <summary><c>&gt;</c>: a message that is not the reply to a command.</summary>
    Push,

    /// <summary><c>|</c>: metadata about the following reply, in the form of a map.</summary>
    Attribute,
}

/// <summary>
/// A complete reply. Scalars have their bytes as they were received, without prefix and line end. Aggregates have elements; those of a map
/// are its keys and values alternately.
/// </summary>
public sealed class Reply
{
    private static readonly IReadOnlyList<Reply> NoElements = Array.Empty<Reply>();
    private readonly IEnumerable<ReadOnlyMemory<byte>>? _arriving;

    private Reply(
        ReplyKind kind, byte[] bytes, long integer, IReadOnlyList<Reply> elements, IEnumerable<ReadOnlyMemory<byte>>? arriving = null)
    {
        _arriving = arriving;
        Kind = kind;
        Bytes = bytes;
        Integer = integer;
        Elements = elements;
    }

    /// <summary>The type.</summary>
    public ReplyKind Kind { get; }

    /// <summary>The payload of a scalar; empty for aggregates and null.</summary>
    public byte[] Bytes { get; }

    /// <summary>The value of an integer, or 1 and 0 for true and false; otherwise 0.</summary>
    public long Integer { get; }

    /// <summary>The elements of an aggregate; empty for everything else.</summary>
    public IReadOnlyList<Reply> Elements { get; }

    /// <summary>
    /// The payload of a scalar in parts. For a long string that is still arriving, this is the only way to read it, and only once.
    /// </summary>
    public IEnumerable<ReadOnlyMemory<byte>> Parts => _arriving ?? [Bytes];

    /// <summary>The attribute that came before this reply, if one did.</summary>
    public Reply? Attribute { get; private init; }

    /// <summary>The format of a verbatim string, such as <c>txt</c>; otherwise empty.</summary>
    public string Format { get; private init; } = "";

    /// <summary>Whether this is an error.</summary>
    public bool IsError => Kind == ReplyKind.Error;

    /// <summary>Whether this is null.</summary>
    public bool IsNull => Kind == ReplyKind.Null;

    /// <summary>Whether this has elements instead of bytes.</summary>
    public bool IsAggregate => Kind is ReplyKind.Array or ReplyKind.Set or ReplyKind.Map or ReplyKind.Push or ReplyKind.Attribute;

    /// <summary>The payload as UTF-8 text.</summary>
    public string Text => LosslessUtf8.GetString(Bytes);

    /// <summary>Creates a scalar that is not a number.</summary>
    public static Reply Scalar(ReplyKind kind, byte[] bytes) => new(kind, bytes, 0, NoElements);

    /// <summary>Creates a scalar that is not a number.</summary>
    public static Reply Scalar(ReplyKind kind, string text) => Scalar(kind, LosslessUtf8.GetBytes(text));

    /// <summary>Creates a verbatim string.</summary>
    public static Reply Verbatim(string format, byte[] bytes) => new(ReplyKind.Verbatim, bytes, 0, NoElements) { Format = format };

    /// <summary>Creates a string whose bytes have not been received yet.</summary>
    public static Reply Arriving(IEnumerable<ReadOnlyMemory<byte>> parts) => new(ReplyKind.Bulk, [], 0, NoElements, parts);

    /// <summary>Creates an integer.</summary>
    public static Reply Number(long value) => new(ReplyKind.Integer, Encoding.ASCII.GetBytes(value.ToString()), value, NoElements);

    /// <summary>Creates a boolean.</summary>
    public static Reply Boolean(bool value) => new(ReplyKind.Boolean, [], value ? 1 : 0, NoElements);

    /// <summary>Creates a null.</summary>
    public static Reply Null() => new(ReplyKind.Null, [], 0, NoElements);

    /// <summary>Creates an aggregate.</summary>
    public static Reply Aggregate(ReplyKind kind, IReadOnlyList<Reply> elements) => new(kind, [], 0, elements);

    /// <summary>The same reply, with an attribute.</summary>
    public Reply With(Reply attribute) => new(Kind, Bytes, Integer, Elements) { Attribute = attribute, Format = Format };

    /// <summary>Whether the payload starts with these characters.</summary>
    public bool StartsWith(ReadOnlySpan<byte> prefix) => Bytes.AsSpan().StartsWith(prefix);

    /// <summary>The value of a key in a map, or in an array of keys and values; null if the key is missing.</summary>
    public Reply? Find(string key)
    {
        for (int i = 0; i + 1 < Elements.Count; i += 2)
        {
            if (Elements[i].Text == key) return Elements[i + 1];
        }

        return null;
    }
}
