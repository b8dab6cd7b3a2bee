// XREAD and XREADGROUP on streams of several slots: one call for each stream.
//
//   XREAD[GROUP GROUP group consumer] [COUNT count] [BLOCK ms] [CLAIM ms] [NOACK] STREAMS key … id …
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>The options of a read that say how it waits. A time is -1 if it is not given, and a position 0.</summary>
internal readonly record struct StreamOptions(int GroupAt, long BlockMs, long ClaimMs)
{
    public static StreamOptions Of(in Arguments call)
    {
        var found = new StreamOptions(0, -1, -1);
        for (int i = 1; i < call.Count - 1 && !Ascii.EqualsIgnoreCase(call[i], "STREAMS"u8); i++)
        {
            bool hasNumber = NumberText.TryInt64(call[i + 1], out long number);
            if (Ascii.EqualsIgnoreCase(call[i], "GROUP"u8)) (found, i) = (found with { GroupAt = i + 1 }, i + 2);
            else if (hasNumber && Ascii.EqualsIgnoreCase(call[i], "BLOCK"u8)) found = found with { BlockMs = number };
            else if (hasNumber && Ascii.EqualsIgnoreCase(call[i], "CLAIM"u8)) found = found with { ClaimMs = number };
        }

        return found;
    }
}

/// <summary>The plans of reads from streams.</summary>
internal static class StreamReads
{
    /// <summary>
    /// With <paramref name="fixesIds"/>, a read that finds nothing replaces "$" and "+" in the request by what they mean at that moment.
    /// </summary>
    public static Plan PlanOf(ClientCall request, ScratchKeyspace scratch, bool fixesIds = false)
    {
        List<CallKey> keys = request.Keys;
        int groupAt = StreamOptions.Of(request.Whole.Arguments).GroupAt;
        bool isGroup = (request.Row.Flags & Flags.Write) != 0;
        if (keys[0].At + 2 * keys.Count != request.Words.Length || isGroup != groupAt > 0)
            return Plan.Answer(scratch.ReplyWithoutKeys(request));
        List<TransactionCall> reads = keys.ConvertAll(key =>
            TransactionCall.Of(key.Slot, key.Database, [.. request.Words[..keys[0].At], key.Name, IdOf(request, key)]));
        if (isGroup) return OfGroup(request, reads, request.Words[groupAt]);
        List<CallKey> relative = keys.FindAll(key => fixesIds && IdOf(request, key) is [(byte)'$' or (byte)'+']);
        reads.AddRange(relative.Select(static key =>
            key.Call("XREVRANGE", [(byte)'+'], [(byte)'-'], ClientCall.Word("COUNT"), [(byte)'1'])));
        return Plan.Of(reads, replies =>
        {
            for (int i = 0; i < relative.Count; i++) request.Words[relative[i].At + keys.Count] = LastIdOf(replies[keys.Count + i]);
            return Merge(request, replies[..keys.Count]);
        });
    }

    public static bool HasRelativeId(in Arguments call)
    {
        for (int i = call.Count / 2; i < call.Count; i++)
            if (call[i] is [(byte)'$' or (byte)'+']) return true;
        return false;
    }

    public static byte[] IdOf(ClientCall request, CallKey key) => request.Words[key.At + request.Keys.Count];

    // Nothing is delivered if the call is wrong for any stream. The read of that stream alone has the error.
    private static Plan OfGroup(ClientCall request, List<TransactionCall> reads, byte[] group)
    {
        List<TransactionCall> checks = request.Keys.ConvertAll(key => key.Call("XPENDING", group, [(byte)'-'], [(byte)'+'], [(byte)'1']));
        return request.Read(request.Keys, checks, seen =>
        {
            for (int i = 0; i < seen.Length; i++)
            {
                byte[] id = IdOf(request, request.Keys[i]);
                if (RawReply.IsError(seen[i]) || (id is not [(byte)'>'] && !StreamIdText.TryParse(id, 0, out _))) return Plan.Of(reads[i]);
            }

            return Plan.Of(reads, replies => Merge(request, replies));
        });
    }

    private static byte[] LastIdOf(byte[] range)
    {
        var reader = new RespReader(range);
        return reader.Number() > 0 && reader.Number() > 0 ? reader.Text().ToArray() : [(byte)'0'];
    }

    // Each reply is null, or an array or a map with one stream.
    private static byte[][] Merge(ClientCall request, byte[][] replies)
    {
        if (RawReply.FirstError(replies) is { } error) return [error];
        byte[][] served = Array.FindAll(replies, static reply => !RawReply.IsNull(reply));
        if (served.Length == 0) return [RawReply.NullArray(request.IsResp3)];
        return [RawReply.Header((char)served[0][0], served.Length), .. served.Select(static reply => reply["*1\r\n".Length..])];
    }
}
