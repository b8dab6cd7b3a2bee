using System;

namespace Hexad.Structures;

/// <summary>Reads <see cref="TimeSeries.Labels"/>. A name can occur more than once.</summary>
public ref struct LabelReader(ReadOnlySpan<byte> labels)
{
    private ElementReader _reader = new(labels);

    public ReadOnlySpan<byte> Name { get; private set; }

    public ReadOnlySpan<byte> Value { get; private set; }

    public static int CountOf(ReadOnlySpan<byte> labels)
    {
        int count = 0;
        for (var reader = new LabelReader(labels); reader.MoveNext();) count++;
        return count;
    }

    public bool MoveNext()
    {
        if (_reader.IsAtEnd) return false;
        Name = _reader.Bytes();
        Value = _reader.Bytes();
        return true;
    }

    /// <summary>Moves to the next label with this name.</summary>
    public bool MoveTo(scoped ReadOnlySpan<byte> name)
    {
        while (MoveNext())
            if (Name.SequenceEqual(name)) return true;
        return false;
    }
}
