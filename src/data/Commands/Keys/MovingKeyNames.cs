using System;

namespace Hexad.Commands;

/// <summary>The names that a move of keys to other key groups uses. A standby recognizes its writes only by these.</summary>
public static class MovingKeyNames
{
    private static ReadOnlySpan<byte> Parked => "}moving:"u8;

    /// <summary>Whether this is the record of a move, a parked key, or an original that is about to be deleted.</summary>
    public static bool IsTemporary(ReadOnlySpan<byte> name) => AfterNumber(name) is { IsEmpty: false } rest
        && (rest.StartsWith(Parked) || rest.SequenceEqual("}moved"u8) || rest.SequenceEqual("}key-groups-move"u8));

    /// <summary>KEY for <c>{{NUMBER}moving:KEY</c>; any other name as it is.</summary>
    public static ReadOnlySpan<byte> Unparked(ReadOnlySpan<byte> name) =>
        AfterNumber(name) is var rest && rest.StartsWith(Parked) ? rest[Parked.Length..] : name;

    private static ReadOnlySpan<byte> AfterNumber(ReadOnlySpan<byte> name) =>
        name.StartsWith("{{"u8) ? name[2..].TrimStart("0123456789"u8) : default;
}
