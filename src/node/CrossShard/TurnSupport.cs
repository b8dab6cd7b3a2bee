using System.Collections.Generic;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;
using Hexad.TransactionRules;

namespace Hexad.CrossShard;

/// <summary>
/// Knows which primaries refuse a turn of hot keys that a blocked client waits for. One before 0.7.0 would run it, and the client would
/// miss what one member adds and the next one removes. Such a node does not know the topic of the question.
/// </summary>
internal sealed class TurnSupport
{
    public const string Topic = "txn.turns";

    private const int AskEveryMs = 1_000;

    private readonly NodeState _node;
    private readonly CallsModule _calls;
    private readonly HashSet<ClusterNode> _supporting = [], _asked = [];
    private MonotonicMs _nextRoundAt;

    public TurnSupport(NodeState node, CallsModule calls)
    {
        (_node, _calls) = (node, calls);
        calls.Handle(Topic, static call => call.RespondAtOnce([]), passesScripts: true);
    }

    /// <summary>Asks the owners of some keys, unless it has just done so.</summary>
    public void Ask(LockSet keys)
    {
        if (_node.Now.Monotonic >= _nextRoundAt)
        {
            _nextRoundAt = _node.Now.Monotonic + AskEveryMs;
            _asked.Clear();
            _supporting.RemoveWhere(peer => _calls.Find(peer.Id) != peer);
        }

        for (int i = 0; i < keys.Count; i++)
            if (_calls.OwnerOf(keys[i].Resource.Slot) is { IsMyself: false } owner && _asked.Add(owner)) Ask(owner);
    }

    /// <summary>Why transactions on these keys must run one by one, or null.</summary>
    public string? Veto(LockSet keys) =>
        keys.HasSlot(slot => _calls.OwnerOf(slot) is { IsMyself: false } owner && !_supporting.Contains(owner))
            ? "TRYAGAIN A primary may have an older release"
            : null;

    private void Ask(ClusterNode owner) => _calls.RequestFromNode(owner, new RpcRequest(Topic, Body: []), response =>
    {
        if (response.Fault == CallFault.None) _supporting.Add(owner);
        else _supporting.Remove(owner);
    });
}
