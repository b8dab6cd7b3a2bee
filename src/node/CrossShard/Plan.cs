// What a transaction does: any number of read phases, each of which decides what follows, and then the calls that end it.
//
//   read ─ replies ─▶ read ─ replies ─▶ calls ─ replies ─▶ the client's reply
//   └───────────── under the same locks ─────┘
//
// A plan does not change, since a transaction that is tried again begins with its first read. What a read has seen counts only when the
// outcome is Done.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.CrossShard;

/// <summary>A read phase with what follows from it, or the calls that end a transaction.</summary>
public sealed class Plan
{
    /// <summary>Shards whose first reads are at most this far apart run all later phases at the latest of these times.</summary>
    public const int MaxClockSkewMs = TransactionRules.OpenPart.MaxClockSkewMs;

    internal const int ArgumentOverheadBytes = 16;

    private Plan(IReadOnlyList<TransactionCall> calls) => Calls = calls;

    public IReadOnlyList<TransactionCall> Calls { get; }

    /// <summary>For a read phase: what follows from its replies.</summary>
    public Func<byte[][], Plan>? Next { get; private set; }

    /// <summary>What the first phase locks for later ones, besides the keys of its own calls.</summary>
    internal IReadOnlyList<KeyLock> Locks { get; private init; } = [];

    /// <summary>Calls of later phases that are known in the first, which locks their keys too.</summary>
    internal IReadOnlyList<TransactionCall> LaterCalls { get; private init; } = [];

    /// <summary>How long its replies are expected to be, if they are long.</summary>
    internal long ReplyBytes { get; private init; }

    /// <summary>Whether the client has sent its calls as single ones.</summary>
    internal bool IsPipelined { get; private init; }

    /// <summary>The length of its calls, as limits count it.</summary>
    public long Bytes
    {
        get
        {
            long bytes = 0;
            for (int i = 0; i < Calls.Count; i++)
                if (Calls[i] is var call)
                    bytes += call.Bytes.Length + (call.User?.Length ?? 0) + (long)call.Ranges.Length * ArgumentOverheadBytes;
            return bytes;
        }
    }

    /// <summary>The error with which the transaction ends at once, or null.</summary>
    internal string? Error { get; private init; }

    /// <summary>Whether the transaction gives up this attempt, and ends or begins anew with <see cref="Successor"/>.</summary>
    internal bool Releases { get; private init; }

    internal Plan? Successor { get; private init; }

    /// <summary>Replaces <see cref="Successor"/> in an attempt that takes over the locks without a gap.</summary>
    internal Plan? SuccessorUnderLocks { get; private init; }

    // Makes the client's reply of those of the calls. Null if it is these.
    private Func<byte[][], byte[][]>? MakeReply { get; init; }

    /// <summary>The first read phase. The locks must cover all later calls.</summary>
    public static Plan Read(IReadOnlyList<KeyLock> locks, IReadOnlyList<TransactionCall> reads, Func<byte[][], Plan> next) =>
        new(reads) { Next = next, Locks = locks };

    public static Plan ReadMore(IReadOnlyList<TransactionCall> reads, Func<byte[][], Plan> next, long replyBytes = 0) =>
        new(reads) { Next = next, ReplyBytes = replyBytes };

    /// <summary>Calls whose replies are those of the client.</summary>
    public static Plan Of(params IReadOnlyList<TransactionCall> calls) => new(calls);

    /// <summary>The same for calls of a pipeline. They are refused where they would behave otherwise than one by one.</summary>
    public static Plan OfPipeline(IReadOnlyList<TransactionCall> calls) => new(calls) { IsPipelined = true };

    /// <summary>Calls of whose replies a function makes that of the client, in pieces.</summary>
    public static Plan Of(IReadOnlyList<TransactionCall> calls, Func<byte[][], byte[][]> reply) => new(calls) { MakeReply = reply };

    /// <summary>Calls whose reply to the client is known beforehand, unless one of them fails.</summary>
    public static Plan Of(IReadOnlyList<TransactionCall> calls, byte[] reply) =>
        Of(calls, replies => [Array.Find(replies, static each => each is [(byte)'-', ..]) ?? reply]);

    /// <summary>A reply that one server would give too. If it is an error, the other commands of its MULTI still run.</summary>
    public static Plan Answer(byte[] reply) => Of([], reply);

    /// <summary>
    /// After a read: nothing runs, nor do the plans that are together with this one. Every error that one server cannot have is a refusal.
    /// Unlike an answer, it holds also if the locks have been lost meanwhile.
    /// </summary>
    public static Plan Refusal(string error) => new([]) { Error = error };

    /// <summary>After a read: another plan begins, with its own locks. Without one, the transaction is done, and has no reply.</summary>
    public static Plan Release(Plan? successor, Plan? underLocks = null) =>
        new([]) { Releases = true, Successor = successor, SuccessorUnderLocks = underLocks };

    /// <summary>Several plans as one: first all their reads, then all their calls. <paramref name="replied"/> gets each reply.</summary>
    public static Plan Together(Plan[] plans, Action<int, byte[][]> replied)
    {
        Invariant.That(Array.TrueForAll(plans, static plan => plan is { Error: null, Releases: false }));
        TransactionCall[] last = [.. plans.Where(static plan => plan.Next is null).SelectMany(static plan => plan.Calls)];
        Plan[] reading = Array.FindAll(plans, static plan => plan.Next is not null);
        return reading.Length == 0 ? Of(last, Distribute) : new Plan([.. reading.SelectMany(static plan => plan.Calls)])
        {
            Next = GoOn,
            Locks = [.. reading.SelectMany(static plan => plan.Locks)],
            LaterCalls = last,
            ReplyBytes = reading.Sum(static plan => plan.ReplyBytes),
        };

        Plan GoOn(byte[][] seen)
        {
            Plan[] next = [.. plans];
            for (int i = 0, at = 0; i < plans.Length; i++)
            {
                if (plans[i].Next is { } choose) next[i] = choose(seen[at..(at += plans[i].Calls.Count)]);
                if (next[i].Error is not null) return next[i];
            }

            return Together(next, replied);
        }

        byte[][] Distribute(byte[][] replies)
        {
            for (int i = 0, at = 0; i < plans.Length; i++)
            {
                byte[][] own = replies[at..(at += plans[i].Calls.Count)];
                replied(i, plans[i].MakeReply?.Invoke(own) ?? own);
            }

            return [];
        }
    }

    /// <summary>Shows each later phase to an observer before that phase begins.</summary>
    public void ObserveLaterPhases(Action<Plan> observe)
    {
        if (Next is not { } next) return;
        Next = replies =>
        {
            Plan phase = next(replies);
            observe(phase);
            phase.ObserveLaterPhases(observe);
            return phase;
        };
    }

    /// <summary>The same plan with a change to the calls of all phases.</summary>
    public Plan WithEach(Func<TransactionCall, TransactionCall> change) => new([.. Calls.Select(change)])
    {
        Next = Next is null ? null : replies => Next!(replies).WithEach(change),
        Locks = Locks,
        LaterCalls = LaterCalls,
        ReplyBytes = ReplyBytes,
        IsPipelined = IsPipelined,
        Error = Error,
        Releases = Releases,
        Successor = Successor?.WithEach(change),
        SuccessorUnderLocks = SuccessorUnderLocks?.WithEach(change),
        MakeReply = MakeReply,
    };

    /// <summary>The client's reply, in pieces, if the calls of the last phase have these replies.</summary>
    public ReadOnlyMemory<byte>[] ReplyOf(ReadOnlyMemory<byte>[] replies) =>
        MakeReply is null ? replies : Array.ConvertAll(MakeReply(ArraysOf(replies)), static piece => new ReadOnlyMemory<byte>(piece));

    /// <summary>The same first read phase, behind one that only takes its locks.</summary>
    internal Plan AfterLocking() => new([]) { Next = _ => this, Locks = Locks, LaterCalls = [.. LaterCalls, .. Calls] };

    internal static byte[][] ArraysOf(ReadOnlyMemory<byte>[] replies) => Array.ConvertAll(replies, static reply => reply.ToArray());
}
