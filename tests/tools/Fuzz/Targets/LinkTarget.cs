using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving.Seam;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Fuzz.Targets;

/// <summary>
/// What a standby gets from its source, and the pages between the source's nodes. Each input is given to all decoders, also as the
/// content of a compressed part. A command that they accept is one for a server.
/// </summary>
internal sealed class LinkTarget : FuzzTarget
{
    private static readonly SlotRanges Slots = SlotRanges.Between(0, 99);
    private static readonly ChangePosition After = ChangePosition.EndOf(5), End = ChangePosition.EndOf(1000);

    public override string Name => "link";

    public override void Run(ReadOnlySpan<byte> bytes)
    {
        ReadReply(bytes);
        if (SourceDescription.Decode(bytes) is { } source)
            Must(SourceDescription.Decode(source.Encode()) == source, "a description changes when it is written and read");
        Must(!SourceProblem.OfError(new Endpoint("a", 1), Encoding.Latin1.GetString(bytes), NodeAdvice.ByHand).Text.Any(char.IsControl),
            "a raw error");
        if (PasswordFile.Parse(bytes, out _) is { } password) Must(!password.AsSpan().ContainsAny("\r\n\0"u8), "a password of two lines");
        ReadPage(bytes);
        ReadPage(PageOf(bytes));
        ReadPieces(bytes);
        ReadPieces(PiecesOf(bytes));
        _ = CopyRequest.Decode(bytes);
        _ = FetchRequest.Decode(bytes);
        var merged = new ChangePage<ReadOnlyMemory<byte>>(
            new PageRequest(SlotStamps.FromStart(Slots), After, End, 10, 1000), isSingleShard: false);
        long offeredBytes = 0;
        if (PageMessage.TryMerge(bytes.ToArray(), merged, ref offeredBytes)) Must(merged.Finish().Count <= 10, "a page is too long");
    }

    protected override IEnumerable<byte[]> OwnSeeds()
    {
        byte[] set = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$10\r\n0123456789\r\n"u8.ToArray();
        byte[] description = new SourceDescription(1, 2, true, KeyGroups.Known, 16, 3, 4, 5, 6, 7).Encode();
        byte[] record = [.. LinkRecord.Head(new FieldWriter(), 1), .. set];
        var store = new ChangeStore();
        long stamp = 0;
        byte[] changes = new FieldWriter().Step(ref stamp, ChangePosition.Of(6, 1, 1)).Bytes(record)
            .Step(ref stamp, ChangePosition.Of(7, 0, 1)).Bytes(LinkRecord.Of(new FieldWriter(), 0, new LargeChange("m", 1, 9))).ToArray();
        Must(LinkPages.Decode(PageOf(changes), Slots, After, 16) is { Changes.Count: 2 }, "the seed is no page");
        Must(CopyPieces.Decode(PiecesOf(set), new CopyPlace(Slots)) is { Pieces.Count: 1 }, "the seed is no piece");
        return
        [
            set, description, changes, PageOf(changes), PiecesOf([.. set, .. set]), new CopyRequest(1, Slots, 2, 3).Encode(),
            PageMessage.Encode(new FieldWriter(), [new(ChangePosition.Of(6, 1, 1), store.Add(record, []), record.Length)], store, End, 9),
            "$3\r\nabc\r\n"u8.ToArray(), "-LINKERA 7\r\n"u8.ToArray(), "+WAIT\r\n"u8.ToArray(), [0xFF, 0xFE, 65, 0, 13, 0, 10, 0],
        ];
    }

    private static byte[] PageOf(ReadOnlySpan<byte> changes) => new FieldWriter().Place(End).Number(9).Number(0).Packed(changes).ToArray();

    private static byte[] PiecesOf(ReadOnlySpan<byte> commands) =>
        [1, .. CopyPieces.Encode(new CopyPiece(SlotRanges.Between(0, 9), 7, IsFirst: true, IsLast: true, 1, commands.ToArray()))];

    // A whole reply is also one when it comes byte by byte.
    private static void ReadReply(ReadOnlySpan<byte> bytes)
    {
        LinkReply whole = new(1000), cut = new(1000);
        LinkReplyKind kind = whole.Add(bytes);
        if (kind == LinkReplyKind.Malformed) return;
        for (int i = 0; i < bytes.Length; i++)
            Must(cut.Add(bytes.Slice(i, 1)) == (i == bytes.Length - 1 ? kind : LinkReplyKind.Incomplete), "a reply depends on its cuts");
        if (kind == LinkReplyKind.Bulk) Must(whole.Body.Span.SequenceEqual(cut.Body.Span), "a body depends on its cuts");
    }

    private static void ReadPage(ReadOnlySpan<byte> bytes)
    {
        if (LinkPages.Decode(bytes, Slots, After, databases: 16) is not { } page) return;
        ChangePosition last = After;
        foreach (PulledChange change in page.Changes)
        {
            Must(change.Position > last && change.Position <= page.End && change.Position.Slot < 100, "a change is out of place");
            Must(change.Database is >= 0 and < 16, "a change has no database");
            if (page.Large is null || change != page.Changes[^1]) MustBeCommands(change.Command.Span);
            last = change.Position;
        }
    }

    private static void ReadPieces(ReadOnlySpan<byte> bytes)
    {
        foreach (CopyPiece piece in CopyPieces.Decode(bytes, new CopyPlace(Slots))?.Pieces ?? [])
        {
            Must(piece.Slots.Without(Slots).IsEmpty, "a piece has other slots");
            MustBeCommands(piece.Commands.Span);
        }
    }

    private static void MustBeCommands(ReadOnlySpan<byte> bytes)
    {
        for (var parser = new RequestParser(); !bytes.IsEmpty; bytes = bytes[parser.EndOf(parser.Count - 1)..])
        {
            parser.Reset();
            parser.Parse(bytes, new RequestLimits { MaxBulkLength = 1L << 40 });
            Must(parser.Count > 0, "a server would not take a command");
        }
    }
}
