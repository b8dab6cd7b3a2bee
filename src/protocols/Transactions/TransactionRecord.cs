using System;
using Hexad.Core;

namespace Hexad.TransactionRules;

/// <summary>What a shard stores of an open transaction. It is data: in the stream, the log and snapshots.</summary>
public abstract record TransactionRecord(PartId Id, UnixMs Time)
{
    private protected const int IntentKind = 1, DecisionKind = 2;

    /// <summary>Null if the bytes are no record.</summary>
    public static TransactionRecord? Decode(ReadOnlySpan<byte> bytes)
    {
        var fields = new Unpacker(bytes);
        (long kind, PartId id, var time) = (fields.Number(), PartId.Read(ref fields), new UnixMs(fields.Number()));
        fields.Require(time.Value is >= 0 and < long.MaxValue / 1000);
        TransactionRecord? record = kind switch
        {
            IntentKind => new Intent(id, time, fields.Slot(), Part.Read(ref fields)),
            DecisionKind => new Decision(id, time, fields.Slots()),
            _ => null,
        };
        return fields.IsComplete ? record : null;
    }

    public abstract byte[] Encode();

    private protected Packer Begin(int kind) => Id.Write(new Packer().Number(kind)).Number(Time.Value);
}

/// <summary>A part that runs if its home decides so. It keeps its slots locked, and sees expiration as at its time.</summary>
public sealed record Intent(PartId Id, UnixMs Time, int HomeSlot, Part Part) : TransactionRecord(Id, Time)
{
    public override byte[] Encode() => Part.Write(Begin(IntentKind).Number(HomeSlot)).ToArray();
}

/// <summary>The home has run its part, and the intents at the slots <paramref name="Others"/> must run too.</summary>
public sealed record Decision(PartId Id, UnixMs Time, int[] Others) : TransactionRecord(Id, Time)
{
    public override byte[] Encode() => Begin(DecisionKind).Slots(Others).ToArray();
}

/// <summary>A record is stored under an id, or deleted if it is null.</summary>
public readonly record struct RecordChange(PartId Id, TransactionRecord? Record);
