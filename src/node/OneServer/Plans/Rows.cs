using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.Commands;

namespace Hexad.OneServer;

/// <summary>Commands that do the same with each of their keys: MGET, MSET, DEL.</summary>
internal static class Rows
{
    public static Plan PlanOf(Request request)
    {
        if (request.Keys[^1].At + request.Row.Keys[0].Step > request.Words.Length)
            return Plan.Answer(RawReply.Error(ErrorReplies.WrongArity(request.Row.FullName)));
        List<List<RequestKey>> groups = request.BySlot();
        return Plan.Run(groups.ConvertAll(request.With), replies => Merge(request, groups, replies));
    }

    // Counts are added, and arrays have an element for each key.
    private static byte[][] Merge(Request request, List<List<RequestKey>> groups, byte[][] replies)
    {
        if (RawReply.FirstError(replies) is { } error) return [error];
        if (replies[0] is [(byte)':', ..]) return [RawReply.Integer(replies.Sum(RawReply.NumberOf))];
        if (replies[0] is not [(byte)'*', ..]) return [replies[0]];
        byte[][] pieces = new byte[1 + request.Keys.Count][];
        pieces[0] = RawReply.Header('*', request.Keys.Count);
        int first = request.Keys[0].At, step = request.Row.Keys[0].Step;
        for (int i = 0; i < replies.Length; i++)
        {
            var reader = new RespReader(replies[i]);
            reader.Number();
            foreach (RequestKey key in groups[i]) pieces[1 + (key.At - first) / step] = reader.Skip().ToArray();
        }

        return pieces;
    }
}
