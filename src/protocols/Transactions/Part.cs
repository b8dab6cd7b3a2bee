using System;
using System.Globalization;
using Hexad.Wire;

namespace Hexad.TransactionRules;

/// <summary>Names one attempt: one start of the client's node, and a number that it uses once until it ends.</summary>
public readonly record struct TransactionId(long Incarnation, long Number)
{
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Incarnation:x16}-{Number}");
}

/// <summary>Names the part of a transaction that is addressed to a slot.</summary>
public readonly record struct PartId(TransactionId Transaction, int Slot)
{
    public static PartId Read(ref FieldReader fields) => new(new TransactionId(fields.Number(), fields.Number()), fields.Slot());

    public FieldWriter Write(FieldWriter fields) => fields.Number(Transaction.Incarnation).Number(Transaction.Number).Number(Slot);
}

/// <summary>The encoded calls of a part. Only the node understands them, and it may derive a class that has them decoded.</summary>
public class Work(ReadOnlyMemory<byte> bytes)
{
    public ReadOnlyMemory<byte> Bytes => bytes;
}

/// <summary>What a transaction does on one shard.</summary>
/// <param name="Locks">What it reads and writes, in all its steps.</param>
/// <param name="Work">The calls of this step.</param>
/// <param name="Writes">Whether they must wait for the decision, and run only once.</param>
public sealed record Part(LockSet Locks, Work Work, bool Writes)
{
    private const int FieldBytes = 16;

    /// <summary>The slot to which its requests are addressed.</summary>
    public int Slot => Locks.Slot;

    /// <summary>Whether its calls are single ones of a pipeline, which need no common time.</summary>
    public bool IsPipelined { get; init; }

    /// <summary>About how much of a writer's own buffer it needs.</summary>
    internal int BufferedBytes => FieldBytes + Locks.Count * sizeof(long) + FieldWriter.BufferedBytes(Work.Bytes.Length);

    /// <summary>The work stays in the bytes that the fields are read from.</summary>
    internal static Part Read(ref FieldReader fields, ReadOnlyMemory<byte> bytes) =>
        new(LockSet.Read(ref fields), ReadWork(ref fields, bytes), fields.Flag()) { IsPipelined = fields.Flag() };

    /// <summary>Converts that of a <see cref="TransactionRecordKind.SlotIntent"/>. Like a pipeline, it runs at its lock's time.</summary>
    internal static Part ReadWithSlotsLocked(ref FieldReader fields, ReadOnlyMemory<byte> bytes) =>
        new(LockSet.ReadSlots(ref fields), ReadWork(ref fields, bytes), fields.Flag()) { IsPipelined = true };

    internal FieldWriter Write(FieldWriter fields) => Locks.Write(fields).Bytes(Work.Bytes).Flag(Writes).Flag(IsPipelined);

    private static Work ReadWork(ref FieldReader fields, ReadOnlyMemory<byte> bytes)
    {
        int length = fields.Bytes().Length;
        return new Work(bytes.Slice(fields.Position - length, length));
    }
}
