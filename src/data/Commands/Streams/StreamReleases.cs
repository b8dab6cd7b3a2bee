// XNACK: a consumer hands pending entries back to its group. They stay pending, for no consumer, and the next claim takes them first,
// whatever idle time it asks for. The mode says what happens to the number of deliveries:
//
//   SILENT   one less: the consumer has not tried          FAIL   unchanged          FATAL   the greatest number: nobody should try again
using System;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class StreamReleases
{
    private enum Mode : byte
    {
        Unknown,
        Silent,
        Fail,
        Fatal,
    }

    private ref struct Plan
    {
        public Mode Mode;
        public int IdsAt;
        public int IdsEnd;
        public long Deliveries;
        public bool Forces;
    }

    [Command("XNACK", arity: -7, Flags.Write | Flags.Fast, Group.Stream, since: "8.8.0",
        syntax: "key:key group mode:(SILENT | FAIL | FATAL) IDS ids:{numids:integer id+} [RETRYCOUNT count:integer] [FORCE]",
        Summary = "Releases pending entries of a consumer group, so that any consumer can claim them at once.",
        Complexity = "O(log(N)) for each entry where N is the number of pending entries.", Feature = "streams-8.8")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void Release(ref CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!StreamEdit.TryGroupOf(call, entry, out StreamGroup group) || !TryPlan(call, out Plan plan)) return;
        StreamEdit stream = StreamEdit.Begin(call, entry);
        long released = 0;
        for (int i = plan.IdsAt; i < plan.IdsEnd; i++)
        {
            StreamIdText.TryParse(call[i], 0, out StreamId id);
            if (!group.TryFindPending(id, out StreamPending pending) && !(plan.Forces && StreamTree.Contains(stream.Root, id))) continue;
            stream.Groups.Release(stream.Root, group, id, DeliveriesAfter(plan, pending.Deliveries));
            released++;
        }

        stream.Save(call, call[1]);
        call.Services.Changes += released;
        if (released > 0) call.Services.KeyReady(call.Db, call[1]);
        call.Reply.Integer(released);
    }

    private static long DeliveriesAfter(in Plan plan, long before) => plan.Deliveries >= 0 ? plan.Deliveries : plan.Mode switch
    {
        Mode.Silent => Math.Max(1, before) - 1,
        Mode.Fatal => long.MaxValue,
        _ => before,
    };

    private static bool TryPlan(in CommandContext call, out Plan plan)
    {
        plan = new Plan { Deliveries = -1 };
        plan.Mode = call.IsKeyword(3, "SILENT"u8) ? Mode.Silent
            : call.IsKeyword(3, "FAIL"u8) ? Mode.Fail
            : call.IsKeyword(3, "FATAL"u8) ? Mode.Fatal
            : Mode.Unknown;
        if (plan.Mode == Mode.Unknown) return Refuse(call, StreamCallErrors.ReleaseMode);
        for (int i = 4; i < call.Count; i++)
        {
            bool more = i + 1 < call.Count;
            if (call.IsKeyword(i, "FORCE"u8)) plan.Forces = true;
            else if (more && call.IsKeyword(i, "IDS"u8))
            {
                if (!call.TryLong(++i, out long count, StreamCallErrors.IdCountNotPositive)) return false;
                if (count is < 1 or > int.MaxValue) return Refuse(call, StreamCallErrors.IdCountNotPositive);
                if (count >= call.Count - i) return Refuse(call, StreamCallErrors.IdCountMismatch);
                (plan.IdsAt, plan.IdsEnd) = (i + 1, i + 1 + (int)count);
                i += (int)count;
            }
            else if (more && call.IsKeyword(i, "RETRYCOUNT"u8))
            {
                if (!call.TryLong(++i, out plan.Deliveries)) return false;
                if (plan.Deliveries < 0) return Refuse(call, StreamCallErrors.NegativeRetryCount);
            }
            else return Refuse(call, StreamCallErrors.OptionOfXNack(call[i]));
        }

        for (int i = plan.IdsAt; i < plan.IdsEnd; i++)
            if (!StreamIdText.TryId(call, i, out _)) return false;
        return plan.IdsAt != 0 || Refuse(call, StreamCallErrors.NoIds);
    }

    private static bool Refuse(in CommandContext call, ReadOnlySpan<byte> error)
    {
        call.Reply.Error(error);
        return false;
    }
}
