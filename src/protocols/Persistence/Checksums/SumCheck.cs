// Verifies a file of commands while it is read in pieces of any size.
//
// It finds each RunningSum by its text and without parsing commands, since a damaged length hides all that follows from a parser. A line
// counts only at the offset that it names. So a line that an editor has moved is no checksum. A sum covers the file from its start: one
// that matches overrules all before it. Where none follows, only a parser can tell a wrong sum from a value that names its own offset.
//
// Files of release 0.6.0 have only the Blocks that the log of changes notes. Those count where no RunningSum covers them.
using System;
using System.Buffers.Text;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Persistence.Checksums;

/// <summary>A range of a file that differs from what was written, and the bit in it if only one differs.</summary>
public sealed record WrongSum(long From, long To, long? FlippedBit = null)
{
    public long? FlippedByte => FlippedBit / 8;

    public override string ToString() =>
        $"has a wrong checksum between bytes {From} and {To}" + (FlippedByte is { } at ? $": a bit of byte {at} has flipped" : "");
}

/// <summary>Compares one file with the checksums in it.</summary>
public sealed class SumCheck
{
    private readonly Dictionary<long, Block> _notedBlocks = [];
    private readonly BlockSums _blocks = new();
    private long _blocksNotedTo;
    private long _lastWrongOffset;

    // The greatest offset in the sums that the parser has found, wherever they are now.
    private long _sumsNotedTo;

    // The last bytes, in which a line may have begun.
    private byte[] _tail = [];
    private RunningSum _beforeTail;

    /// <summary>The sum of all pieces so far.</summary>
    public RunningSum Sum => _beforeTail.After(_tail);

    /// <summary>The offset of the last sum that matches; 0 without one.</summary>
    public long VerifiedTo { get; private set; }

    /// <summary>The range up to the first sum after that; null if there is none.</summary>
    public WrongSum? Wrong { get; private set; }

    /// <summary>The noted blocks that the pieces have not confirmed. The caller reads them again, and compares them.</summary>
    /// <param name="allowsEdits">Whether to leave out those before a sum that an editor has moved, since they have moved too.</param>
    public IEnumerable<Block> UnconfirmedBlocks(bool allowsEdits)
    {
        long coveredTo = allowsEdits ? Math.Max(VerifiedTo, _sumsNotedTo) : VerifiedTo;
        return _notedBlocks.Values.Where(block => block.End > coveredTo && _blocks.At(block.Offset) != block);
    }

    /// <summary><see cref="Wrong"/>, unless a parser that has read whole commands up to an offset shows it to be text in values.</summary>
    public WrongSum? WrongOutsideValues(long parsedTo)
    {
        bool isInValues = _lastWrongOffset < parsedTo && _sumsNotedTo <= VerifiedTo;
        // A flipped bit in a length can make a value end right behind the last sum.
        return isInValues && Wrong is { FlippedByte: null } ? null : Wrong;
    }

    /// <summary>Takes the next bytes of the file.</summary>
    public void Add(ReadOnlySpan<byte> piece)
    {
        RunningSum before = Sum;
        Search(_beforeTail, [.. _tail, .. piece[..Math.Min(piece.Length, RunningSum.MaxLineBytes)]]);
        if (piece.Length > RunningSum.MaxLineBytes) Search(before, piece);
        if (_blocksNotedTo > VerifiedTo) _blocks.Add(before.Length, piece);
    }

    /// <summary>Takes an annotation that a parser has found. The note of a block could also be the text of a value.</summary>
    public void TakeAnnotation(ReadOnlySpan<byte> line)
    {
        if (line.StartsWith(RunningSum.Prefix) && Utf8Parser.TryParse(line[RunningSum.Prefix.Length..], out long offset, out _, 'x'))
            _sumsNotedTo = Math.Max(_sumsNotedTo, offset);
        if (Block.OfLine(line) is not { } block || block.End <= VerifiedTo) return;
        _notedBlocks[block.Offset] = block;
        _blocksNotedTo = block.End;
    }

    private void Search(RunningSum before, ReadOnlySpan<byte> bytes)
    {
        int at = bytes.LastIndexOf(RunningSum.Prefix);
        if (at >= 0 && RunningSum.Read(bytes[at..]) is { } last && last == before.After(bytes[..at]))
        {
            Compare(last, last);
            KeepTail(last, bytes[at..]);
            return;
        }

        for (int from = 0; at >= 0 && (at = bytes[from..].IndexOf(RunningSum.Prefix)) >= 0; from++)
        {
            from += at;
            if (RunningSum.Read(bytes[from..]) is not { } noted || noted.Length != before.Length + from) continue;
            before = before.After(bytes[..from]);
            bytes = bytes[from..];
            from = 0;
            Compare(before, noted);
        }

        KeepTail(before, bytes);
    }

    private void KeepTail(RunningSum before, ReadOnlySpan<byte> rest)
    {
        int kept = Math.Min(rest.Length, RunningSum.MaxLineBytes);
        _beforeTail = before.After(rest[..^kept]);
        _tail = rest[^kept..].ToArray();
    }

    // A line near the border of two pieces comes twice.
    private void Compare(RunningSum actual, RunningSum noted)
    {
        if (actual.Length <= VerifiedTo) return;
        if (actual == noted)
        {
            (VerifiedTo, Wrong) = (actual.Length, null);
            return;
        }

        _lastWrongOffset = Math.Max(_lastWrongOffset, actual.Length);
        Wrong ??= new WrongSum(VerifiedTo, actual.Length, actual.FindFlippedBit(noted.Crc, VerifiedTo));
    }
}
