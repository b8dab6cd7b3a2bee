using System;
using System.Globalization;

namespace Hexad.TransactionRules;

/// <summary>Names one attempt: the run of the client's node, and a number that this run uses once.</summary>
public readonly record struct TransactionId(long Run, long Number)
{
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Run:x16}-{Number}");
}

/// <summary>Names the part of a transaction that is addressed to a slot.</summary>
public readonly record struct PartId(TransactionId Transaction, int Slot)
{
    public static PartId Read(ref Unpacker fields) => new(new TransactionId(fields.Number(), fields.Number()), fields.Slot());

    public Packer Write(Packer fields) => fields.Number(Transaction.Run).Number(Transaction.Number).Number(Slot);
}

/// <summary>What a transaction does on one shard.</summary>
/// <param name="Shared">The slots that it only reads, ascending.</param>
/// <param name="Exclusive">The other slots, ascending.</param>
/// <param name="Work">The commands, which only the node understands.</param>
/// <param name="Writes">Whether they may change data.</param>
public sealed record Part(int[] Shared, int[] Exclusive, byte[] Work, bool Writes)
{
    /// <summary>The slot to which its messages are addressed.</summary>
    public int Slot => Exclusive.Length > 0 ? Exclusive[0] : Shared[0];

    public bool HasAny(Predicate<int> isMeant) => Array.Exists(Exclusive, isMeant) || Array.Exists(Shared, isMeant);

    /// <summary>Whether its locks allow a read, or a write, of a slot.</summary>
    public bool Covers(int slot, bool writes) =>
        Array.BinarySearch(Exclusive, slot) >= 0 || (!writes && Array.BinarySearch(Shared, slot) >= 0);

    internal bool HasSlotsOf(Part other) => Shared.SequenceEqual(other.Shared) && Exclusive.SequenceEqual(other.Exclusive);

    internal static Part Read(ref Unpacker fields)
    {
        var part = new Part(fields.Slots(), fields.Slots(), fields.Bytes().ToArray(), fields.Flag());
        fields.Require(part.Shared.Length + part.Exclusive.Length > 0);
        foreach (int slot in part.Shared) fields.Require(!part.Covers(slot, writes: true));
        return part;
    }

    internal Packer Write(Packer fields) => fields.Slots(Shared).Slots(Exclusive).Bytes(Work).Flag(Writes);
}
