// ARGREP: the elements in a range of an array that satisfy any, or all, of up to 250 predicates.
using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class ArraySearch
{
    private const int MaxPredicates = 250;
    private const int MaxExpressionBytes = 2048;

    private enum Kind : byte
    {
        None,
        Exact,
        Substring,
        Glob,
        Expression,
    }

    /// <summary>A predicate, and the index of its pattern among the arguments.</summary>
    private readonly record struct Predicate(Kind Kind, int At, Automaton? Matcher = null);

    private sealed class Plan
    {
        public List<Predicate> Predicates { get; } = [];

        public long Most { get; set; } = long.MaxValue;

        public bool NeedsAll { get; set; }

        public bool WithValues { get; set; }

        public bool IgnoresCase { get; set; }
    }

    [Command("ARGREP", arity: -6, Flags.ReadOnly, Group.Array, since: "8.8.0",
        syntax: "key:key start end predicate:(exact:{exact:EXACT string} | match:{match:MATCH string} | glob:{glob:GLOB pattern} | "
            + "re:{re:RE pattern})+ [options:(AND | OR | LIMIT limit:integer | WITHVALUES | NOCASE)+]",
        Categories = Acl.Array,
        Summary = "Returns the indexes of the elements in a range of an array that equal or contain a text, or match a pattern.",
        Complexity = "O(M*P) where M is the number of bytes of the elements in the range and P the size of the patterns.")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void Search(ref CommandContext call)
    {
        var plan = new Plan();
        if (!TryBound(call, 2, out ulong? from) || !TryBound(call, 3, out ulong? to) || !TryPlan(call, plan)) return;
        if (!TryCompile(call, plan) || !ArrayArguments.TryRoot(call, out nint root)) return;
        ulong last = root == 0 ? 0 : SparseArrays.LengthOf(root) - 1;
        Span<byte> room = stackalloc byte[SparseArrays.RoomBytes];
        long count = 0;
        call.Reply.BeginCounted();
        for (ArrayCursor cursor = root == 0 ? default : new(root, from ?? last, to ?? last); count < plan.Most && cursor.MoveNext();)
        {
            ReadOnlySpan<byte> value = cursor.Value(room);
            if (!Satisfies(call, plan, value)) continue;
            if (plan.WithValues) call.Reply.Array(2);
            call.Reply.Unsigned(cursor.Index);
            if (plan.WithValues) call.Reply.Bulk(value);
            count++;
        }

        call.Reply.EndCountedArray(count);
    }

    /// <summary>An index, <c>-</c> for 0, or <c>+</c> for the last one, which becomes null.</summary>
    private static bool TryBound(in CommandContext call, int at, out ulong? bound)
    {
        ulong index = 0;
        bool isLast = call[at].SequenceEqual("+"u8);
        bool isValid = isLast || call[at].SequenceEqual("-"u8) || ArrayArguments.TryIndex(call, at, out index);
        bound = isLast ? null : index;
        return isValid;
    }

    private static bool TryPlan(in CommandContext call, Plan plan)
    {
        for (int i = 4; i < call.Count; i++)
        {
            bool more = i + 1 < call.Count;
            if (more && KindOf(call, i) is var kind and not Kind.None)
            {
                if (!ArrayArguments.Check(call, plan.Predicates.Count < MaxPredicates, "ERR too many predicates, maximum is 250"u8))
                    return false;
                plan.Predicates.Add(new Predicate(kind, ++i));
                bool fits = kind != Kind.Expression || call[i].Length <= MaxExpressionBytes;
                if (!ArrayArguments.Check(call, fits, "ERR regular expression is too long, maximum is 2048 bytes"u8)) return false;
            }
            else if (more && call.IsKeyword(i, "LIMIT"u8))
            {
                if (!ArrayArguments.TryLimit(call, ++i, out long most)) return false;
                plan.Most = most;
            }
            else if (call.IsKeyword(i, "AND"u8) || call.IsKeyword(i, "OR"u8)) plan.NeedsAll = call.IsKeyword(i, "AND"u8);
            else if (call.IsKeyword(i, "WITHVALUES"u8)) plan.WithValues = true;
            else if (call.IsKeyword(i, "NOCASE"u8)) plan.IgnoresCase = true;
            else return ArrayArguments.Check(call, false, ErrorReplies.Syntax);
        }

        return ArrayArguments.Check(call, plan.Predicates.Count > 0, ErrorReplies.Syntax);
    }

    private static Kind KindOf(in CommandContext call, int at) => call.IsKeyword(at, "EXACT"u8) ? Kind.Exact
        : call.IsKeyword(at, "MATCH"u8) ? Kind.Substring
        : call.IsKeyword(at, "GLOB"u8) ? Kind.Glob
        : call.IsKeyword(at, "RE"u8) ? Kind.Expression
        : Kind.None;

    private static bool TryCompile(in CommandContext call, Plan plan)
    {
        int stepsLeft = ExpressionCompiler.MaxSteps;
        for (int i = 0; i < plan.Predicates.Count; i++)
        {
            Predicate predicate = plan.Predicates[i];
            if (predicate.Kind != Kind.Expression) continue;
            if (!ArrayArguments.Check(call, !call[predicate.At].IsEmpty, "ERR regular expression is empty"u8)) return false;
            if (ExpressionCompiler.Compile(call[predicate.At], plan.IgnoresCase, ref stepsLeft, out Automaton? matcher) is { } fault)
            {
                call.Reply.Error($"ERR {fault}");
                return false;
            }

            plan.Predicates[i] = predicate with { Matcher = matcher };
        }

        return true;
    }

    private static bool Satisfies(in CommandContext call, Plan plan, scoped ReadOnlySpan<byte> value)
    {
        foreach (Predicate predicate in plan.Predicates)
        {
            ReadOnlySpan<byte> pattern = call[predicate.At];
            bool matches = predicate.Kind switch
            {
                Kind.Exact => value.Length == pattern.Length && Contains(value, pattern, plan.IgnoresCase),
                Kind.Substring => Contains(value, pattern, plan.IgnoresCase),
                Kind.Glob => Glob.Matches(pattern, value, plan.IgnoresCase),
                _ => predicate.Matcher!.Finds(value),
            };
            if (matches != plan.NeedsAll) return matches;
        }

        return plan.NeedsAll;
    }

    private static bool Contains(ReadOnlySpan<byte> value, ReadOnlySpan<byte> part, bool ignoresCase)
    {
        if (!ignoresCase) return value.IndexOf(part) >= 0;
        for (int start = 0; start <= value.Length - part.Length; start++)
        {
            int equal = 0;
            while (equal < part.Length && Lower(value[start + equal]) == Lower(part[equal])) equal++;
            if (equal == part.Length) return true;
        }

        return false;
    }

    private static int Lower(byte b) => char.IsAsciiLetterUpper((char)b) ? b | 0x20 : b;
}
