// CLUSTERSCAN: SCAN over all nodes of a cluster.
//
//   0                          the beginning; the reply has the first real cursor and no keys
//   1f3a9c02-{123}-45          process, slot, position within the slot
//
// The slot is written as a hash tag, so that clients send the next call to the node that has it. A position is valid only in the
// process that returned it: another one, such as a replica that has taken over, starts the slot again.
using System;
using System.Buffers.Text;
using System.Globalization;
using System.Text;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Serving;

namespace Hexad.Clustering;

public static class ClusterScanCommand
{
    private const int ProcessDigits = 8;

    // For each slot, a number whose digits hash to it.
    private static readonly Lazy<int[]> Tags = new(FindTags);

    [Command("CLUSTERSCAN", arity: -2, Flags.ReadOnly, Group.Cluster, since: "9.1.0",
        syntax: "cursor [MATCH match-pattern:pattern] [COUNT count:integer] [TYPE type] [SLOT slot:integer]",
        Summary = "Iterates over the keys of all nodes of a cluster, returning a few per call.",
        Complexity = "O(1) per call, O(N) for a complete iteration over N keys.", Categories = Acl.Keyspace,
        Tips = "nondeterministic_output request_policy:special response_policy:special", Traits = Traits.NeedsSlots)]
    [Key(1, KeyFlags.NotKey)]
    public static void ClusterScan(ref CommandContext call, Session session, NodeState node, ClusterModule? cluster)
    {
        if (cluster is not { } part)
        {
            call.Reply.Error(ErrorReplies.ClusterDisabled);
            return;
        }

        var options = new ScanOptions();
        int only = -1;
        for (int i = 2; i < call.Count; i += 2)
        {
            if (i + 1 < call.Count && call.IsKeyword(i, "SLOT"u8))
            {
                if (TrySlot(call[i + 1], out only)) continue;
                call.Reply.Error("ERR Invalid or out of range slot"u8);
                return;
            }

            if (!options.TryRead(ref call, i)) return;
        }

        KeyBuffer keys = call.Services.Scanned;
        keys.Clear();
        string process = node.RunId.ToString()[..ProcessDigits];
        if (call[1].SequenceEqual("0"u8))
        {
            options.Reply(ref call, Cursor(process, Math.Max(only, 0), 0), keys);
            return;
        }

        if (!TryCursor(call[1], process, out int slot, out ulong position))
        {
            call.Reply.Error(ErrorReplies.InvalidCursor);
            return;
        }

        ClusterNode? owner = part.Machine.Slots.Owner(slot);
        bool hasEnded = false;
        for (long steps = options.MostSteps; steps > 0 && keys.Count < options.Count; steps--)
        {
            position = call.Db.Scan(position, new SlotIndex((ushort)slot), keys);
            if (position != 0) continue;
            hasEnded = only >= 0;
            if (hasEnded) break;
            do slot++;
            while (slot < SlotIndex.Count && part.Machine.Slots.Owner(slot) == owner && call.Db.CountInSlot(new((ushort)slot)) == 0);
            hasEnded = slot == SlotIndex.Count;
            if (hasEnded || part.Machine.Slots.Owner(slot) != owner) break;
        }

        options.Reply(ref call, hasEnded ? "0"u8 : Cursor(process, slot, position), keys);
    }

    private static bool TrySlot(ReadOnlySpan<byte> text, out int slot)
    {
        bool valid = NumberText.TryInt64(text, out long number) && number is >= 0 and < SlotIndex.Count;
        slot = valid ? (int)number : -1;
        return valid;
    }

    private static byte[] Cursor(string process, int slot, ulong position) =>
        Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{process}-{{{Tags.Value[slot]}}}-{position}"));

    private static bool TryCursor(ReadOnlySpan<byte> text, string process, out int slot, out ulong position)
    {
        slot = SlotIndex.Of(text).Value;
        position = 0;
        int tag = text.IndexOf("-{"u8), end = text.LastIndexOf("}-"u8);
        if (tag < 0 || end < tag + 3) return false;
        ReadOnlySpan<byte> number = text[(end + 2)..];
        if (!Utf8Parser.TryParse(number, out position, out int digits) || digits != number.Length) return false;
        if (!Ascii.Equals(text[..tag], process)) position = 0;
        return true;
    }

    private static int[] FindTags()
    {
        var tags = new int[SlotIndex.Count];
        Array.Fill(tags, -1);
        Span<byte> digits = stackalloc byte[10];
        for (int number = 0, found = 0; found < tags.Length; number++)
        {
            Utf8Formatter.TryFormat(number, digits, out int length);
            ref int tag = ref tags[SlotIndex.Of(digits[..length]).Value];
            if (tag >= 0) continue;
            tag = number;
            found++;
        }

        return tags;
    }
}
