// The reply to PULL, in the fields of a FieldWriter:
//
//   page     end   source's stamp   bytes behind   packed changes
//   change   stamp minus the one before   slot   count   record, with its length
//   record   2 × database       the command in RESP
//            2 × database + 1   member   ticket   length         a large change, which PART fetches
using System;
using System.Collections.Generic;
using Hexad.ChangeRules;
using Hexad.Durability;
using Hexad.Wire;

namespace Hexad.ChangeLog;

/// <summary>A change of the source: one command in RESP.</summary>
public readonly record struct PulledChange(ChangePosition Position, int Database, ReadOnlyMemory<byte> Command);

/// <summary>The next changes of some slots.</summary>
/// <param name="Changes">In the order of their positions.</param>
/// <param name="End">They are all up to this position, which may lie within a stamp.</param>
/// <param name="SourceStamp">The present stamp of the source.</param>
/// <param name="BytesBehind">An estimate of the changes after the end.</param>
public sealed record PulledPage(IReadOnlyList<PulledChange> Changes, ChangePosition End, long SourceStamp, long BytesBehind);

/// <summary>A change that stays in the file of a member until a standby fetches it in parts.</summary>
internal sealed record LargeChange(string Member, long Ticket, int Length);

/// <summary>A page as it has arrived. If it has a large change, that is its last one, and has no command yet.</summary>
internal sealed record ArrivedPage(List<PulledChange> Changes, ChangePosition End, long SourceStamp, long BytesBehind, LargeChange? Large);

/// <summary>A change as a member encodes it for a standby.</summary>
internal static class LinkRecord
{
    /// <summary>What precedes the command.</summary>
    public static ReadOnlySpan<byte> Head(FieldWriter fields, int database) => fields.Clear().Number(2L * database).Written;

    public static ReadOnlySpan<byte> Of(FieldWriter fields, int database, LargeChange change) =>
        fields.Clear().Number(2L * database + 1).Text(change.Member).Number(change.Ticket).Number(change.Length).Written;
}

/// <summary>Pages on the link. Both methods are for a worker.</summary>
internal static class LinkPages
{
    /// <summary>The most changes in a page.</summary>
    public const int MaxCount = 50_000;

    /// <summary>A page ends with the change that reaches its limit, and positions do not count for that.</summary>
    public const int MaxBytes = ChangeRead.MaxBytes + LargeChanges.PartBytes + (MaxCount + 1) * MaxFieldBytes;

    private const int MaxFieldBytes = 32, MaxMemberLength = 64;

    /// <summary>The writer is used as a buffer.</summary>
    public static byte[] Encode(ReadResult result, FieldWriter changes)
    {
        changes.Clear();
        long stamp = 0;
        foreach (PlacedChange<ReadOnlyMemory<byte>> change in result.Changes)
            changes.Step(ref stamp, change.Position).Bytes(change.Change.Span);
        return new FieldWriter().Place(result.End).Number(result.Stamp).Number(result.BytesBehind).Packed(changes.Written).ToArray();
    }

    /// <summary>Null if the bytes are no page of these slots behind this position.</summary>
    public static ArrivedPage? Decode(ReadOnlySpan<byte> reply, SlotRanges slots, ChangePosition after, int databases)
    {
        var head = new FieldReader(reply);
        var page = new ArrivedPage([], head.Place(), head.Stamp(), head.Stamp(), Large: null);
        byte[] bytes = head.Unpacked(MaxBytes);
        if (!head.IsComplete || page.End < after || page.End > ChangePosition.EndOf(page.End.Stamp)) return null;
        var fields = new FieldReader(bytes);
        for (long stamp = 0; fields.HasMore;)
        {
            ChangePosition position = fields.Step(ref stamp);
            var record = new FieldReader(fields.Bytes());
            int kind = record.Below(2 * databases), length = 0;
            fields.Require(position > after && position <= page.End && position.Count > 0 && slots.Has(position.Slot));
            fields.Require(page.Changes.Count < MaxCount && page.Large is null);
            if (kind % 2 == 1)
            {
                page = page with { Large = new LargeChange(record.Text(), record.Stamp(), record.UpTo(FileScan.MaxCommandBytes)) };
                fields.Require(page.Large is { Length: > 0, Member.Length: <= MaxMemberLength });
            }
            else
            {
                ReadOnlySpan<byte> command = record.Rest();
                fields.Require((length = command.Length) > 0 && LinkProtocol.CommandLength(command) == length);
            }

            fields.Require(record.IsComplete);
            page.Changes.Add(new PulledChange(after = position, kind / 2, bytes.AsMemory(fields.Position - length, length)));
        }

        return fields.IsComplete ? page : null;
    }
}
