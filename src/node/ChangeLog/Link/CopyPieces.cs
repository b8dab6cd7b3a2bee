// The reply to COPY, in the fields of a FieldWriter:
//
//   reply   token for the next request   pieces
//   piece   slots   stamp   is first   is last   keys   packed commands
using System;
using System.Collections.Generic;
using Hexad.Durability;
using Hexad.Wire;

namespace Hexad.ChangeLog;

/// <summary>A part of the copy of some slots.</summary>
/// <param name="Slots">Those that are copied together.</param>
/// <param name="Stamp">Their copy has all changes up to this stamp, and none above it.</param>
/// <param name="IsFirst">Their copy begins. One that was unfinished, of whichever slots, does not go on.</param>
/// <param name="IsLast">Their copy is complete.</param>
/// <param name="KeyCount">The keys that this piece completes.</param>
/// <param name="Commands">Whole commands in RESP, which select their databases.</param>
public sealed record CopyPiece(SlotRanges Slots, long Stamp, bool IsFirst, bool IsLast, int KeyCount, ReadOnlyMemory<byte> Commands);

/// <summary>How far a copy has come.</summary>
/// <param name="Missing">The slots that are not complete.</param>
/// <param name="Unfinished">The last piece, if others have to follow it.</param>
/// <param name="Token">Lets the source go on from here; 0 at the start.</param>
internal sealed record CopyPlace(SlotRanges Missing, CopyPiece? Unfinished = null, long Token = 0);

/// <summary>Pieces on the link. Both methods are for a worker.</summary>
internal static class CopyPieces
{
    /// <summary>Of a reply, packed or not. Values come in parts, so only the name of a key takes it beyond a few megabytes.</summary>
    public const int MaxBytes = 1 << 30;

    public static byte[] Encode(CopyPiece piece) => new FieldWriter().Text($"{piece.Slots}").Number(piece.Stamp).Flag(piece.IsFirst)
        .Flag(piece.IsLast).Number(piece.KeyCount).Packed(piece.Commands.Span).ToArray();

    /// <summary>Null if the bytes do not continue a copy from this place.</summary>
    public static (List<CopyPiece> Pieces, CopyPlace Next)? Decode(ReadOnlySpan<byte> reply, CopyPlace place)
    {
        var fields = new FieldReader(reply);
        place = place with { Token = fields.Stamp() };
        List<CopyPiece> pieces = [];
        for (int room = MaxBytes; fields.HasMore; room -= pieces[^1].Commands.Length)
        {
            var piece = new CopyPiece(
                fields.Ranges(), fields.Stamp(), fields.Flag(), fields.Flag(), fields.UpTo(int.MaxValue), fields.Unpacked(room));
            bool continues = place.Unfinished is { } before && before.Stamp == piece.Stamp && AreSame(before.Slots, piece.Slots);
            fields.Require((piece.IsFirst || continues) && piece is { Stamp: > 0, Slots.IsEmpty: false });
            fields.Require(piece.Slots.Without(place.Missing).IsEmpty && AreCommands(piece.Commands.Span));
            place = piece.IsLast ? new CopyPlace(place.Missing.Without(piece.Slots), Unfinished: null, place.Token)
                : place with { Unfinished = piece with { Commands = default } };
            pieces.Add(piece);
        }

        return fields.IsComplete ? (pieces, place) : null;
    }

    public static bool AreSame(SlotRanges one, SlotRanges other) => one.Without(other).IsEmpty && other.Without(one).IsEmpty;

    private static bool AreCommands(ReadOnlySpan<byte> bytes)
    {
        while (LinkProtocol.CommandLength(bytes) is > 0 and var length) bytes = bytes[length..];
        return bytes.IsEmpty;
    }
}
