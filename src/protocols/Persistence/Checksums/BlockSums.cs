using System;
using System.Buffers.Text;
using System.Collections.Generic;
using System.Text;
using Hexad.Core;
using Hexad.Wire;

namespace Hexad.Persistence.Checksums;

/// <summary>A range of a file, and its checksum.</summary>
public readonly record struct Block(long Offset, int Length, ulong Crc)
{
    public long End => Offset + Length;

    private static ReadOnlySpan<byte> Prefix => "#CHANGES-SUM:"u8;

    /// <summary>Reads what <see cref="ToLine"/> returns; null for any other annotation.</summary>
    public static Block? OfLine(ReadOnlySpan<byte> line)
    {
        if (!line.StartsWith(Prefix)) return null;
        line = line[Prefix.Length..];
        return TryTake(ref line, out ulong offset) && TryTake(ref line, out ulong length) && TryTake(ref line, out ulong crc)
            && offset <= long.MaxValue / 2 && length is > 0 and <= BlockSums.BlockBytes ? new Block((long)offset, (int)length, crc) : null;
    }

    /// <summary>An annotation for a later place in the same file.</summary>
    public byte[] ToLine() => [.. Prefix, .. Encoding.ASCII.GetBytes($"{Offset:x}:{Length:x}:{Crc:x16}\r\n")];

    private static bool TryTake(ref ReadOnlySpan<byte> line, out ulong number)
    {
        if (!Utf8Parser.TryParse(line, out number, out int digits, 'x') || digits == line.Length) return false;
        line = line[(digits + 1)..];
        return true;
    }
}

/// <summary>The checksums of a file, from the bytes that the writer had in memory, or else from its first scan.</summary>
public sealed class BlockSums
{
    // Short enough for one step of the node, and for the heap of small objects.
    public const int BlockBytes = 32 << 10;

    // By offset. While the start of the file is being scanned, the writer already adds to its end.
    private readonly List<Block> _blocks = [];

    public long End => _blocks is [.., var last] ? last.End : 0;

    public void Add(long offset, ReadOnlySpan<byte> bytes)
    {
        for (int at = offset >= End ? _blocks.Count - 1 : IndexOf(offset); !bytes.IsEmpty;)
        {
            if (at < 0 || _blocks[at].End != offset || offset % BlockBytes == 0) _blocks.Insert(++at, new Block(offset, 0, 0));
            Block block = _blocks[at];
            int length = Math.Min(bytes.Length, BlockBytes - (int)(offset % BlockBytes));
            _blocks[at] = new Block(block.Offset, block.Length + length, Crc64.Continue(block.Crc, bytes[..length]));
            bytes = bytes[length..];
            offset += length;
        }
    }

    /// <summary>The block that has a byte, or null.</summary>
    public Block? At(long offset) => IndexOf(offset) is >= 0 and var at && offset < _blocks[at].End ? _blocks[at] : null;

    public void Write(FieldWriter fields)
    {
        fields.Number(_blocks.Count);
        foreach (Block block in _blocks) fields.Number(block.Offset).Number(block.Length).Number(unchecked((long)block.Crc));
    }

    public void Read(ref FieldReader fields)
    {
        for (int count = fields.Count(); count > 0; count--)
            _blocks.Add(new Block(fields.Number(), fields.UpTo(BlockBytes), unchecked((ulong)fields.Number())));
    }

    // The last block that begins at or before an offset, or -1.
    private int IndexOf(long offset)
    {
        int low = 0;
        for (int high = _blocks.Count; low < high;)
        {
            int middle = (low + high) / 2;
            if (_blocks[middle].Offset <= offset) low = middle + 1;
            else high = middle;
        }

        return low - 1;
    }
}
