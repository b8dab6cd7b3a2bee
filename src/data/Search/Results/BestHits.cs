using System;
using System.Runtime.CompilerServices;

namespace Hexad.Search;

/// <summary>
/// The place of a result, but for its key. A lower rank comes first: it stands for the score, or for the number of SORTBY, and is greatest
/// for a document that lacks the field. Texts, and the distance of a KNN, decide between equal ranks.
/// </summary>
internal readonly record struct Placing(ulong Rank, byte[]? Text, double Distance)
{
    public const ulong Last = ulong.MaxValue;

    public int CompareTo(in Placing other, bool isDescending)
    {
        if (Rank != other.Rank) return Rank < other.Rank ? -1 : 1;
        int order = Text is null ? 0 : Text.AsSpan().SequenceCompareTo(other.Text);
        return order == 0 ? Distance.CompareTo(other.Distance) : isDescending ? -order : order;
    }
}

internal readonly record struct Candidate(Placing Placing, double Score, int Document);

/// <summary>The best candidates so far, in a heap with the worst of them on top.</summary>
internal sealed class BestHits(DocumentTable documents, long capacity, bool isDescending)
{
    private Candidate[] _heap = new Candidate[Math.Min(capacity, 16)];

    public int Count { get; private set; }

    /// <summary>A candidate with a greater rank need not be offered.</summary>
    public ulong MaxRank { get; private set; } = Placing.Last;

    public long TextBytes { get; private set; }

    /// <summary>The document that <see cref="TakeWorst"/> gives next.</summary>
    public int WorstDocument => _heap[0].Document;

    /// <summary>Whether a candidate with this text would be refused, which saves copying it.</summary>
    public bool Refuses(ReadOnlySpan<byte> text) =>
        Count == capacity && _heap[0].Placing.Text is { } worst && Math.Sign(text.SequenceCompareTo(worst)) == (isDescending ? -1 : 1);

    public void Offer(in Candidate candidate)
    {
        if (Count == capacity)
        {
            if (!Precedes(candidate, _heap[0])) return;
            TextBytes -= _heap[0].Placing.Text?.Length ?? 0;
            Sink(candidate);
        }
        else
        {
            if (Count == _heap.Length) Array.Resize(ref _heap, (int)Math.Min(capacity, 2L * Count));
            int at = Count++;
            for (; at > 0 && Precedes(_heap[(at - 1) / 2], candidate); at = (at - 1) / 2) _heap[at] = _heap[(at - 1) / 2];
            _heap[at] = candidate;
        }

        TextBytes += candidate.Placing.Text?.Length ?? 0;
        if (Count == capacity) MaxRank = _heap[0].Placing.Rank;
    }

    public Candidate TakeWorst()
    {
        Candidate worst = _heap[0];
        Sink(_heap[--Count]);
        return worst;
    }

    private void Sink(Candidate candidate)
    {
        int at = 0;
        for (int child = 1; child < Count; (at, child) = (child, 2 * child + 1))
        {
            if (child + 1 < Count && Precedes(_heap[child], _heap[child + 1])) child++;
            if (!Precedes(candidate, _heap[child])) break;
            _heap[at] = _heap[child];
        }

        _heap[at] = candidate;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Precedes(in Candidate a, in Candidate b) =>
        a.Placing.Rank != b.Placing.Rank ? a.Placing.Rank < b.Placing.Rank : WinsTie(a, b);

    private bool WinsTie(in Candidate a, in Candidate b)
    {
        int order = a.Placing.CompareTo(b.Placing, isDescending);
        return order != 0 ? order < 0 : KeyOrder.Compare(documents.KeyOf(a.Document), documents.KeyOf(b.Document)) < 0 != isDescending;
    }
}
