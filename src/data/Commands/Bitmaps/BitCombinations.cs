// BITOP: combines strings bit by bit.
//
//   AND OR XOR        of all sources        DIFF    in the first, and in none of the others
//   NOT               of the only source    DIFF1   in one of the others at least, and not in the first
//   ONE               in exactly one        ANDOR   in the first, and in one of the others at least
//
// A source that is shorter than the longest one is padded with zero bytes, and the result is as long as the longest source.
// Only Redis 8.2 has DIFF, DIFF1, ANDOR and ONE, so their result is propagated instead of the call (docs/design/commands.md).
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

    private readonly struct And : IBitFold
    {
        public static byte Of(byte left, byte right) => (byte)(left & right);

        public static Vector<byte> Of(Vector<byte> left, Vector<byte> right) => left & right;
    }

    private readonly struct Or : IBitFold
    {
        public static byte Of(byte left, byte right) => (byte)(left | right);

        public static Vector<byte> Of(Vector<byte> left, Vector<byte> right) => left | right;
    }

    private readonly struct Xor : IBitFold
    {
        public static byte Of(byte left, byte right) => (byte)(left ^ right);

        public static Vector<byte> Of(Vector<byte> left, Vector<byte> right) => left ^ right;
    }

    private readonly struct Without : IBitFold
    {
        public static byte Of(byte left, byte right) => (byte)(left & ~right);

        public static Vector<byte> Of(Vector<byte> left, Vector<byte> right) => Vector.AndNot(left, right);
    }

    [Command("BITOP", arity: -4, Flags.Write | Flags.DenyOom, Group.Bitmap, since: "2.6.0",
        syntax: "operation:(AND | OR | XOR | NOT | DIFF | DIFF1 | ANDOR | ONE) destkey:key key:key+",
        Summary = "Combines strings with a bitwise operation and stores the result at another key.", Complexity = "O(N)",
        History = ["8.2.0|Added the `DIFF`, `DIFF1`, `ANDOR` and `ONE` operations."], AcrossSlots = AcrossSlots.Compute)]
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
            var replacement = new Replacement(call.FindForWrite(call[2]));
            if (!replacement.Existed) call.Created(call[2], call.Db);
            ReadOnlySpan<byte> result = Store(call, operation, longest);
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

    // The result is written where it is stored, unless that is one of the sources.
    private static ReadOnlySpan<byte> Store(scoped in CommandContext call, Operation operation, int length)
    {
        bool isSource = false;
        for (int i = 3; i < call.Count; i++) isSource |= call[i].SequenceEqual(call[2]);
        if (!isSource)
        {
            Span<byte> result = call.Db.SetUnwritten(call[2], length);
            Combine(call, operation, result);
            return result;
        }

        byte[] apart = GC.AllocateUninitializedArray<byte>(length);
        Combine(call, operation, apart);
        call.Db.SetString(call[2], apart, Lifetime.Forever, StringForm.Raw);
        return apart;
    }

    private static void Combine(in CommandContext call, Operation operation, Span<byte> result)
    {
        if (operation == Operation.One)
        {
            KeepSingles(call, result);
            return;
        }

        int start = operation is Operation.Diff or Operation.Diff1 or Operation.AndOr ? 4 : 3;
        Span<byte> scratch = stackalloc byte[Database.ScratchBytes];
        ReadOnlySpan<byte> all = Source(call, start, stackalloc byte[Database.ScratchBytes]);
        for (int i = start + 1; i < call.Count; i++)
        {
            if (operation == Operation.And) BitKernels.Combine<And>(result, all, Source(call, i, scratch));
            else if (operation == Operation.Xor) BitKernels.Combine<Xor>(result, all, Source(call, i, scratch));
            else BitKernels.Combine<Or>(result, all, Source(call, i, scratch));
            all = result;
        }

        if (operation == Operation.Not) BitKernels.Invert(result, all);
        else if (operation == Operation.Diff) BitKernels.Combine<Without>(result, Source(call, 3, scratch), all);
        else if (operation == Operation.Diff1) BitKernels.Combine<Without>(result, all, Source(call, 3, scratch));
        else if (operation == Operation.AndOr) BitKernels.Combine<And>(result, all, Source(call, 3, scratch));
        else if (call.Count == 4) all.CopyTo(result);
    }

    // A bit that occurs a second time is excluded for good.
    private static void KeepSingles(in CommandContext call, Span<byte> result)
    {
        byte[] repeated = new byte[result.Length], both = new byte[result.Length];
        Span<byte> scratch = stackalloc byte[Database.ScratchBytes];
        result.Clear();
        for (int i = 3; i < call.Count; i++)
        {
            ReadOnlySpan<byte> source = Source(call, i, scratch);
            int length = source.Length;
            BitKernels.Combine<And>(both.AsSpan(0, length), result[..length], source);
            BitKernels.Combine<Or>(repeated.AsSpan(0, length), repeated.AsSpan(0, length), both.AsSpan(0, length));
            BitKernels.Combine<Or>(result[..length], result[..length], source);
        }

        BitKernels.Combine<Without>(result, result, repeated);
    }

    private static ReadOnlySpan<byte> Source(in CommandContext call, int index, Span<byte> scratch)
    {
        EntryRef entry = call.Db.Peek(call[index]);
        return entry.Found ? entry.GetString(scratch) : default;
    }
}
