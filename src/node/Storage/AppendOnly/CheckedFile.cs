using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Persistence.Checksums;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Storage;

/// <summary>Reads one file of an append-only file in pieces, one ahead of its loader, and compares it with its checksums.</summary>
internal sealed class CheckedFile(NodeState node, string path)
{
    public const int PieceBytes = 1 << 18;

    // The sum at the start of each piece.
    private readonly List<RunningSum> _starts = [default];
    private long _offset;
    private bool _isReading;
    private FileWork? _ahead;
    private Action<FileWork>? _waiting;

    public SumCheck Sums { get; } = new();

    /// <summary>Passes on the next piece, which is empty at the end of the file.</summary>
    public void ReadNext(Action<FileWork> then)
    {
        Invariant.That(_waiting is null);
        _waiting = then;
        if (_ahead is not null) Deliver();
        else if (!_isReading) Fetch();
    }

    /// <summary>Adds a piece to the checksums. An RDB file needs none, since its decoder verifies it.</summary>
    public void Check(ReadOnlySpan<byte> piece)
    {
        Sums.Add(piece);
        _starts.Add(Sums.Sum);
    }

    /// <summary>Checks the pieces that the loader has not taken. Reports whether all could be read.</summary>
    public void CheckRest(Action<bool> then) => ReadNext(piece =>
    {
        Check(piece.Result);
        if (piece.Result.Length == 0) then(piece.Fault == FileFault.None);
        else CheckRest(then);
    });

    /// <summary>Reports the first of the noted blocks that differs or cannot be read, or null.</summary>
    public void CheckBlocks(bool allowsEdits, Action<WrongSum?> then)
    {
        var blocks = new Queue<Block>(Sums.UnconfirmedBlocks(allowsEdits));
        Next();

        void Next()
        {
            if (blocks.TryDequeue(out Block block)) SumUpTo(block.End, new RunningSum(block.Offset, Crc: 0), sum => Compare(block, sum));
            else then(null);
        }

        void Compare(Block block, RunningSum? sum)
        {
            if (sum?.Crc == block.Crc) Next();
            else then(new WrongSum(block.Offset, block.End));
        }
    }

    /// <summary>Reports the sum of the first bytes of the file; null if they cannot be read again.</summary>
    public void SumUpTo(long length, Action<RunningSum?> then) => SumUpTo(length, _starts.FindLast(start => start.Length <= length), then);

    private void SumUpTo(long length, RunningSum sum, Action<RunningSum?> then)
    {
        if (sum.Length == length)
        {
            then(sum);
            return;
        }

        Read(sum.Length, (int)Math.Min(PieceBytes, length - sum.Length), read =>
        {
            if (read.Result.Length == 0) then(null);
            else SumUpTo(length, sum.After(read.Result), then);
        });
    }

    private void Fetch()
    {
        _isReading = true;
        Read(_offset, PieceBytes, piece =>
        {
            (_isReading, _ahead) = (false, piece);
            _offset += piece.Result.Length;
            if (_waiting is not null) Deliver();
        });
    }

    private void Deliver()
    {
        (FileWork piece, Action<FileWork> then) = (_ahead!, _waiting!);
        (_ahead, _waiting) = (null, null);
        if (piece.Result.Length == PieceBytes) Fetch();
        then(piece);
    }

    private void Read(long offset, int maxBytes, Action<FileWork> then) => node.Host.Submit(new FileWork
    {
        Worker = Worker.Log,
        Verb = FileVerb.Read,
        Path = path,
        Offset = offset,
        MaxBytes = maxBytes,
        WhenDone = work => then((FileWork)work),
    });
}
