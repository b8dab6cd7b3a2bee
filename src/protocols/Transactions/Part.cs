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

/// <summary>What a part may contain, by the nodes that have to read it. All parts of an attempt have the same format.</summary>
public enum PartFormat
{
    /// <summary>That of 0.4.0. It locks whole slots, each of its calls has one slot, and it runs at the time of its own lock.</summary>
    SlotLocks,

    /// <summary>It may lock keys, a call may have keys of several slots, and all parts run at one time.</summary>
    KeyLocks,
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
/// <param name="Format">Its encoding.</param>
public sealed record Part(LockSet Locks, Work Work, bool Writes, PartFormat Format)
{
    private const int FieldBytes = 16;

    /// <summary>The slot to which its requests are addressed.</summary>
    public int Slot => Locks.Slot;

    /// <summary>Whether its calls are single ones of a pipeline, which need no common time. It is not sent to 0.4.0.</summary>
    public bool IsPipelined { get; init; }

    /// <summary>About how much of a writer's own buffer it needs.</summary>
    internal int BufferedBytes => FieldBytes + Locks.Count * sizeof(long) + FieldWriter.BufferedBytes(Work.Bytes.Length);

    /// <summary>The work stays in the bytes that the fields are read from.</summary>
    internal static Part Read(ref FieldReader fields, ReadOnlyMemory<byte> bytes, PartFormat format)
    {
        var locks = LockSet.Read(ref fields, format);
        int length = fields.Bytes().Length;
        var work = new Work(bytes.Slice(fields.Position - length, length));
        return new Part(locks, work, fields.Flag(), format) { IsPipelined = format == PartFormat.KeyLocks && fields.Flag() };
    }

    internal FieldWriter Write(FieldWriter fields)
    {
        Locks.Write(fields, Format).Bytes(Work.Bytes).Flag(Writes);
        return Format == PartFormat.KeyLocks ? fields.Flag(IsPipelined) : fields;
    }
}
