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

/// <summary>What a page has of each change.</summary>
internal enum ChangeForm
{
    Entry,
    EntryWithArguments,

    /// <summary>A <see cref="LinkRecord"/>.</summary>
    Command,
}

/// <summary>Asks a member for changes.</summary>
internal sealed record FetchRequest(long Era, ChangeForm Form, PageRequest Page)
{
    public static FetchRequest? Decode(ReadOnlySpan<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        var request = new FetchRequest(fields.Stamp(), (ChangeForm)fields.UpTo((int)ChangeForm.Command), new PageRequest(
            SlotStamps.OfParsed(fields.Ranges()),
            fields.Place(), fields.Place(), fields.UpTo(LinkPages.MaxCount), fields.UpTo(ChangeRead.MaxBytes)));
        return fields.IsComplete && request.Page is { MaxCount: > 0, MaxBytes: > 0, Slots.IsEmpty: false } ? request : null;
    }

    public byte[] Encode() => new FieldWriter().Number(Era).Number((int)Form).Text($"{Page.Firsts}").Place(Page.After).Place(Page.End)
        .Number(Page.MaxCount).Number(Page.MaxBytes).ToArray();
}

/// <summary>A page on its way: its end, the bytes behind that, and each change with its position and what it counts for.</summary>
internal static class PageMessage
{
    /// <summary>The writer is left empty, for the next page.</summary>
    public static byte[] Encode(
        FieldWriter fields, IReadOnlyList<PlacedChange<StoredChange>> changes, ChangeStore store, ChangePosition end, long bytesBehind)
    {
        fields.Clear().Place(end).Number(bytesBehind);
        long stamp = 0;
        for (int i = 0; i < changes.Count; i++)
        {
            (ChangePosition position, StoredChange change, int bytes) = changes[i];
            fields.Step(ref stamp, position).Number(bytes - change.Length).Bytes(store[change]);
        }

        return fields.Take();
    }

    /// <summary>False if the bytes are malformed. Adds the bytes of all changes that the member has, in the page and behind it.</summary>
    public static bool TryMerge(byte[] bytes, ChangePage<ReadOnlyMemory<byte>> merged, ref long offeredBytes)
    {
        var fields = new FieldReader(bytes);
        merged.EndAt(fields.Place());
        offeredBytes += fields.Stamp();
        for (long stamp = 0; fields.HasMore;)
        {
            (ChangePosition position, int more) = (fields.Step(ref stamp), fields.UpTo(FileScan.MaxCommandBytes));
            int length = fields.Bytes().Length;
            merged.Add(new PlacedChange<ReadOnlyMemory<byte>>(position, bytes.AsMemory(fields.Position - length, length), length + more));
            offeredBytes += length + more;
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

    /// <summary>The position of a change, by its distance from the stamp of the one before.</summary>
    public static ChangePosition Step(this ref FieldReader fields, ref long stamp)
    {
        stamp += fields.Stamp();
        fields.Require(stamp <= ChangesModule.MaxStamp);
        return ChangePosition.Of(stamp, fields.Slot(), fields.UpTo(999_999_999));
    }

    public static FieldWriter Step(this FieldWriter fields, ref long stamp, ChangePosition position)
    {
        fields.Number(position.Stamp - stamp).Number(position.Slot).Number(position.Count);
        stamp = position.Stamp;
        return fields;
    }

    public static SlotRanges Ranges(this ref FieldReader fields)
    {
        fields.Require(SlotRanges.TryParse(fields.Text(), out SlotRanges? slots));
        return slots ?? SlotRanges.Empty;
    }
}
