using System;

namespace Hexad.Commands;

/// <summary>The errors of XNACK and of the commands for idempotent producers, with the texts that clients know from Redis.</summary>
internal static class StreamCallErrors
{
    public static ReadOnlySpan<byte> IdempotenceWithId => "ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs"u8;
    public static ReadOnlySpan<byte> IdempotenceTwice => "ERR syntax error, IDMP/IDMPAUTO specified multiple times"u8;
    public static ReadOnlySpan<byte> EmptyProducerOfAuto => "ERR syntax error, IDMPAUTO requires a non-empty producer ID"u8;
    public static ReadOnlySpan<byte> EmptyProducerOfIdmp => "ERR syntax error, IDMP requires a non-empty producer ID"u8;
    public static ReadOnlySpan<byte> EmptyNameOfIdmp => "ERR syntax error, IDMP requires a non-empty idempotent ID"u8;
    public static ReadOnlySpan<byte> EmptyProducer => "ERR producer ID must be non-empty"u8;
    public static ReadOnlySpan<byte> EmptyName => "ERR idempotent ID must be non-empty"u8;
    public static ReadOnlySpan<byte> NoSuchEntry => "ERR No such message in stream"u8;
    public static ReadOnlySpan<byte> NameTaken => "ERR IID already exists for this producer with a different stream ID"u8;
    public static ReadOnlySpan<byte> NoLimits => "ERR At least one parameter must be specified"u8;
    public static ReadOnlySpan<byte> DurationTwice => "ERR IDMP-DURATION specified multiple times"u8;
    public static ReadOnlySpan<byte> SizeTwice => "ERR IDMP-MAXSIZE specified multiple times"u8;
    public static ReadOnlySpan<byte> DurationRange => "ERR IDMP-DURATION must be between 1 and 86400 seconds"u8;
    public static ReadOnlySpan<byte> SizeRange => "ERR IDMP-MAXSIZE must be between 1 and 10000 entries"u8;
    public static ReadOnlySpan<byte> ReleaseMode => "ERR mode must be SILENT, FAIL, or FATAL"u8;
    public static ReadOnlySpan<byte> IdCountNotPositive => "ERR numids must be a positive integer"u8;
    public static ReadOnlySpan<byte> IdCountMismatch => "ERR number of IDs doesn't match numids"u8;
    public static ReadOnlySpan<byte> NoIds => "ERR syntax error, expected IDS keyword"u8;
    public static ReadOnlySpan<byte> NegativeRetryCount => "ERR Invalid RETRYCOUNT value, must be >= 0"u8;

    public static byte[] OptionOfXNack(ReadOnlySpan<byte> option) =>
        [.. "ERR Unrecognized XNACK option '"u8, .. ErrorReplies.UpToZero(option), .. "'"u8];
}
