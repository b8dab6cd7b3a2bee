// AROP: one number about the elements in a range of an array.
//
// SUM, MIN and MAX skip elements that are no numbers, and compute in extended precision. AND, OR and XOR take the integer part of each
// number, and skip those that do not fit 64 bits.
using System;
using System.Buffers.Text;
using Hexad.Core;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

internal static class ArrayAggregates
{
    private static readonly byte[][] Names = [.. Array.ConvertAll(Enum.GetNames<Operation>(), System.Text.Encoding.ASCII.GetBytes)];

    private enum Operation
    {
        Sum,
        Min,
        Max,
        And,
        Or,
        Xor,
        Match,
        Used,
    }

    [Command("AROP", arity: -5, Flags.ReadOnly, Group.Array, since: "8.8.0",
        syntax: "key:key start:integer end:integer operation:(SUM | MIN | MAX | AND | OR | XOR | match:{match:MATCH value} | USED)",
        Categories = Acl.Array,
        Summary = "Returns the sum, an extreme, a bitwise combination or a count of the elements in a range of an array.",
        Complexity = "O(log(N)+M) where N is the number of elements and M the number of those in the range.")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void Aggregate(ref CommandContext call)
    {
        if (!ArrayArguments.TryIndex(call, 2, out ulong from) || !ArrayArguments.TryIndex(call, 3, out ulong to)) return;
        int number = 0;
        while (number < Names.Length && !call.IsKeyword(4, Names[number])) number++;
        var operation = (Operation)number;
        if (!ArrayArguments.Check(call, number < Names.Length, "ERR unknown operation"u8)) return;
        bool isWhole = operation == Operation.Match
            ? ArrayArguments.Check(call, call.Count == 6, "ERR MATCH requires a value argument"u8)
            : ArrayArguments.HasArity(call, call.Count == 5);
        if (!isWhole || !ArrayArguments.TryRoot(call, out nint root)) return;
        ArrayCursor cursor = root == 0 ? default : new(root, from, to);
        if (operation <= Operation.Max) Numbers(call.Reply, cursor, operation);
        else if (operation <= Operation.Xor) Bits(call.Reply, cursor, operation);
        else
        {
            Span<byte> room = stackalloc byte[SparseArrays.RoomBytes];
            long count = 0;
            while (cursor.MoveNext()) count += operation == Operation.Used || cursor.Value(room).SequenceEqual(call[5]) ? 1 : 0;
            call.Reply.Integer(count);
        }
    }

    private static void Numbers(ReplyWriter reply, ArrayCursor cursor, Operation operation)
    {
        Span<byte> room = stackalloc byte[SparseArrays.RoomBytes];
        ExtendedFloat result = ExtendedFloat.Zero;
        bool any = false, hasMinus = false, isUndefined = false;
        bool hasNext = cursor.MoveNext();

        // Integers at the start need no rounding while their sum has 63 bits.
        long whole = 0;
        for (; hasNext && cursor.TryInteger(out long next); hasNext = cursor.MoveNext())
        {
            if (operation == Operation.Sum && (whole >> 62 != whole >> 63 || next >> 62 != next >> 63)) break;
            if (operation == Operation.Sum || !any) whole += next;
            else whole = operation == Operation.Min ? Math.Min(whole, next) : Math.Max(whole, next);
            any = true;
            if (operation == Operation.Sum && whole >> 62 != whole >> 63) continue;
            (long sum, long min, long max) = cursor.SkipShortIntegers();
            whole = operation == Operation.Sum ? whole + sum : operation == Operation.Min ? Math.Min(whole, min) : Math.Max(whole, max);
        }

        if (any) result = ExtendedFloat.OfInteger(whole);
        for (; hasNext; hasNext = cursor.MoveNext())
        {
            ReadOnlySpan<byte> text = cursor.Value(room);
            if (!TryNumber(text, out ExtendedFloat value)) continue;
            if (any && operation == Operation.Sum)
            {
                isUndefined |= !result.IsFinite && !value.IsFinite && result.Sign != value.Sign;
                (result, hasMinus) = (result.Plus(value), hasMinus && text[0] == '-');
            }
            else if (!any || (operation == Operation.Min ? value.IsBelow(result) : result.IsBelow(value)))
                (result, hasMinus, any) = (value, text[0] == '-', true);
        }

        if (!any) reply.Null();
        else if (isUndefined) reply.Bulk("nan"u8);
        else reply.Bulk(result.Sign == 0 && hasMinus ? "-0"u8 : result.ToSignificantText());
    }

    private static void Bits(ReplyWriter reply, ArrayCursor cursor, Operation operation)
    {
        Span<byte> room = stackalloc byte[SparseArrays.RoomBytes];
        long result = operation == Operation.And ? -1 : 0;
        bool any = false;
        while (cursor.MoveNext())
        {
            bool hasBits = cursor.TryInteger(out long bits)
                || (TryNumber(cursor.Value(room), out ExtendedFloat value) && value.TryTruncate(out bits));
            if (!hasBits) continue;
            result = operation == Operation.And ? result & bits : operation == Operation.Or ? result | bits : result ^ bits;
            any = true;
        }

        if (any) reply.Integer(result);
        else reply.Null();
    }

    private static bool TryNumber(ReadOnlySpan<byte> text, out ExtendedFloat value)
    {
        // As Redis: a number that it stores as a double counts as that double, whose 17th digit may differ from the text.
        bool isDouble = text.Length <= RdbArrayCodec.DoubleBytes && text.Contains((byte)'.') && !text.Contains((byte)'e');
        if (isDouble && Utf8Parser.TryParse(text, out double number, out _) && (BitConverter.DoubleToInt64Bits(number) & 3) == 0
            && double.IsFinite(number) && RdbArrayCodec.TextOf(number, stackalloc byte[RdbArrayCodec.DoubleBytes]).SequenceEqual(text))
        {
            value = ExtendedFloat.Of(number);
            return true;
        }

        return ExtendedFloat.TryParse(text, out value);
    }
}
