// The completions of a prefix, best first. A queue holds single strings with their ranks, and whole subtrees with the best rank that they
// can have; a subtree is opened only when it comes first. The ranges in the queue do not overlap, so any string of each decides a tie.
//
//   rank = score / √(1 + difference in length), times e⁻² after an edit of the prefix. The prefix itself has the highest score.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>One search in a value, which must not change meanwhile.</summary>
public sealed unsafe class SuggestionSearch
{
    private const double EditFactor = 0.1353352832366127;

    private readonly SuggestionTree _tree;
    private readonly PriorityQueue<(double Factor, bool IsSubtree), (float Rank, int Slot)> _queue;
    private readonly HashSet<int> _returned = [];
    private readonly int _letters;

    /// <summary>Begins a search. If it is fuzzy, one letter of the prefix may be missing, wrong or too many.</summary>
    public SuggestionSearch(SuggestionTree tree, ReadOnlySpan<byte> prefix, bool isFuzzy)
    {
        _tree = tree;
        _letters = SuggestionSets.LettersOf(prefix);
        _queue = new(Comparer<(float Rank, int Slot)>.Create(
            (a, b) => a.Rank != b.Rank ? b.Rank.CompareTo(a.Rank) : tree.Compare(a.Slot, b.Slot)));
        byte[] folded = CaseFolding.Fold(prefix);
        if (tree.Find(folded) is var exact and not 0) _queue.Enqueue((1, false), (int.MaxValue, exact));
        AddRange(tree.Root->Top, folded, 1, false, false);
        if (!isFuzzy) return;
        byte[]? covered = null;
        foreach (byte[] edited in EditsOf(folded))
        {
            if (covered is null || !edited.AsSpan().StartsWith(covered))
                AddRange(tree.Root->Top, covered = edited, EditFactor, false, false);
        }
    }

    /// <summary>Finds the next best string.</summary>
    public bool TryNext(out (float Rank, int Slot) found)
    {
        while (_queue.TryDequeue(out (double Factor, bool IsSubtree) range, out found))
        {
            if (!range.IsSubtree && _returned.Add(found.Slot)) return true;
            if (!range.IsSubtree) continue;
            AddString(found.Slot, range.Factor);
            AddSubtree(_tree[found.Slot]->Left, range.Factor);
            AddSubtree(_tree[found.Slot]->Right, range.Factor);
        }

        return false;
    }

    private static int WidthOf(ReadOnlySpan<byte> text)
    {
        Rune.DecodeFromUtf8(text, out _, out int bytes);
        return bytes;
    }

    private static float RankOf(float score, double factor, int extraLetters) =>
        (float)((float)(score * factor) / Math.Sqrt(1 + extraLetters));

    // Only letters that some string has at a position are tried there.
    private List<byte[]> EditsOf(ReadOnlySpan<byte> prefix)
    {
        List<byte[]> edits = [];
        for (int at = 0, end; at < prefix.Length; at = end)
        {
            end = at + WidthOf(prefix[at..]);
            edits.Add([.. prefix[..at], .. prefix[end..]]);
            if (end == prefix.Length) break;
            for (int slot = After(prefix[..at], int.MaxValue); slot != 0 && _tree.Folded(slot).StartsWith(prefix[..at]);)
            {
                ReadOnlySpan<byte> head = _tree.Folded(slot)[..(at + WidthOf(_tree.Folded(slot)[at..]))];
                edits.Add([.. head, .. prefix[at..]]);
                edits.Add([.. head, .. prefix[end..]]);
                slot = After(head, head.Length);
            }
        }

        edits.Sort(static (a, b) => a.AsSpan().SequenceCompareTo(b));
        return edits;
    }

    private int After(ReadOnlySpan<byte> text, int comparedBytes)
    {
        int found = 0;
        for (int slot = _tree.Root->Top; slot != 0;)
            slot = Compare(slot, text, comparedBytes) > 0 ? _tree[found = slot]->Left : _tree[slot]->Right;
        return found;
    }

    private int Compare(int slot, ReadOnlySpan<byte> text, int comparedBytes) =>
        _tree.Folded(slot)[..Math.Min(comparedBytes, _tree[slot]->FoldedBytes)].SequenceCompareTo(text);

    private void AddRange(int top, byte[] prefix, double factor, bool startsWithin, bool endsWithin)
    {
        if (top == 0 || (startsWithin && endsWithin))
        {
            AddSubtree(top, factor);
            return;
        }

        int order = Compare(top, prefix, prefix.Length);
        if (order == 0) AddString(top, factor);
        if (order >= 0) AddRange(_tree[top]->Left, prefix, factor, startsWithin, order == 0);
        if (order <= 0) AddRange(_tree[top]->Right, prefix, factor, order == 0, endsWithin);
    }

    private void AddString(int slot, double factor) =>
        _queue.Enqueue((factor, false), (RankOf(_tree.ScoreOf(slot), factor, Math.Abs(_tree[slot]->Letters - _letters)), slot));

    private void AddSubtree(int top, double factor)
    {
        if (top == 0) return;
        float best = _tree[top]->BestScore;
        int extraLetters = best < 0 ? SuggestionSets.MaxLetters : Math.Max(0, _tree[top]->FewestLetters - _letters);
        _queue.Enqueue((factor, true), (RankOf(best, factor, extraLetters), top));
    }
}
