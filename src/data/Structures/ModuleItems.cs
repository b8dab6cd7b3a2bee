// The parts of a value that Redis keeps in a module are tagged items, as in RDB files:
//
//   item = tag u8, number 8 bytes          a float has its 32 bits in the lower half
//        | tag u8, length u32, bytes       a string, or a fragment of one
using System;
using System.Diagnostics.CodeAnalysis;

namespace Hexad.Structures;

/// <summary>The kinds of items. Those up to <see cref="String"/> have the numbers that they have in RDB files.</summary>
[SuppressMessage("Naming", "CA1720", Justification = "The items are named after their types.")]
public enum ModuleTag : byte
{
    End = 0,
    Signed = 1,
    Unsigned = 2,
    Float = 3,
    Double = 4,
    String = 5,

    /// <summary>Not in files: the beginning of a string, which the next item continues.</summary>
    Fragment = 6,

    /// <summary>In loaded values only, as their first item: the version of the encoding.</summary>
    Version = 7,

    /// <summary>In snapshots only: bytes that the row of the type needs to write commands. Files do not have them.</summary>
    Note = 8,

    /// <summary>In loaded values only: the length of the string whose fragments follow.</summary>
    Length = 9,
}

/// <summary>An item. Only the property that its tag names has a meaning.</summary>
[SuppressMessage("Naming", "CA1720", Justification = "The items are named after their types.")]
public readonly ref struct ModuleItem(ModuleTag tag, long bits, ReadOnlySpan<byte> bytes)
{
    public ModuleTag Tag => tag;

    public long Signed => bits;

    public ulong Unsigned => (ulong)bits;

    public float Float => BitConverter.Int32BitsToSingle((int)bits);

    public double Double => BitConverter.Int64BitsToDouble(bits);

    public ReadOnlySpan<byte> Bytes { get; } = bytes;
}

/// <summary>Adds items to a part.</summary>
[SuppressMessage("Naming", "CA1720", Justification = "The items are named after their types.")]
public readonly struct ModuleWriter(ElementBuffer into)
{
    public void Signed(long value) => Number(ModuleTag.Signed, value);

    public void Unsigned(ulong value) => Number(ModuleTag.Unsigned, (long)value);

    public void Float(float value) => Number(ModuleTag.Float, BitConverter.SingleToUInt32Bits(value));

    public void Double(double value) => Number(ModuleTag.Double, BitConverter.DoubleToInt64Bits(value));

    /// <summary>Adds a string, or the last bytes of one that began with fragments.</summary>
    public void String(ReadOnlySpan<byte> bytes)
    {
        into.Add((byte)ModuleTag.String);
        into.Add(bytes);
    }

    /// <summary>Adds bytes of a long string. More fragments may follow, also in later parts, and then <see cref="String"/>.</summary>
    public void Fragment(ReadOnlySpan<byte> bytes)
    {
        into.Add((byte)ModuleTag.Fragment);
        into.Add(bytes);
    }

    /// <summary>Adds a <see cref="ModuleTag.Note"/>.</summary>
    public void Note(ReadOnlySpan<byte> bytes)
    {
        into.Add((byte)ModuleTag.Note);
        into.Add(bytes);
    }

    /// <summary>Adds a number of any kind by its bits.</summary>
    public void Number(ModuleTag tag, long bits)
    {
        into.Add((byte)tag);
        into.Add(bits);
    }
}

/// <summary>Reads the items of a part.</summary>
public ref struct ModuleReader(ReadOnlySpan<byte> part)
{
    private ElementReader _reader = new(part);

    public readonly bool IsAtEnd => _reader.IsAtEnd;

    /// <summary>Reads the next item.</summary>
    public ModuleItem Next()
    {
        var tag = (ModuleTag)_reader.Byte();
        return tag is ModuleTag.String or ModuleTag.Fragment or ModuleTag.Note
            ? new(tag, 0, _reader.Bytes())
            : new(tag, _reader.Int64(), default);
    }
}
