using System;
using System.Collections.Generic;
using Hexad.ChangeRules;
using Hexad.Durability;
using Hexad.Wire;

namespace Hexad.ChangeLog;

/// <summary>Asks a member what its files cover.</summary>
/// <param name="Era">That of the reader.</param>
/// <param name="From">The first stamp that matters.</param>
internal sealed record SurveyRequest(long Era, long From)
{
    /// <summary>The greatest era that a primary has named. Each primary enters it.</summary>
    public long NewestEra { get; init; }

    /// <summary>A primary closes this stamp, and responds when its file says so.</summary>
    public long Wanted { get; init; }

    /// <summary>A primary responds when it has written above this stamp; 0: at once.</summary>
    public long WrittenAbove { get; init; }

    public static SurveyRequest? Decode(ReadOnlySpan<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        var request = new SurveyRequest(fields.Stamp(), fields.Stamp())
        {
            NewestEra = fields.Stamp(),
            Wanted = fields.Stamp(),
            WrittenAbove = fields.Stamp(),
        };
        return fields.IsComplete ? request : null;
    }

    public byte[] Encode() => new FieldWriter().Number(Era).Number(From).Number(NewestEra).Number(Wanted).Number(WrittenAbove).ToArray();
}

/// <summary>What a member knows.</summary>
/// <param name="Era">That of its shard; 0 if the log is off there.</param>
/// <param name="Stamp">Its present stamp.</param>
/// <param name="Written">No write of its shard has a greater one.</param>
/// <param name="IsIndexed">False if its files may cover more.</param>
/// <param name="Covers">What they cover.</param>
internal sealed record Survey(long Era, long Stamp, long Written, bool IsIndexed, IReadOnlyList<Cover> Covers)
{
    public static Survey? Decode(ReadOnlySpan<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        List<Cover> covers = [];
        var survey = new Survey(fields.Stamp(), fields.Stamp(), fields.Stamp(), fields.Flag(), covers);
        for (int count = fields.Count(); count > 0; count--)
        {
            (int run, SlotRanges slots) = (fields.Below(int.MaxValue), fields.Ranges());
            covers.Add(new Cover(run, slots, fields.Stamp(), fields.Stamp(), fields.Stamp(), fields.Number()));
        }

        return fields.IsComplete ? survey : null;
    }

    public byte[] Encode()
    {
        FieldWriter fields = new FieldWriter().Number(Era).Number(Stamp).Number(Written).Flag(IsIndexed).Number(Covers.Count);
        foreach (Cover it in Covers)
            fields.Number(it.Run).Text($"{it.Slots}").Number(it.After).Number(it.First).Number(it.Through).Number(it.Until);
        return fields.ToArray();
    }
}

/// <summary>Asks a member for changes.</summary>
internal sealed record FetchRequest(long Era, bool WithArguments, PageRequest Page)
{
    public static FetchRequest? Decode(ReadOnlySpan<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        var request = new FetchRequest(fields.Stamp(), fields.Flag(), new PageRequest(
            fields.Ranges(), fields.Place(), fields.Place(), fields.UpTo(StreamCall.MaxCount), fields.UpTo(ChangeRead.MaxBytes)));
        return fields.IsComplete && request.Page is { MaxCount: > 0, MaxBytes: > 0, Slots.IsEmpty: false } ? request : null;
    }

    public byte[] Encode() => new FieldWriter().Number(Era).Flag(WithArguments).Text($"{Page.Slots}").Place(Page.After).Place(Page.End)
        .Number(Page.MaxCount).Number(Page.MaxBytes).ToArray();
}

/// <summary>A page on its way: its end, and each change as its position and its entry in RESP.</summary>
internal static class PageMessage
{
    public static byte[] Encode(ChangePage<ReadOnlyMemory<byte>> page)
    {
        IReadOnlyList<PlacedChange<ReadOnlyMemory<byte>>> changes = page.Finish();
        FieldWriter fields = new FieldWriter().Place(page.End);
        foreach (PlacedChange<ReadOnlyMemory<byte>> change in changes) fields.Place(change.Position).Bytes(change.Change);
        return fields.ToArray();
    }

    /// <summary>False if the bytes are malformed.</summary>
    public static bool TryMerge(byte[] bytes, ChangePage<ReadOnlyMemory<byte>> merged)
    {
        var fields = new FieldReader(bytes);
        merged.EndAt(fields.Place());
        while (fields.HasMore)
        {
            (ChangePosition position, int length) = (fields.Place(), fields.Bytes().Length);
            merged.Add(new PlacedChange<ReadOnlyMemory<byte>>(position, bytes.AsMemory(fields.Position - length, length), length));
        }

        return fields.IsComplete;
    }
}

internal static class Fields
{
    public static long Stamp(this ref FieldReader fields)
    {
        long stamp = fields.Number();
        fields.Require(stamp is >= 0 and <= ChangesModule.MaxStamp + 1);
        return stamp;
    }

    public static ChangePosition Place(this ref FieldReader fields) => new(fields.Stamp(), fields.Stamp());

    public static FieldWriter Place(this FieldWriter fields, ChangePosition position) =>
        fields.Number(position.Stamp).Number(position.Number);

    public static SlotRanges Ranges(this ref FieldReader fields)
    {
        fields.Require(SlotRanges.TryParse(fields.Text(), out SlotRanges? slots));
        return slots ?? SlotRanges.Empty;
    }
}
