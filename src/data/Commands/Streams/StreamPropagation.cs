// How the effects of reads on consumer groups are propagated. The result of a read depends on the time, so replicas get its effects
// instead:
//
//   delivered      XCLAIM key group consumer 0 id TIME ms RETRYCOUNT n FORCE JUSTID LASTID id        (not with NOACK)
//   read           XGROUP SETID key group id ENTRIESREAD n
//   consumer made  XGROUP CREATECONSUMER key group consumer                       (unless XCLAIM follows, which makes it by itself)
using System;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>Propagates changes to consumer groups.</summary>
internal static class StreamPropagation
{
    // An XCLAIM without its three names.
    private const int ClaimBytes = 300;

    /// <summary>
    /// The number of entries that a call may still deliver, since each is propagated with these names. A call that is repeated from a
    /// primary or from the log has no limit.
    /// </summary>
    public static long RoomForClaims(in CommandContext call, long nameBytes) =>
        call.Db.Expired == ExpiredKeys.Ignore ? long.MaxValue : Math.Max(0, call.Services.PropagationRoom() / (ClaimBytes + nameBytes));

    /// <summary>An entry is pending for a consumer.</summary>
    public static void Claim(in CommandContext call, ReadOnlySpan<byte> key, StreamGroup group, in StreamPending pending)
    {
        if (!call.Services.IsPropagating) return;
        Propagation also = call.Propagation;
        Span<byte> text = stackalloc byte[StreamId.MaxBytes];
        also.Also(call.Db.Index, 14);
        also.Add("XCLAIM"u8);
        also.Add(key);
        also.Add(group.Name);
        also.Add(pending.Consumer.Name);
        also.Add("0"u8);
        also.Add(pending.Id.Format(text));
        also.Add("TIME"u8);
        also.Add(pending.DeliveredMs);
        also.Add("RETRYCOUNT"u8);
        also.Add(pending.Deliveries);
        also.Add("FORCE"u8);
        also.Add("JUSTID"u8);
        also.Add("LASTID"u8);
        also.Add(group.LastId.Format(text));
    }

    /// <summary>An entry is not pending any more.</summary>
    public static void Acknowledgement(in CommandContext call, ReadOnlySpan<byte> key, StreamGroup group, StreamId id)
    {
        Propagation also = call.Propagation;
        also.Also(call.Db.Index, 4);
        also.Add("XACK"u8);
        also.Add(key);
        also.Add(group.Name);
        also.Add(id.Format(stackalloc byte[StreamId.MaxBytes]));
    }

    /// <summary>The position of a group has changed.</summary>
    public static void Position(in CommandContext call, ReadOnlySpan<byte> key, StreamGroup group)
    {
        Propagation also = call.Propagation;
        also.Also(call.Db.Index, 7);
        also.Add("XGROUP"u8);
        also.Add("SETID"u8);
        also.Add(key);
        also.Add(group.Name);
        also.Add(group.LastId.Format(stackalloc byte[StreamId.MaxBytes]));
        also.Add("ENTRIESREAD"u8);
        also.Add(group.EntriesRead);
    }

    /// <summary>A consumer was created.</summary>
    public static void Consumer(in CommandContext call, ReadOnlySpan<byte> key, StreamGroup group, StreamConsumer consumer)
    {
        Propagation also = call.Propagation;
        also.Also(call.Db.Index, 5);
        also.Add("XGROUP"u8);
        also.Add("CREATECONSUMER"u8);
        also.Add(key);
        also.Add(group.Name);
        also.Add(consumer.Name);
    }
}
