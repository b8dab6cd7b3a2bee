// BITOP: combines strings bit by bit.
//
//   AND OR XOR        of all sources        DIFF    in the first, and in none of the others
//   NOT               of the only source    DIFF1   in one of the others at least, and not in the first
//   ONE               in exactly one        ANDOR   in the first, and in one of the others at least
//
// A source that is shorter than the longest one is padded with zero bytes, and the result is as long as the longest source.
// Only Redis 8.2 has DIFF, DIFF1, ANDOR and ONE, so their result is propagated instead of the call (decision 091).
using System;
using System.Numerics;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class BitCombinations
{
    private enum Operation : byte
    {
        And,
        Or,
        Xor,
        Not,
        Diff,
        Diff1,
        AndOr,
        One,
    }

    /// <summary>How to combine two bytes, or as many as a register holds.</summary>
    private interface IFold
    {
        static abstract byte Of(byte left, byte right);

        static abstract Vector<byte> Of(Vector<byte> left, Vector<byte> right);
    }

    private readonly struct And : IFold
    {
        public static byte Of(byte left, byte right) => (byte)(left & right);

        public static Vector<byte> Of(Vector<byte> left, Vector<byte> right) => left & right;
    }

    private readonly struct Or : IFold
    {
        public static byte Of(byte left, byte right) => (byte)(left | right);

        public static Vector<byte> Of(Vector<byte> left, Vector<byte> right) => left | right;
    }

    private readonly struct Xor : IFold
    {
        public static byte Of(byte left, byte right) => (byte)(left ^ right);

        public static Vector<byte> Of(Vector<byte> left, Vector<byte> right) => left ^ right;
    }

    private readonly struct Without : IFold
    {
        public static byte Of(byte left, byte right) => (byte)(left & ~right);

        public static Vector<byte> Of(Vector<byte> left, Vector<byte> right) => Vector.AndNot(left, right);
    }

    [Command("BITOP", arity: -4, Flags.Write | Flags.DenyOom, Group.Bitmap, since: "2.6.0",
        syntax: "operation:(AND | OR | XOR | NOT | DIFF | DIFF1 | ANDOR | ONE) destkey:key key:key+",
        Summary = "Combines strings with a bitwise operation and stores the result at another key.", Complexity = "O(N)",
        History = ["8.2.0|Added the `DIFF`, `DIFF1`, `ANDOR` and `ONE` operations."])]
    [Key(2, KeyFlags.Overwrite | KeyFlags.Update)]
    [Key(3, KeyFlags.ReadOnly | KeyFlags.Access, Last = -1)]
    internal static void BitOp(ref CommandContext call)
    {
        if (!TryOperation(call, out Operation operation)) return;
        int longest = 0;
        for (int i = 3; i < call.Count; i++)
        {
            EntryRef entry = call.Find(call[i]);
            if (!entry.Found) continue;
            if (!call.Holds(entry, ObjectType.String)) return;
            longest = Math.Max(longest, entry.StringLength);
        }

        bool isNew = operation > Operation.Not;
        if (longest > 0)
        {
            byte[] result = Combine(call, operation, longest);
            var replacement = new Replacement(call.FindForWrite(call[2]));
            if (!replacement.Existed) call.Created(call[2], call.Db);
            call.Db.SetString(call[2], result, Lifetime.Forever, StringForm.Raw);
            replacement.Notify(call, call[2], call.Db, ObjectType.String);
            call.Wrote(call[2], EventClass.String, "set");
            if (isNew) PropagateResult(call, result);
        }
        else if (call.Db.Delete(call[2]))
        {
            call.Deleted(call[2]);
            if (isNew) call.Propagation.InsteadRemoval(call.Db.Index, call[2]);
        }

        call.Reply.Integer(longest);
    }

    private static void PropagateResult(in CommandContext call, ReadOnlySpan<byte> result)
    {
        call.Propagation.Instead(call.Db.Index, 3);
        call.Propagation.Add("SET"u8);
        call.Propagation.Add(call[2]);
        call.Propagation.Add(result);
    }

    private static bool TryOperation(in CommandContext call, out Operation operation)
    {
        operation = Operation.And;
        if (call.IsKeyword(1, "AND"u8)) return true;
        operation = Operation.Or;
        if (call.IsKeyword(1, "OR"u8)) return true;
        operation = Operation.Xor;
        if (call.IsKeyword(1, "XOR"u8)) return true;
        operation = Operation.One;
        if (call.IsKeyword(1, "ONE"u8)) return true;
        operation = Operation.Not;
        if (call.IsKeyword(1, "NOT"u8)) return call.Count == 4 || Refuse(call, ErrorReplies.BitOpNot);
        operation = Operation.Diff;
        if (call.IsKeyword(1, "DIFF"u8)) return HasTwoSources(call, "DIFF");
        operation = Operation.Diff1;
        if (call.IsKeyword(1, "DIFF1"u8)) return HasTwoSources(call, "DIFF1");
        operation = Operation.AndOr;
        return call.IsKeyword(1, "ANDOR"u8) ? HasTwoSources(call, "ANDOR") : Refuse(call, ErrorReplies.Syntax);
    }

    private static bool HasTwoSources(in CommandContext call, string operation)
    {
        if (call.Count >= 5) return true;
        call.Reply.Error(ErrorReplies.BitOpSources(operation));
        return false;
    }

    private static bool Refuse(in CommandContext call, ReadOnlySpan<byte> error)
    {
        call.Reply.Error(error);
        return false;
    }

    private static byte[] Combine(in CommandContext call, Operation operation, int longest)
    {
        byte[] result = new byte[longest];
        if (operation == Operation.One)
        {
            KeepSingles(call, result);
            return result;
        }

        bool firstIsApart = operation is Operation.Diff or Operation.Diff1 or Operation.AndOr;
        Span<byte> scratch = stackalloc byte[Database.ScratchBytes];
        for (int i = firstIsApart ? 4 : 3; i < call.Count; i++)
        {
            ReadOnlySpan<byte> source = Source(call, i, scratch);
            if (operation == Operation.And && i > 3)
            {
                Fold<And>(result, source);
                result.AsSpan(source.Length).Clear();
            }
            else if (operation == Operation.Xor) Fold<Xor>(result, source);
            else Fold<Or>(result, source);
        }

        if (operation == Operation.Not) Invert(result);
        if (firstIsApart) JoinFirst(result, Source(call, 3, scratch), operation);
        return result;
    }

    /// <summary>Combines the first source with the union of the others.</summary>
    private static void JoinFirst(Span<byte> others, ReadOnlySpan<byte> first, Operation operation)
    {
        if (operation == Operation.Diff1)
        {
            Fold<Without>(others, first);
            return;
        }

        if (operation == Operation.Diff) Invert(others);
        Fold<And>(others, first);
        others[first.Length..].Clear();
    }

    // A bit that occurs a second time is excluded for good.
    private static void KeepSingles(in CommandContext call, Span<byte> result)
    {
        byte[] repeated = new byte[result.Length], both = new byte[result.Length];
        Span<byte> scratch = stackalloc byte[Database.ScratchBytes];
        for (int i = 3; i < call.Count; i++)
        {
            ReadOnlySpan<byte> source = Source(call, i, scratch);
            source.CopyTo(both);
            Fold<And>(both.AsSpan(0, source.Length), result[..source.Length]);
            Fold<Or>(repeated, both.AsSpan(0, source.Length));
            Fold<Or>(result, source);
        }

        Fold<Without>(result, repeated);
    }

    private static ReadOnlySpan<byte> Source(in CommandContext call, int index, Span<byte> scratch)
    {
        EntryRef entry = call.Db.Peek(call[index]);
        return entry.Found ? entry.GetString(scratch) : default;
    }

    /// <summary>Combines the source with the start of the target, which is at least as long.</summary>
    private static void Fold<TFold>(Span<byte> target, ReadOnlySpan<byte> source)
        where TFold : struct, IFold
    {
        int i = 0;
        for (; i <= source.Length - Vector<byte>.Count; i += Vector<byte>.Count)
            TFold.Of(new Vector<byte>(target[i..]), new Vector<byte>(source[i..])).CopyTo(target[i..]);
        for (; i < source.Length; i++) target[i] = TFold.Of(target[i], source[i]);
    }

    private static void Invert(Span<byte> bytes)
    {
        int i = 0;
        for (; i <= bytes.Length - Vector<byte>.Count; i += Vector<byte>.Count)
            Vector.OnesComplement(new Vector<byte>(bytes[i..])).CopyTo(bytes[i..]);
        for (; i < bytes.Length; i++) bytes[i] = (byte)~bytes[i];
    }
}
