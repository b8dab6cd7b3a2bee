using System;
using System.IO;

namespace Hexad.Structures;

/// <summary>
/// Saves a graph that belongs to no key, in parts, as it was when the saving began. Its owner passes on the calls of its guard. A part has
/// the items of <see cref="VectorPieces"/>: whether it is a string, its value or length in groups of 7 bits, and the bytes of a string.
/// </summary>
public sealed class VectorImage(VectorSets sets, nint root) : INodeGuard, IDisposable
{
    private const int PartBytes = 128 * 1024;

    private readonly NodeCapture _capture = sets.BeginCapture(root);
    private readonly ElementBuffer _items = new();
    private bool _isComplete;

    /// <summary>The next part; null after the last.</summary>
    public byte[]? Next()
    {
        if (_isComplete) return null;
        _items.Clear();
        _isComplete = _capture.Copy(_items, PartBytes);
        using var part = new MemoryStream(_items.Length);
        using var writer = new BinaryWriter(part);
        for (var items = new ModuleReader(_items.Bytes); !items.IsAtEnd;)
        {
            ModuleItem item = items.Next();
            writer.Write(item.Tag == ModuleTag.String);
            writer.Write7BitEncodedInt64(item.Tag == ModuleTag.String ? item.Bytes.Length : item.Signed);
            writer.Write(item.Bytes);
        }

        return part.ToArray();
    }

    /// <summary>Gives a part to a reader. Returns false if it is damaged.</summary>
    public static bool Load(VectorReader reader, VectorSet set, ReadOnlySpan<byte> part)
    {
        while (!part.IsEmpty)
        {
            bool isString = part[0] != 0;
            ulong number = 0;
            int at = 0;
            do
            {
                if (++at == part.Length) return false;
                number |= (part[at] & 0x7FUL) << (7 * (at - 1));
            }
            while (part[at] >= 0x80);
            part = part[(at + 1)..];
            if (isString && number > (ulong)part.Length) return false;
            if (!(isString ? reader.Take(set, part[..(int)number]) : reader.Take(set, number))) return false;
            if (isString) part = part[(int)number..];
        }

        return true;
    }

    /// <inheritdoc/>
    public void BeforeChange(nint node) => _capture.Take(node);

    /// <inheritdoc/>
    public void Dispose()
    {
        _capture.Dispose();
        _items.Dispose();
    }
}
