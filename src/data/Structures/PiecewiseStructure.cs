// A base for structures whose saved form is a row of numbered pieces, each of at most about 64 KB:
//
//   piece    0       1       2       3       4
//            ─ handed out ─▶ │ next  copied, because it was about to change
//
// A snapshot hands the pieces out in order while commands change the value. A command copies only the pieces that it changes, so it
// never waits for more than those. Pieces that are appended during a snapshot are not part of it.
using System;
using System.Collections.Generic;

namespace Hexad.Structures;

/// <summary>A structure that is saved piece by piece.</summary>
public abstract class PiecewiseStructure(CollectionMemory memory) : ICollection
{
    private const nint AllPieces = -1;

    /// <summary>The allocator, and the guard of the value that is being changed.</summary>
    protected CollectionMemory Memory => memory;

    /// <inheritdoc/>
    public abstract long CountOf(nint root);

    /// <inheritdoc/>
    public virtual long ItemCountOf(nint root) => PieceCountOf(root);

    /// <summary>The number of pieces, at least one.</summary>
    public abstract long PieceCountOf(nint root);

    /// <summary>Adds the saved form of a piece, which may be nothing.</summary>
    public abstract void CopyPiece(nint root, long piece, ElementBuffer into);

    /// <inheritdoc/>
    public UInt128 CopyPage(nint root, UInt128 cursor, ElementBuffer into, int targetBytes)
    {
        long piece = (long)cursor, count = PieceCountOf(root);
        int start = into.Length;
        do CopyPiece(root, piece++, into); while (piece < count && into.Length - start < targetBytes);
        return piece < count ? (UInt128)piece : 0;
    }

    /// <inheritdoc/>
    public virtual NodeCapture BeginCapture(nint root) => new Capture(this, root);

    /// <inheritdoc/>
    public NodeCapture? BeginReading(nint root) => BeginCapture(root);

    /// <inheritdoc/>
    public abstract nint Duplicate(nint root);

    /// <inheritdoc/>
    public abstract bool FreeSlice(nint root, ref SliceBudget budget);

    /// <inheritdoc/>
    public abstract ulong Relocate(ref nint root, ulong cursor, ref SliceBudget budget);

    /// <inheritdoc/>
    public abstract void Validate(nint root);

    /// <summary>The number of pieces up to the end of the last long string (see <see cref="NodeCapture.Rehearse"/>).</summary>
    protected virtual long RehearsedPiecesOf(nint root) => PieceCountOf(root);

    /// <summary>Must be called before the saved form of a piece changes.</summary>
    protected void BeforeChange(long piece) => memory.Guard?.BeforeChange((nint)piece);

    /// <summary>Must be called before pieces are removed or get other numbers.</summary>
    protected void BeforeChangingAll() => memory.Guard?.BeforeChange(AllPieces);

    private sealed class Capture(PiecewiseStructure structure, nint root) : NodeCapture
    {
        // Pieces may be empty, so their bytes alone do not bound the work.
        private const int MaxPiecesAtOnce = 16 * 1024;

        private readonly long _count = structure.PieceCountOf(root);
        private readonly long _rehearsedCount = structure.RehearsedPiecesOf(root);
        private readonly Dictionary<long, byte[]> _taken = [];
        private readonly ElementBuffer _scratch = new();
        private long _heldBytes;
        private long _next;
        private long _nextRehearsed;
        private bool _hasAll;

        public override long HeldBytes => _heldBytes;

        public override bool Rehearse(ElementBuffer into, int targetBytes)
        {
            long end = Math.Min(_rehearsedCount, _nextRehearsed + MaxPiecesAtOnce);
            for (int start = into.Length; _nextRehearsed < end && into.Length - start < targetBytes; _nextRehearsed++)
            {
                if (_taken.TryGetValue(_nextRehearsed, out byte[]? taken)) into.AddRaw(taken);
                else structure.CopyPiece(root, _nextRehearsed, into);
            }

            return _nextRehearsed == _rehearsedCount;
        }

        public override bool Copy(ElementBuffer into, int targetBytes)
        {
            long end = Math.Min(_count, _next + MaxPiecesAtOnce);
            for (int start = into.Length; _next < end && into.Length - start < targetBytes; _next++)
            {
                if (_taken.Remove(_next, out byte[]? taken))
                {
                    into.AddRaw(taken);
                    _heldBytes -= taken.Length;
                }
                else
                {
                    structure.CopyPiece(root, _next, into);
                }
            }

            return _next == _count;
        }

        public override void Take(nint node)
        {
            if (_hasAll) return;
            _hasAll = node == AllPieces;
            if (!_hasAll) Keep(node);
            else for (long piece = _next; piece < _count; piece++) Keep(piece);
        }

        public override void Dispose() => _scratch.Dispose();

        private void Keep(long piece)
        {
            if (piece < _next || piece >= _count || _taken.ContainsKey(piece)) return;
            _scratch.Clear();
            structure.CopyPiece(root, piece, _scratch);
            _taken.Add(piece, _scratch.Bytes.ToArray());
            _heldBytes += _scratch.Length;
        }
    }
}
