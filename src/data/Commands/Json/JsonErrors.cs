using System;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The error replies of the JSON commands. As in Redis, some have no error code.</summary>
internal static class JsonErrors
{
    public static ReadOnlySpan<byte> OtherType => "Existing key has wrong Redis type"u8;
    public static ReadOnlySpan<byte> NoKey => "ERR could not perform this operation on a key that doesn't exist"u8;
    public static ReadOnlySpan<byte> NotAtRoot => "ERR new objects must be created at the root"u8;
    public static ReadOnlySpan<byte> NoPath => "ERR Path does not exist"u8;
    public static ReadOnlySpan<byte> NoNumber => "ERR Path does not exist or does not contains a number"u8;
    public static ReadOnlySpan<byte> NoBoolean => "ERR Path does not exist or not a bool"u8;
    public static ReadOnlySpan<byte> NoString => "ERR Path does not exist or not a string"u8;
    public static ReadOnlySpan<byte> NoArray => "ERR Path does not exist or not an array"u8;
    public static ReadOnlySpan<byte> NoObject => "ERR Path does not exist or not an object"u8;
    public static ReadOnlySpan<byte> ExpectedString => "WRONGTYPE wrong type of path value - expected string"u8;
    public static ReadOnlySpan<byte> ExpectedArray => "WRONGTYPE wrong type of path value - expected array"u8;
    public static ReadOnlySpan<byte> ExpectedObject => "WRONGTYPE wrong type of path value - expected object"u8;
    public static ReadOnlySpan<byte> IndefinitePath => "Err wrong static path"u8;
    public static ReadOnlySpan<byte> NoElement => "ERR array index out of range"u8;
    public static ReadOnlySpan<byte> OutOfBounds => "ERR index out of bounds"u8;
    public static ReadOnlySpan<byte> NotAnInteger => "Couldn't parse as integer"u8;
    public static ReadOnlySpan<byte> BadOperand => "bad input number"u8;
    public static ReadOnlySpan<byte> Overflow => "ERR numeric overflow"u8;
    public static ReadOnlySpan<byte> NotFinite => "ERR result is not a number"u8;
    public static ReadOnlySpan<byte> TooDeep => "ERR recursion limit exceeded"u8;
    public static ReadOnlySpan<byte> BadPrecision => "ERR invalid FPHA type"u8;
    public static ReadOnlySpan<byte> BadInputFormat => "ERR wrong format"u8;
    public static ReadOnlySpan<byte> Bson => "ERR FORMAT BSON is not supported"u8;
    public static ReadOnlySpan<byte> BadReplyFormat => "ERR wrong reply format"u8;
    public static ReadOnlySpan<byte> FormatNeedsResp3 => "ERR FORMAT argument is not supported on RESP2"u8;
    public static ReadOnlySpan<byte> FormatNeedsJsonPath => "Legacy paths are supported only with FORMAT STRINGS"u8;
    public static ReadOnlySpan<byte> TooLarge => "ERR the document would exceed the size limit of 500 MB"u8;
    public static ReadOnlySpan<byte> ReplyTooLarge => "ERR the reply would exceed the size limit of 1000 MB"u8;

    public static ReadOnlySpan<byte> Of(SearchFault fault) => fault == SearchFault.TooMuchWork
        ? "ERR the path takes too many steps or has too many matches for the size of the document"u8
        : "ERR the regular expression is too large or has unsupported syntax"u8;

    public static string Of(in PathParser parser) => $"Error occurred at position {parser.Position}, {parser.Fault}";

    /// <summary>The error for a text that was read up to a fault.</summary>
    public static string Of(JsonFault fault, ReadOnlySpan<byte> read, JsonPrecision precision, string code)
    {
        if (fault == JsonFault.NotUtf8) return "Couldn't parse as UTF-8 string";
        if (fault == JsonFault.TooLarge) return System.Text.Encoding.ASCII.GetString(TooLarge);
        string what = fault switch
        {
            JsonFault.TooDeep => "recursion limit exceeded",
            JsonFault.EndInValue => "EOF while parsing a value",
            JsonFault.EndInString => "EOF while parsing a string",
            JsonFault.EndInArray => "EOF while parsing a list",
            JsonFault.EndInMap => "EOF while parsing an object",
            JsonFault.NoValue => "expected value",
            JsonFault.NoKeyword => "expected ident",
            JsonFault.NoName => "key must be a string",
            JsonFault.NoColon => "expected `:`",
            JsonFault.NoCommaInArray => "expected `,` or `]`",
            JsonFault.NoCommaInMap => "expected `,` or `}`",
            JsonFault.TrailingComma => "trailing comma",
            JsonFault.TrailingText => "trailing characters",
            JsonFault.BadNumber => "invalid number",
            JsonFault.NumberOutOfRange => "number out of range",
            JsonFault.BeyondPrecision =>
                "value out of range for " + (precision == JsonPrecision.Bf16 ? "BF16" : precision == JsonPrecision.Fp16 ? "F16" : "F32"),
            JsonFault.ControlCharacter => @"control character (\u0000-\u001F) found while parsing a string",
            JsonFault.BadEscape => "invalid escape",
            JsonFault.LoneSurrogate => "lone leading surrogate in hex escape",
            JsonFault.UnfinishedSurrogate => "unexpected end of hex escape",
            _ => throw new ArgumentOutOfRangeException(nameof(fault)),
        };
        return $"{code}{what} at line {read.Count((byte)'\n') + 1} column {read.Length - read.LastIndexOf((byte)'\n') - 1}";
    }
}
