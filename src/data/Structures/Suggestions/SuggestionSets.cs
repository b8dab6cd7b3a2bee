using System;
using System.Text;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>Changes, saves and frees the values of <see cref="SuggestionTree"/>. Piece 0 is the count, and each slot is a piece.</summary>
public sealed unsafe class SuggestionSets(CollectionMemory memory) : PiecewiseStructure(memory)
{
    /// <summary>The longest string.</summary>
    public const int MaxLetters = byte.MaxValue;

    internal const int MaxTextBytes = 4 * MaxLetters;
    private const int MinCapacity = 4;

    /// <summary>Whether a string can be added.</summary>
    public static bool Fits(ReadOnlySpan<byte> text) => text.Length is > 0 and <= MaxTextBytes && LettersOf(text) <= MaxLetters;

    /// <summary>Makes an empty value.</summary>
    public nint Create()
    {
        var root = (SuggestionRoot*)Memory.Slabs.AllocateZeroed((nuint)sizeof(SuggestionRoot));
        root->Header.RootBytes = (uint)sizeof(SuggestionRoot);
        root->Slots = (SuggestionNode**)Memory.Slabs.Allocate(TableBytes(root->Capacity = MinCapacity));
        return (nint)root;
    }

    /// <summary>Adds a string that <see cref="Fits"/>, or sets its score. An empty payload keeps the present one.</summary>
    public void Set(nint root, ReadOnlySpan<byte> text, float score, ReadOnlySpan<byte> payload)
    {
        var tree = new SuggestionTree(root);
        Span<byte> folded = stackalloc byte[text.Length * CaseFolding.MaxGrowth];
        folded = folded[..CaseFolding.Fold(text, folded)];
        int slot = *tree.LinkTo(folded, text);
        BeforeChange(slot);
        if (slot == 0) slot = Append(tree, folded, text);
        if (!payload.IsEmpty)
        {
            nuint oldBytes = tree[slot]->BlockBytes;
            tree[slot]->PayloadBytes = payload.Length;
            tree.Root->Slots[slot] = (SuggestionNode*)Memory.Slabs.Reallocate((nint)tree[slot], oldBytes, tree[slot]->BlockBytes);
            payload.CopyTo(tree.SavedPayload(slot));
            tree.SavedPayload(slot)[^1] = 0;
        }

        tree[slot]->Score = score;
        tree.Root->Top = tree.Link(tree.Root->Top, slot);
    }

    /// <summary>Removes a string. The last one takes its slot.</summary>
    public void Remove(nint root, int slot)
    {
        var tree = new SuggestionTree(root);
        int last = tree.Count;
        foreach (int piece in (ReadOnlySpan<int>)[0, slot, last]) BeforeChange(piece);
        tree.Root->Top = tree.Unlink(tree.Root->Top, slot);
        Memory.Slabs.Free((nint)tree[slot], tree[slot]->BlockBytes);
        if (slot != last) *tree.LinkTo(tree.Folded(last), tree.TextOf(last)) = slot;
        tree.Root->Slots[slot] = tree[last];
        tree.Root->Count--;
        if (last < tree.Root->Capacity / 4) Resize(tree.Root, tree.Root->Capacity / 2);
    }

    /// <inheritdoc/>
    public override long CountOf(nint root) => new SuggestionTree(root).Count;

    /// <inheritdoc/>
    public override long PieceCountOf(nint root) => CountOf(root) + 1;

    /// <inheritdoc/>
    public override void CopyPiece(nint root, long piece, ElementBuffer into)
    {
        var tree = new SuggestionTree(root);
        var items = new ModuleWriter(into);
        if (piece == 0)
        {
            items.Unsigned((ulong)tree.Count);
            return;
        }

        items.String(tree.SavedText((int)piece));
        items.Double(tree.ScoreOf((int)piece));
        items.String(tree.SavedPayload((int)piece));
    }

    /// <inheritdoc/>
    public override nint Duplicate(nint root)
    {
        var tree = new SuggestionTree(root);
        var copy = (SuggestionRoot*)Create();
        Resize(copy, tree.Root->Capacity);
        copy->Count = tree.Count;
        copy->Top = tree.Root->Top;
        for (int slot = 1; slot <= tree.Count; slot++)
        {
            nuint bytes = tree[slot]->BlockBytes;
            Buffer.MemoryCopy(tree[slot], copy->Slots[slot] = (SuggestionNode*)Memory.Slabs.Allocate(bytes), bytes, bytes);
        }

        return (nint)copy;
    }

    /// <inheritdoc/>
    public override bool FreeSlice(nint root, ref SliceBudget budget)
    {
        var tree = new SuggestionTree(root);
        while (tree.Count > 0)
        {
            SuggestionNode* node = tree[tree.Root->Count--];
            Memory.Slabs.Free((nint)node, node->BlockBytes);
            if (!budget.Spend()) return false;
        }

        Memory.Slabs.Free((nint)tree.Root->Slots, TableBytes(tree.Root->Capacity));
        Memory.Slabs.Free(root, (nuint)sizeof(SuggestionRoot));
        return true;
    }

    /// <inheritdoc/>
    public override ulong Relocate(ref nint root, ulong cursor, ref SliceBudget budget)
    {
        if (cursor == 0) root = Moved(root, (nuint)sizeof(SuggestionRoot));
        var head = (SuggestionRoot*)root;
        if (cursor == 0) head->Slots = (SuggestionNode**)Moved((nint)head->Slots, TableBytes(head->Capacity));
        while (++cursor <= (ulong)head->Count)
        {
            head->Slots[cursor] = (SuggestionNode*)Moved((nint)head->Slots[cursor], head->Slots[cursor]->BlockBytes);
            if (!budget.Spend() && cursor < (ulong)head->Count) return cursor;
        }

        return 0;
    }

    /// <inheritdoc/>
    public override void Validate(nint root)
    {
        var tree = new SuggestionTree(root);
        Invariant.That(tree.Validate(tree.Root->Top) == tree.Count);
    }

    internal static int LettersOf(ReadOnlySpan<byte> text) => Encoding.UTF8.GetCharCount(text);

    /// <inheritdoc/>
    protected override long RehearsedPiecesOf(nint root) => 0;

    private static nuint TableBytes(int capacity) => (nuint)capacity * (nuint)sizeof(nint);

    private int Append(SuggestionTree tree, ReadOnlySpan<byte> folded, ReadOnlySpan<byte> text)
    {
        int slot = ++tree.Root->Count;
        if (slot == tree.Root->Capacity) Resize(tree.Root, slot * 2);
        SuggestionNode node = default;
        (node.FoldedBytes, node.TextBytes, node.Letters) = ((ushort)folded.Length, (ushort)text.Length, (byte)LettersOf(text));
        tree.Root->Slots[slot] = (SuggestionNode*)Memory.Slabs.AllocateZeroed(node.BlockBytes);
        *tree[slot] = node;
        folded.CopyTo(tree.Folded(slot));
        text.CopyTo(tree.SavedText(slot));
        return slot;
    }

    private void Resize(SuggestionRoot* root, int capacity)
    {
        root->Slots = (SuggestionNode**)Memory.Slabs.Reallocate((nint)root->Slots, TableBytes(root->Capacity), TableBytes(capacity));
        root->Capacity = capacity;
    }

    private nint Moved(nint block, nuint bytes) => Memory.Slabs.TryRelocate(block, bytes, out nint moved) ? moved : block;
}
