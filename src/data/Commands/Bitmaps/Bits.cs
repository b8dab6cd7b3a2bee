// Strings as arrays of bits; bit 0 is the highest bit of the first byte.
using System;
using System.Numerics;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class Bits
{
    /// <summary>The bits from <c>First</c> to <c>Last</c>, both included; none if First is greater.</summary>
    private readonly record struct BitRange(long First, long Last);

    [Command("SETBIT", arity: 4, Flags.Write | Flags.DenyOom, Group.Bitmap, since: "2.2.0",
        syntax: "key:key offset:integer value:integer",
        Summary = "Sets the bit at an offset of a string to 0 or 1 and returns its previous value.", Complexity = "O(1)")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void SetBit(ref CommandContext call)
    {
        if (!TryOffset(ref call, 2, width: 0, out long offset) || !call.TryLong(3, out long bit, ErrorReplies.BitNotInteger)) return;
        if (bit is not (0 or 1))
        {
            call.Reply.Error(ErrorReplies.BitNotInteger);
            return;
        }

        if (!TryTarget(ref call, offset, out EntryRef entry, out int length, out bool grown)) return;
        Span<byte> bytes = call.Db.Writable(ref entry, length, (int)(offset >> 3), 1);
        ref byte address = ref bytes[(int)(offset >> 3)];
        int shift = 7 - (int)(offset & 7);
        int old = (address >> shift) & 1;
        address = (byte)((address & ~(1 << shift)) | ((int)bit << shift));
        if (grown || old != bit)
        {
            call.Wrote(call[1], EventClass.String, "setbit");
        }

        call.Reply.Integer(old);
    }

    [Command("GETBIT", arity: 3, Flags.ReadOnly | Flags.Fast, Group.Bitmap, since: "2.2.0",
        syntax: "key:key offset:integer",
        Summary = "Returns the bit at an offset of a string.", Complexity = "O(1)")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void GetBit(ref CommandContext call)
    {
        if (!TryOffset(ref call, 2, width: 0, out long offset)) return;
        EntryRef entry = call.Find(call[1]);
        if (entry.Found && !call.Holds(entry, ObjectType.String)) return;
        Span<byte> scratch = stackalloc byte[Database.ScratchBytes];
        ReadOnlySpan<byte> bytes = entry.Found ? entry.GetString(scratch) : default;
        long index = offset >> 3;
        call.Reply.Integer(index < bytes.Length ? (bytes[(int)index] >> (7 - (int)(offset & 7))) & 1 : 0);
    }

    [Command("BITCOUNT", arity: -2, Flags.ReadOnly, Group.Bitmap, since: "2.6.0",
        syntax: "key:key [range:{start:integer end:integer [unit:(BYTE | BIT)^7.0.0]}]",
        Summary = "Returns the number of bits that are 1 in a string.", Complexity = "O(N)",
        History = ["7.0.0|Added the `BYTE` and `BIT` options."])]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void BitCount(ref CommandContext call)
    {
        if (call.Count is 3 or > 5)
        {
            call.Reply.Error(ErrorReplies.Syntax);
            return;
        }

        long start = 0, end = -1;
        if (call.Count > 3 && (!call.TryLong(2, out start) || !call.TryLong(3, out end))) return;
        if (!TryUnit(ref call, 4, out bool inBits)) return;
        EntryRef entry = call.Find(call[1]);
        if (!entry.Found)
        {
            call.Reply.Integer(0);
            return;
        }

        if (!call.Holds(entry, ObjectType.String)) return;
        Span<byte> scratch = stackalloc byte[Database.ScratchBytes];
        ReadOnlySpan<byte> bytes = entry.GetString(scratch);
        call.Reply.Integer(start < 0 && end < 0 && start > end ? 0 : Count(bytes, Resolve(start, end, bytes.Length, inBits)));
    }

    [Command("BITPOS", arity: -3, Flags.ReadOnly, Group.Bitmap, since: "2.8.7",
        syntax: "key:key bit:integer [range:{start:integer [end-unit-block:{end:integer [unit:(BYTE | BIT)^7.0.0]}]}]",
        Summary = "Returns the offset of the first bit that is 0, or 1, in a string.", Complexity = "O(N)",
        History = ["7.0.0|Added the `BYTE` and `BIT` options."])]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void BitPos(ref CommandContext call)
    {
        if (!call.TryLong(2, out long bit)) return;
        if (bit is not (0 or 1))
        {
            call.Reply.Error(ErrorReplies.BitArgument);
            return;
        }

        long start = 0;
        long end = long.MaxValue;
        bool inBits = false;
        if (call.Count > 6)
        {
            call.Reply.Error(ErrorReplies.Syntax);
            return;
        }

        if (call.Count > 3 && !call.TryLong(3, out start)) return;
        if (!TryUnit(ref call, 5, out inBits) || (call.Count > 4 && !call.TryLong(4, out end))) return;
        EntryRef entry = call.Find(call[1]);
        if (!entry.Found)
        {
            call.Reply.Integer(bit == 1 ? -1 : 0);
            return;
        }

        if (!call.Holds(entry, ObjectType.String)) return;
        Span<byte> scratch = stackalloc byte[Database.ScratchBytes];
        ReadOnlySpan<byte> bytes = entry.GetString(scratch);
        BitRange range = Resolve(start, end, bytes.Length, inBits);
        long found = range.First > range.Last ? -1 : First(bytes, range, bit == 1);

        // Without an explicit end, zeros follow the string without limit.
        bool afterEnd = found < 0 && bit == 0 && call.Count <= 4 && range.First <= range.Last;
        call.Reply.Integer(afterEnd ? bytes.Length * 8L : found);
    }

    /// <summary>
    /// Reads the offset of a bit. With a <paramref name="width"/>, "#3" stands for three times the width. Replies with an error and returns
    /// false if it is none.
    /// </summary>
    internal static bool TryOffset(ref CommandContext call, int index, int width, out long offset)
    {
        ReadOnlySpan<byte> argument = call[index];
        bool scaled = width > 0 && argument.Length > 0 && argument[0] == '#';
        long most = StringEdits.LongestFor(call);
        bool valid = NumberText.TryInt64(scaled ? argument[1..] : argument, out offset) && offset >= 0 && offset <= long.MaxValue / 64;
        if (valid && scaled) offset *= width;
        if (valid && offset >> 3 < most) return true;
        call.Reply.Error(ErrorReplies.BitOffset);
        return false;
    }

    /// <summary>
    /// Finds the string at argument 1, or creates it, and returns the length that it needs to contain the bit. Replies with an error and
    /// returns false if the key holds another type.
    /// </summary>
    internal static bool TryTarget(ref CommandContext call, long lastBit, out EntryRef entry, out int length, out bool grows)
    {
        length = (int)(lastBit >> 3) + 1;
        grows = false;
        entry = call.FindForWrite(call[1]);
        if (entry.Found && !call.Holds(entry, ObjectType.String)) return false;
        if (!entry.Found)
        {
            entry = call.Db.SetString(call[1], default, Lifetime.Forever, StringForm.Raw);
            call.Created(call[1], call.Db);
        }

        grows = entry.StringLength < length;
        length = Math.Max(length, entry.StringLength);
        return true;
    }

    private static bool TryUnit(ref CommandContext call, int index, out bool inBits)
    {
        inBits = false;
        if (call.Count <= index) return true;
        inBits = call.IsKeyword(index, "BIT"u8);
        if (inBits || call.IsKeyword(index, "BYTE"u8)) return true;
        call.Reply.Error(ErrorReplies.Syntax);
        return false;
    }

    private static BitRange Resolve(long start, long end, int length, bool inBits)
    {
        long total = inBits ? length * 8L : length;
        if (start < 0) start = Math.Max(total + start, 0);
        if (end < 0) end = Math.Max(total + end, 0);
        end = Math.Min(end, total - 1);
        if (start > end) return new BitRange(1, 0);
        return inBits ? new BitRange(start, end) : new BitRange(start * 8, end * 8 + 7);
    }

    private static long Count(ReadOnlySpan<byte> bytes, BitRange range)
    {
        if (range.First > range.Last) return 0;
        int first = (int)(range.First >> 3);
        int last = (int)(range.Last >> 3);
        int headMask = 0xFF >> (int)(range.First & 7);
        int tailMask = (0xFF00 >> (int)((range.Last & 7) + 1)) & 0xFF;
        if (first == last) return BitOperations.PopCount((uint)(bytes[first] & headMask & tailMask));
        long count = BitOperations.PopCount((uint)(bytes[first] & headMask)) + BitOperations.PopCount((uint)(bytes[last] & tailMask));
        return count + BitKernels.Count(bytes[(first + 1)..last]);
    }

    private static long First(ReadOnlySpan<byte> bytes, BitRange range, bool set)
    {
        for (long at = range.First; at <= range.Last;)
        {
            byte b = set ? bytes[(int)(at >> 3)] : (byte)~bytes[(int)(at >> 3)];
            int inByte = (int)(at & 7);
            if (b == 0 && inByte == 0)
            {
                int skip = bytes[(int)(at >> 3)..].IndexOfAnyExcept(set ? (byte)0 : (byte)0xFF);
                if (skip < 0) return -1;
                at += skip * 8L;
                continue;
            }

            int leading = BitOperations.LeadingZeroCount((uint)(byte)(b << inByte) << 24);
            if (leading < 8) return at + leading <= range.Last ? at + leading : -1;
            at = (at | 7) + 1;
        }

        return -1;
    }
}
