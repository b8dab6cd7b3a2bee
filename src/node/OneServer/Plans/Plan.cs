// What a call with keys in several slots stands for: calls that have one slot each.
//
//   look ─ replies ─▶ look ─ replies ─▶ calls ─ replies ─▶ the client's reply
//   └───────────── under the same locks ─────┘
//
// A plan does not change, since a transaction that is tried again begins with its first look.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.CrossShard;

namespace Hexad.OneServer;

/// <summary>A look at keys with what follows from it, or the calls that end a transaction.</summary>
internal sealed class Plan
{
    private Plan(IReadOnlyList<SlotCall> calls) => Calls = calls;

    public IReadOnlyList<SlotCall> Calls { get; }

    /// <summary>For a look: what follows from the replies.</summary>
    public Func<byte[][], Plan>? Next { get; private init; }

    /// <summary>Otherwise: makes the client's reply of them, in pieces, since all of it may not fit into an array.</summary>
    public Func<byte[][], byte[][]>? Reply { get; private init; }

    /// <summary>The keys that are locked before the first look, and whether each may be written.</summary>
    public IEnumerable<(RequestKey Key, bool MayWrite)> Locks { get; private init; } = [];

    public static Plan Look(Request request, IEnumerable<RequestKey> keys, IReadOnlyList<SlotCall> looks, Func<byte[][], Plan> next) =>
        new(looks) { Next = next, Locks = keys.Select(key => (key, request.MayWrite(key))) };

    public static Plan LookAgain(IReadOnlyList<SlotCall> looks, Func<byte[][], Plan> next) => new(looks) { Next = next };

    public static Plan Run(IReadOnlyList<SlotCall> calls, Func<byte[][], byte[][]> reply) => new(calls) { Reply = reply };

    /// <summary>Calls whose replies are those of the client.</summary>
    public static Plan Run(params IReadOnlyList<SlotCall> calls) => Run(calls, static replies => replies);

    /// <summary>Calls that stand for a reply which is known, unless one of them fails.</summary>
    public static Plan Run(IReadOnlyList<SlotCall> calls, byte[] reply) => Run(calls, replies => [RawReply.FirstError(replies) ?? reply]);

    public static Plan Answer(byte[] reply) => Run([], reply);

    /// <summary>Several plans as one: first all their looks, then all their calls. <paramref name="replied"/> gets each reply.</summary>
    public static Plan Together(Plan[] plans, IEnumerable<(RequestKey, bool)> locks, Action<int, byte[][]> replied)
    {
        bool looks = Array.Exists(plans, static plan => plan.Next is not null);
        SlotCall[] calls = [.. plans.Where(plan => plan.Next is not null == looks).SelectMany(static plan => plan.Calls)];
        return looks ? new Plan(calls) { Next = GoOn, Locks = locks } : Run(calls, Distribute);

        Plan GoOn(byte[][] seen)
        {
            Plan[] next = [.. plans];
            for (int i = 0, at = 0; i < plans.Length; i++)
                if (plans[i].Next is { } choose) next[i] = choose(seen[at..(at += plans[i].Calls.Count)]);
            return Together(next, locks, replied);
        }

        byte[][] Distribute(byte[][] replies)
        {
            for (int i = 0, at = 0; i < plans.Length; i++) replied(i, plans[i].Reply!(replies[at..(at += plans[i].Calls.Count)]));
            return [];
        }
    }
}
