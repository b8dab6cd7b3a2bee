using System;
using System.Text;
using Hexad.ChangeRules;
using Hexad.Wire.Resp;

namespace Hexad.ChangeLog;

/// <summary>The reply to XREAD or XRANGE.</summary>
internal static class StreamReply
{
    /// <summary>The user may have lost rights while the read waited, which <paramref name="mayRead"/> says.</summary>
    public static void Write(ReplyWriter reply, StreamCall call, ReadResult result, bool mayRead)
    {
        bool hasProgress = !call.IsRange && result.Changes.Count < (call.Count ?? StreamCall.MaxCount) && result.End.EndsStamp
            && (result.Changes.Count > 0 || result.HasProgress);
        if (result.Error is { } error) reply.Error(error);
        else if (!mayRead) reply.Error(ChangeCommands.NoPermission);
        else if (call is { IsRange: true, Count: null } && result.IsFull)
            reply.Error("ERR The range is too long for one reply. Read it in parts, with COUNT"u8);
        else if (call.IsRange) WriteEntries(reply, result, hasProgress);
        else if (result.Changes.Count == 0 && !hasProgress) reply.NullArray();
        else
        {
            reply.BeginCounted();
            reply.Pair();
            reply.Bulk(Encoding.Latin1.GetBytes(call.Name));
            WriteEntries(reply, result, hasProgress);
            reply.EndCountedPairs(1);
        }
    }

    private static void WriteEntries(ReplyWriter reply, ReadResult result, bool hasProgress)
    {
        reply.Array(result.Changes.Count + (hasProgress ? 1 : 0));
        foreach (PlacedChange<ReadOnlyMemory<byte>> entry in result.Changes) reply.Raw(entry.Change.Span);
        if (hasProgress) reply.Raw(ChangeEntries.Progress(result.End));
    }
}
