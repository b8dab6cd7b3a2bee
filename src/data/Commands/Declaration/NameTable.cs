// A perfect hash table from command names to rows: the generator finds a seed for which each name has a slot of its own.
//
// A look-up packs the name in lower case, hashes it, loads one row, and compares four words and the length. A name that is not a command
// finds an empty slot, or does not match. There are no chains and no probing.
using System;
using Hexad.Core;

namespace Hexad.Commands;

/// <summary>The commands of a server, or the subcommands of one command, by name.</summary>
public sealed class NameTable
{
    private readonly CommandRow?[] slots;
    private readonly CommandRow[] rows;
    private readonly ulong seed;
    private readonly int shift;

    /// <param name="seed">What the generator found for exactly these names.</param>
    /// <param name="shift">64 minus the logarithm of the number of slots.</param>
    public NameTable(ulong seed, int shift, params CommandRow[] rows)
    {
        this.seed = seed;
        this.shift = shift;
        this.rows = rows;
        slots = new CommandRow?[1 << (64 - shift)];
        foreach (CommandRow row in rows)
        {
            int slot = row.Packed.Slot(seed, shift);
            Invariant.That(slots[slot] is null);
            slots[slot] = row;
        }
    }

    /// <summary>All rows.</summary>
    public ReadOnlySpan<CommandRow> Rows => rows;

    /// <summary>Finds a row by name, ignoring case; null if there is none.</summary>
    public CommandRow? Find(ReadOnlySpan<byte> name)
    {
        if ((uint)(name.Length - 1) >= PackedName.ShortBytes)
            return FindLong(name);
        ulong argument = PackedName.OfShort(name);
        CommandRow? row = slots[PackedName.SlotOfShort(argument, seed, shift)];
        return row is not null && row.IsNamed(argument, name.Length) ? row : null;
    }

    private CommandRow? FindLong(ReadOnlySpan<byte> name)
    {
        if ((uint)(name.Length - 1) >= PackedName.MaxBytes)
            return null;
        PackedName packed = PackedName.Of(name);
        CommandRow? row = slots[packed.Slot(seed, shift)];
        return row is not null && row.IsNamed(packed, name.Length) ? row : null;
    }
}
