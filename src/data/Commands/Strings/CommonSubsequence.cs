// LCS: the longest common subsequence of two strings, from a table with the length for every pair of prefixes.
//
//   length[i, j] = 0                                        when i or j is 0
//                = length[i-1, j-1] + 1                     when a[i-1] = b[j-1]
//                = max(length[i-1, j], length[i, j-1])      otherwise
//
// Along a row, the length grows by 0 or 1, so the table has one bit for each pair, and one addition computes 64 of them (Heikki Hyyrö,
// "Bit-parallel LCS-length computation revisited"). Walking back from the last corner along equal bytes gives the subsequence itself, and
// the matching ranges. As Redis: the strings are refused if a table of 4·(|a|+1)·(|b|+1) bytes would exceed proto-max-bulk-len.
using System;
using System.Numerics;
using Hexad.Keyspace;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

internal static class CommonSubsequence
{
    private ref struct Options
    {
        public bool Length;
        public bool Indexes;
        public bool MatchLengths;
        public long MinMatch;
    }

    [Command("LCS", arity: -3, Flags.ReadOnly, Group.String, since: "7.0.0",
        syntax: "key1:key key2:key [LEN] [IDX] [MINMATCHLEN min-match-len:integer] [WITHMATCHLEN]",
        Summary = "Returns the longest common subsequence of two strings.",
        Complexity = "O(N*M) where N and M are the lengths of the two strings.", AcrossSlots = AcrossSlots.Compute)]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access, Last = 1)]
    internal static void Lcs(ref CommandContext call)
    {
        long lengthA = LengthOf(call.Find(call[1])), lengthB = LengthOf(call.Find(call[2]));
        if (lengthA < 0 || lengthB < 0)
        {
            call.Reply.Error(ErrorReplies.LcsNotStrings);
            return;
        }

        if (!TryOptions(ref call, out Options options)) return;
        // Checked before anything is copied: copying two strings of 512 MB would block other clients for too long.
        long tableBytes = (lengthA + 1) * (lengthB + 1) * sizeof(int);
        if (tableBytes > Math.Min(call.Services.Options.ProtoMaxBulkBytes, Array.MaxLength))
        {
            call.Reply.Error(ErrorReplies.LcsTooLarge);
            return;
        }

        byte[] a = Text(call.Db, call[1], lengthA), b = Text(call.Db, call[2], lengthB);
        var table = new Table(a, b);
        if (options.Length && !options.Indexes) call.Reply.Integer(table.Length);
        else if (!options.Indexes) call.Reply.Bulk(WalkBack(a, b, table, options, null, out _));
        else ReplyMatches(call.Reply, a, b, table, options);
    }

    // The length of a string, 0 for a missing key, -1 for another type.
    private static long LengthOf(EntryRef entry)
    {
        if (!entry.Found) return 0;
        if (!entry.IsString) return -1;
        Span<byte> scratch = stackalloc byte[Database.ScratchBytes];
        return entry.GetString(scratch).Length;
    }

    private static byte[] Text(Database db, ReadOnlySpan<byte> key, long length)
    {
        if (length == 0) return [];
        Span<byte> scratch = stackalloc byte[Database.ScratchBytes];
        return db.PeekRaw(key).GetString(scratch).ToArray();
    }

    private static bool TryOptions(ref CommandContext call, out Options options)
    {
        options = default;
        for (int i = 3; i < call.Count; i++)
        {
            if (call.IsKeyword(i, "IDX"u8)) options.Indexes = true;
            else if (call.IsKeyword(i, "LEN"u8)) options.Length = true;
            else if (call.IsKeyword(i, "WITHMATCHLEN"u8)) options.MatchLengths = true;
            else if (call.IsKeyword(i, "MINMATCHLEN"u8) && i + 1 < call.Count)
            {
                if (!call.TryLong(++i, out long minLength)) return false;
                options.MinMatch = Math.Max(minLength, 0);
            }
            else
            {
                call.Reply.Error(ErrorReplies.Syntax);
                return false;
            }
        }

        if (!options.Length || !options.Indexes) return true;
        call.Reply.Error(ErrorReplies.LcsAmbiguous);
        return false;
    }

    private static void ReplyMatches(ReplyWriter reply, byte[] a, byte[] b, Table table, Options options)
    {
        reply.Map(2);
        reply.Bulk("matches"u8);
        reply.BeginCounted();
        WalkBack(a, b, table, options, reply, out int matches);
        reply.EndCountedArray(matches);
        reply.Bulk("len"u8);
        reply.Integer(table.Length);
    }

    // Follows the table from its last corner to the start. Matching bytes lead diagonally to i - 1 and j - 1; a matching range ends where
    // the next step is not diagonal, or at the start of a string. Ranges are therefore returned from the last to the first.
    private static byte[] WalkBack(byte[] a, byte[] b, Table table, Options options, ReplyWriter? reply, out int matches)
    {
        int i = a.Length;
        int j = b.Length;
        int left = table.Length;
        byte[] common = new byte[left];
        int length = 0;
        matches = 0;
        while (i > 0 && j > 0)
        {
            if (a[i - 1] == b[j - 1])
            {
                common[--left] = a[i - 1];
                length++;
                i--;
                j--;
                if (i > 0 && j > 0) continue;
            }
            else if (length == 0)
            {
                if (table.GrowsAt(i, j)) i--;
                else j--;
                continue;
            }

            if (length > 0 && length >= options.MinMatch)
            {
                matches++;
                if (reply is not null) ReplyMatch(reply, i, j, length, options.MatchLengths);
            }

            length = 0;
        }

        return common;
    }

    private static void ReplyMatch(ReplyWriter reply, int startA, int startB, int length, bool withLength)
    {
        reply.Array(withLength ? 3 : 2);
        reply.Array(2);
        reply.Integer(startA);
        reply.Integer(startA + length - 1);
        reply.Array(2);
        reply.Integer(startB);
        reply.Integer(startB + length - 1);
        if (withLength) reply.Integer(length);
    }

    /// <summary>Bit j - 1 of row i is 0 if length[i, j] exceeds length[i, j - 1].</summary>
    private readonly struct Table
    {
        private readonly ulong[] _rows;
        private readonly int _words;

        public Table(ReadOnlySpan<byte> a, ReadOnlySpan<byte> b)
        {
            int words = _words = (b.Length + 63) / 64, masks = 1;

            // For each byte of a, a mask of where b has it. Mask 0 collects the other bytes.
            Span<short> maskOf = stackalloc short[256];
            foreach (byte each in a)
                if (maskOf[each] == 0) maskOf[each] = (short)masks++;
            var matches = new ulong[masks * words];
            for (int j = 0; j < b.Length; j++) matches[maskOf[b[j]] * words + j / 64] |= 1UL << j;
            _rows = GC.AllocateUninitializedArray<ulong>((a.Length + 1) * words);
            _rows.AsSpan(0, words).Fill(ulong.MaxValue);
            for (int i = 0; i < a.Length; i++)
                Advance(_rows.AsSpan(i * words, words), matches.AsSpan(maskOf[a[i]] * words, words), _rows.AsSpan((i + 1) * words, words));
            foreach (ulong word in _rows.AsSpan(a.Length * words)) Length += BitOperations.PopCount(~word);
        }

        /// <summary>The length of the longest common subsequence.</summary>
        public int Length { get; }

        public bool GrowsAt(int i, int j) => (_rows[i * _words + (j - 1) / 64] >> (j - 1) & 1) == 0;

        private static void Advance(ReadOnlySpan<ulong> above, ReadOnlySpan<ulong> matches, Span<ulong> row)
        {
            ulong carry = 0;
            for (int w = 0; w < above.Length; w++)
            {
                ulong bits = above[w], matched = bits & matches[w], sum = bits + matched + carry;
                carry = (matched | (bits & ~sum)) >> 63;
                row[w] = sum | (bits - matched);
            }
        }
    }
}
