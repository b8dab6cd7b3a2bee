using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>
/// WAIT and WAITAOF: the least answer of the primaries that a client has written to, or of all if it has not written. One that
/// has been lost or replaced may lack the writes. It counts as 0 until the client has got that answer, and writes again.
/// </summary>
internal sealed class WrittenShards : ISessionWait
{
    private readonly CallsModule _calls;
    private readonly Pipeline _pipeline;
    private readonly List<ClusterNode> _nodes = [];
    private bool _hasOwn, _hasLoss, _hasReportedLoss;
    private bool? _unblocksWithError;

    public WrittenShards(CallsModule calls, Pipeline pipeline)
    {
        (_calls, _pipeline) = (calls, pipeline);
        pipeline.Lost += Lose;
    }

    private IEnumerable<ClusterNode> Primaries => _calls.Nodes.Where(static node => node.ServesSlots);

    public void AddOwn()
    {
        if (!_hasOwn) Add(_calls.Myself);
        _hasOwn = true;
    }

    public void Add(ClusterNode? node)
    {
        if (_hasReportedLoss) _hasLoss = _hasReportedLoss = false;
        if (node is not null && !_nodes.Contains(node)) _nodes.Add(node);
    }

    public void AddAll()
    {
        foreach (ClusterNode node in Primaries) Add(node);
    }

    public void Wait(in Arguments call)
    {
        var command = new CommandEncoder();
        command.Add(call);
        _pipeline.BeginAlone(this);
        Ask(command.Bytes, goals: call.Count - 2, reply => _pipeline.End(RawReply.Pieces(reply)));
    }

    /// <summary>Sends encoded commands, of which the last reply counts: that to the call, or to a transaction with only the call.</summary>
    public void Ask(ReadOnlySpan<byte> commands, int goals, Action<byte[][]> done)
    {
        foreach (ClusterNode node in _nodes.FindAll(static node => !node.IsPrimary)) Lose(node);
        ClusterNode[] asked = [.. _nodes.Count > 0 ? _nodes : Primaries.DefaultIfEmpty(_calls.Myself)];
        List<byte[]> replies = [];
        _unblocksWithError = null;
        CallEnded ended = (reply, fault) =>
        {
            bool isLost = fault != CallFault.None || IsFromReplica(reply);
            if (isLost) Lose(asked[replies.Count]);
            replies.Add(isLost ? [] : ReplyToCall(reply));
            if (replies.Count == asked.Length) done(Least(goals, [.. replies]));
            else if (_unblocksWithError is { } withError) _pipeline.Calls.Unblock(withError);
        };
        foreach (ClusterNode node in asked) _pipeline.Calls.SendTo(node, commands, CallTraits.Unordered, new CallTag(ended));
    }

    public void Unblock(Session session, bool withError)
    {
        _unblocksWithError = withError;
        _pipeline.Calls.Unblock(withError);
    }

    // A primary can step down before this node hears of it.
    private static bool IsFromReplica(ReadOnlySpan<byte> replies) => replies.IndexOf(" cannot be used with replica instances"u8) >= 0;

    private static byte[] ReplyToCall(byte[] replies) => RawReply.Split(replies) is [_, _, byte[] ofExec]
        ? RawReply.ElementsOf(ofExec) is [byte[] only] ? only : ofExec
        : replies;

    private void Lose(ClusterNode node)
    {
        if (_nodes.Remove(node)) (_hasLoss, _hasReportedLoss, _hasOwn) = (true, false, false);
    }

    // WAIT has one goal and one count, and WAITAOF has two.
    private byte[][] Least(int goals, byte[][] replies)
    {
        if (RawReply.FirstError(replies) is { } error) return [error];
        (_hasReportedLoss, _hasOwn) = (_hasLoss, false);
        byte[][][] counts = [.. replies.Select(reply => goals == 1 ? [reply] : RawReply.ElementsOf(reply))];
        byte[][] least = new byte[goals][];
        for (int i = 0; i < goals; i++)
            least[i] = RawReply.Integer(_hasLoss ? 0 : counts.Min(count => i < count.Length ? RawReply.NumberOf(count[i]) : 0));
        return goals == 1 ? least : [RawReply.Header('*', goals), .. least];
    }
}
