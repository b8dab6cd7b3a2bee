using System;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The error replies of the commands for vector sets.</summary>
internal static class VectorErrors
{
    public static ReadOnlySpan<byte> Vector => "ERR invalid vector specification"u8;

    public static ReadOnlySpan<byte> AddOption => "ERR invalid option after element"u8;

    public static ReadOnlySpan<byte> SearchOption => "ERR syntax error in VSIM command"u8;

    public static ReadOnlySpan<byte> Option => "ERR invalid option"u8;

    public static ReadOnlySpan<byte> Ef => "ERR invalid EF"u8;

    public static ReadOnlySpan<byte> FilterEf => "ERR invalid FILTER-EF"u8;

    public static ReadOnlySpan<byte> Links => "ERR invalid M"u8;

    public static ReadOnlySpan<byte> Count => "ERR invalid COUNT"u8;

    public static ReadOnlySpan<byte> Epsilon => "ERR invalid EPSILON"u8;

    public static ReadOnlySpan<byte> OtherQuantization => "ERR asked quantization mismatch with existing vector set"u8;

    public static ReadOnlySpan<byte> OtherLinks => "ERR asked M value mismatch with existing vector set"u8;

    public static ReadOnlySpan<byte> NoProjection => "ERR cannot add projection to existing set without projection"u8;

    public static ReadOnlySpan<byte> NoElement => "ERR element not found in set"u8;

    public static ReadOnlySpan<byte> NoKey => "ERR key does not exist"u8;

    public static ReadOnlySpan<byte> SampleCount => "ERR COUNT value is not an integer"u8;

    public static ReadOnlySpan<byte> RangeCount => "ERR invalid COUNT value"u8;

    public static ReadOnlySpan<byte> RangeStart => "ERR invalid start range format"u8;

    public static ReadOnlySpan<byte> RangeEnd => "ERR invalid end range format"u8;

    public static ReadOnlySpan<byte> RangeReversed => "ERR '-' can only be used as first argument, '+' only as second"u8;

    public static string ProjectionTooLarge =>
        $"ERR REDUCE needs too large a matrix: the two dimensions may multiply to at most {VectorShape.MaxProjectionCells}";

    public static string FilterTooLong => $"ERR the FILTER expression has more than {AttributeFilter.MaxTokens} tokens";

    public static string Dimensions(int given, int ofSet) => $"ERR Vector dimension mismatch - got {given} but set has {ofSet}";

    public static string InputDimensions(int given, int ofSet) =>
        $"ERR Input dimension mismatch for projection - got {given} but projection expects {ofSet}";

    public static byte[] FilterSyntax(ReadOnlySpan<byte> rest) =>
        [.. "ERR syntax error in FILTER expression near: "u8, .. rest[..Math.Min(rest.Length, 1024)]];
}
