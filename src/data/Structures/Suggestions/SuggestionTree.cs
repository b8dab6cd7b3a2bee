// Strings with scores, for completion. Each is one block, which a dense table of slots points to:
//
//   slot ─▶ [ node | folded text | text 0 | payload 0 ]
//
// The nodes form an AVL tree by folded text, then text, so the strings with a prefix are a range. Each subtree knows its best score and
// its shortest string, which bound what a search can find there. Links are slots, so blocks may move. Slot 0 is none.
using System;
using Hexad.Core;

namespace Hexad.Structures;

internal unsafe struct SuggestionRoot
{
    public CollectionHeader Header;
    public SuggestionNode** Slots;
    public int Capacity, Count, Top;
}

internal struct SuggestionNode
{
    public int Left, Right, PayloadBytes;
    public float Score, BestScore;
    public ushort FoldedBytes, TextBytes;
    public byte Height, Letters, FewestLetters;

    public readonly unsafe nuint BlockBytes => (nuint)(sizeof(SuggestionNode) + FoldedBytes + TextBytes + 2L + PayloadBytes);
}

/// <summary>A view of one value. Its strings have the slots from 1 to <see cref="Count"/>.</summary>
public readonly unsafe struct SuggestionTree(nint root)
{
    /// <summary>The number of strings.</summary>
    public int Count => Root->Count;

    internal SuggestionRoot* Root => (SuggestionRoot*)root;

    internal SuggestionNode* this[int slot] => Root->Slots[slot];

    /// <summary>The string as it was added.</summary>
    public ReadOnlySpan<byte> TextOf(int slot) => SavedText(slot)[..^1];

    /// <summary>The payload; empty if there is none.</summary>
    public ReadOnlySpan<byte> PayloadOf(int slot) => SavedPayload(slot)[..^1];

    /// <summary>The score as it was added.</summary>
    public float ScoreOf(int slot) => this[slot]->Score;

    /// <summary>The slot of a string, or 0.</summary>
    public int Find(ReadOnlySpan<byte> text) => text.Length > SuggestionSets.MaxTextBytes ? 0 : *LinkTo(CaseFolding.Fold(text), text);

    internal Span<byte> Folded(int slot) => new(this[slot] + 1, this[slot]->FoldedBytes);

    internal Span<byte> SavedText(int slot) => new((byte*)(this[slot] + 1) + this[slot]->FoldedBytes, this[slot]->TextBytes + 1);

    internal Span<byte> SavedPayload(int slot) =>
        new((byte*)(this[slot] + 1) + this[slot]->FoldedBytes + this[slot]->TextBytes + 1, this[slot]->PayloadBytes + 1);

    internal int Compare(int slot, int other) => Compare(Folded(slot), TextOf(slot), other);

    internal int* LinkTo(ReadOnlySpan<byte> folded, ReadOnlySpan<byte> text)
    {
        int* link = &Root->Top;
        while (*link != 0 && Compare(folded, text, *link) is var order and not 0)
            link = order < 0 ? &this[*link]->Left : &this[*link]->Right;
        return link;
    }

    /// <summary>Links a slot below <paramref name="top"/>, or takes note of its new score. Returns the new top.</summary>
    internal int Link(int top, int slot)
    {
        if (top == 0 || top == slot) return Summarize(slot);
        ref int child = ref Child(top, Compare(slot, top) < 0);
        child = Link(child, slot);
        return Balance(top);
    }

    internal int Unlink(int top, int slot)
    {
        if (top != slot)
        {
            ref int child = ref Child(top, Compare(slot, top) < 0);
            child = Unlink(child, slot);
            return Balance(top);
        }

        int next = this[slot]->Right;
        if (next == 0) return this[slot]->Left;
        while (this[next]->Left != 0) next = this[next]->Left;
        this[next]->Right = Unlink(this[slot]->Right, next);
        this[next]->Left = this[slot]->Left;
        return Balance(next);
    }

    internal int Validate(int top)
    {
        if (top == 0) return 0;
        SuggestionNode node = *this[top];
        Invariant.That(Find(TextOf(top)) == top && Math.Abs(Lean(top)) <= 1);
        SuggestionNode* anew = this[Summarize(top)];
        Invariant.That((node.Height, node.BestScore, node.FewestLetters) == (anew->Height, anew->BestScore, anew->FewestLetters));
        return Validate(node.Left) + 1 + Validate(node.Right);
    }

    private int Compare(ReadOnlySpan<byte> folded, ReadOnlySpan<byte> text, int slot) =>
        folded.SequenceCompareTo(Folded(slot)) is var order and not 0 ? order : text.SequenceCompareTo(TextOf(slot));

    private ref int Child(int slot, bool isLeft) => ref isLeft ? ref this[slot]->Left : ref this[slot]->Right;

    private int HeightOf(int slot) => slot == 0 ? 0 : this[slot]->Height;

    private int Lean(int slot) => HeightOf(this[slot]->Left) - HeightOf(this[slot]->Right);

    private int Balance(int top)
    {
        int lean = Lean(top);
        if (Math.Abs(lean) < 2) return Summarize(top);
        ref int child = ref Child(top, lean > 0);
        if (Lean(child) * lean < 0) child = Raise(child, lean < 0);
        return Raise(top, lean > 0);
    }

    private int Raise(int top, bool isLeft)
    {
        int child = Child(top, isLeft);
        Child(top, isLeft) = Child(child, !isLeft);
        Child(child, !isLeft) = Summarize(top);
        return Summarize(child);
    }

    private int Summarize(int slot)
    {
        SuggestionNode* node = this[slot];
        node->Height = (byte)(1 + Math.Max(HeightOf(node->Left), HeightOf(node->Right)));
        node->BestScore = node->Score;
        node->FewestLetters = node->Letters;
        foreach (int child in (ReadOnlySpan<int>)[node->Left, node->Right])
        {
            if (child == 0) continue;
            node->BestScore = Math.Max(node->BestScore, this[child]->BestScore);
            node->FewestLetters = Math.Min(node->FewestLetters, this[child]->FewestLetters);
        }

        return slot;
    }
}
