using System;
using Hexad.Core;
using Hexad.Wire;

namespace Hexad.TransactionRules;

/// <summary>What a shard stores of an open transaction. It is data: in the stream, the log and snapshots.</summary>
public abstract record TransactionRecord(PartId Id, UnixMs Time)
{
    private const int HeadBytes = 64;

    /// <summary>The stamp that its shard had in the log of changes; 0 while that is off, and then it is not stored.</summary>
    public long Stamp { get; init; }

    /// <summary>Null if the bytes are no record. The work of an intent stays in them.</summary>
    public static TransactionRecord? Decode(ReadOnlyMemory<byte> bytes)
    {
        var fields = new FieldReader(bytes.Span);
        var kind = (TransactionRecordKind)fields.Byte();
        (PartId id, UnixMs time) = (PartId.Read(ref fields), ReadTime(ref fields));
        TransactionRecord? record = kind switch
        {
            TransactionRecordKind.SlotIntent => new Intent(id, time, fields.Slot(), Part.ReadWithSlotsLocked(ref fields, bytes)),
            TransactionRecordKind.KeyIntent => new Intent(id, time, fields.Slot(), Part.Read(ref fields, bytes)),
            TransactionRecordKind.Decision => new Decision(id, time, fields.Slots()),
            _ => null,
        };
        if (record is not null && fields.HasMore) record = record with { Stamp = ReadStamp(ref fields) };
        return fields.IsComplete ? record : null;
    }

    public abstract FieldWriter Write();

    internal static UnixMs ReadTime(ref FieldReader fields)
    {
        long ms = fields.Number();
        fields.Require(ms is >= 0 and < long.MaxValue / 1000);
        return new UnixMs(ms);
    }

    internal static long ReadStamp(ref FieldReader fields)
    {
        long stamp = fields.Number();
        fields.Require(stamp is > 0 and < 1L << 52);
        return stamp;
    }

    private protected FieldWriter Begin(TransactionRecordKind kind, int moreBytes) =>
        Id.Write(new FieldWriter(HeadBytes + moreBytes).Byte((byte)kind)).Number(Time.Value);

    private protected FieldWriter End(FieldWriter fields) => Stamp == 0 ? fields : fields.Number(Stamp);
}

/// <summary>A prepared part, which runs if its coordinator decides so. It keeps its locks, which it has had since its time.</summary>
public sealed record Intent(PartId Id, UnixMs Time, int CoordinatorSlot, Part Part) : TransactionRecord(Id, Time)
{
    public override FieldWriter Write() =>
        End(Part.Write(Begin(TransactionRecordKind.KeyIntent, Part.BufferedBytes).Number(CoordinatorSlot)));
}

/// <summary>The coordinator has run its part, and the intents at the slots <paramref name="Others"/> must run too, at its time.</summary>
public sealed record Decision(PartId Id, UnixMs Time, int[] Others) : TransactionRecord(Id, Time)
{
    public override FieldWriter Write() => End(Begin(TransactionRecordKind.Decision, Others.Length * sizeof(int)).Slots(Others));
}

/// <summary>A record is stored under an id, or deleted if it is null.</summary>
public readonly record struct RecordChange(PartId Id, TransactionRecord? Record)
{
    /// <summary>If a part runs with the change: the stamps of its intent and of its decision, as far as they have one.</summary>
    public (long OfIntent, long OfDecision) Stamps { get; init; }
}
