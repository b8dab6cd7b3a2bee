using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;

namespace Hexad.Search;

/// <summary>
/// The members of a long union, by their next documents. A window asks only those that may have a document in it, so the cost follows the
/// matches, and not the members times the windows.
/// </summary>
internal sealed class UnionQueue(QueryPlan plan, Matcher[] members)
{
    /// <summary>A shorter union is faster without a queue.</summary>
    public const int MinMembers = 32;

    private readonly PriorityQueue<int, int> _waiting = new(members.Length);
    private readonly List<int> _taken = [];
    private readonly List<Matcher> _present = [];
    private long _filledIn = -1;
    private long _visitCount;

    /// <summary>The members that may have a document in the window last entered, in the order of the query.</summary>
    public ReadOnlySpan<Matcher> Present => CollectionsMarshal.AsSpan(_present);

    /// <summary>See <see cref="Matcher.Skip"/>.</summary>
    public int Skip(int from)
    {
        if (_filledIn == plan.Epoch)
        {
            foreach (int member in _taken) Enqueue(member, from);
        }
        else
        {
            _filledIn = plan.Epoch;
            _waiting.Clear();
            for (int member = 0; member < members.Length; member++) Enqueue(member, from);
        }

        _taken.Clear();
        while (_waiting.TryPeek(out _, out int next))
        {
            if (next >= from) return next;
            Enqueue(_waiting.Dequeue(), from);
        }

        return PostingCursor.End;
    }

    public void EnterWindow()
    {
        Window window = plan.Window;
        Skip(window.Start);
        while (_waiting.TryPeek(out _, out int next) && next < window.End) _taken.Add(_waiting.Dequeue());
        // Sums are formed in the order of the query, which is the same on every shard.
        _taken.Sort();
        _present.Clear();
        foreach (int member in _taken) _present.Add(members[member]);
        window.Work += _visitCount * QueryPlan.WorkPerUnit / 8;
        _visitCount = 0;
    }

    private void Enqueue(int member, int from)
    {
        _visitCount++;
        int next = members[member].Skip(from);
        if (next != PostingCursor.End) _waiting.Enqueue(member, next);
    }
}
