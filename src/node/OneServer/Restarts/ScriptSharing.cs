// Scripts travel by RPC and not in the replication stream: a node that restarts continues that stream without a snapshot, a new shard
// never gets it, and Redis must not see a change in it.
//
//   message   the stamp of the last flush, ( stamp, source )*
//
// A process that is seen for the first time gets all scripts. After that, a node sends it those of its own clients. Within a shard it
// also passes on the others, since their first sender may have failed halfway.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Wire;

namespace Hexad.OneServer;

/// <summary>Sends the <see cref="SharedScripts"/> to the nodes that lack them.</summary>
public sealed class ScriptSharing : IModule
{
    private const string Topic = "scripts.share";
    private const int LookEveryMs = 50;

    // The receiver compiles a message in one step.
    private const int MessageBytes = 32 * 1024;

    private readonly NodeState _node;
    private readonly ClusterModule _cluster;
    private readonly CallsModule _calls;
    private readonly SharedScripts _shared;
    private readonly Dictionary<ClusterNode, Recipient> _recipients = [];
    private MonotonicMs _nextLook;

    public ScriptSharing(NodeState node, Scripts scripts, ClusterModule cluster, CallsModule calls)
    {
        (_node, _cluster, _calls) = (node, cluster, calls);
        scripts.Shared = _shared = new SharedScripts(node, scripts);
        _shared.Changed += () => calls.Soon(SendToAll);
        calls.Handle(Topic, Receive);
    }

    /// <summary>The ticks of the cluster are frequent enough.</summary>
    public MonotonicMs NextWake => new(long.MaxValue);

    /// <summary>Whether scripts are on their way to a node that is worth waiting for.</summary>
    internal bool IsSending => _recipients.Any(static entry => entry.Value.OpenCount > 0 && Arrivals.CanAnswerSoon(entry.Key));

    /// <inheritdoc/>
    public void Start()
    {
    }

    /// <inheritdoc/>
    public void Tick()
    {
        if (!_cluster.IsStarted || _node.Now.Monotonic < _nextLook) return;
        _nextLook = _node.Now.Monotonic + LookEveryMs;
        // The others learn from the token that this process is new.
        if (_node.Options is { ClusterSingleShard: true } or { PrimaryPort: > 0 } && _calls.Myself.CallToken is null)
            _calls.AnnounceToken();
        if (_shared is not { LastSequence: 0, FlushStamp: 0 }) SendToAll();
    }

    private void SendToAll()
    {
        foreach (ClusterNode known in _recipients.Keys)
            if (_calls.Find(known.Id) != known) _recipients.Remove(known);
        for (int i = 0; i < _calls.Nodes.Count; i++)
        {
            ClusterNode peer = _calls.Nodes[i];
            if (peer.IsMyself || peer.CallToken is not { } run || !Arrivals.CanAnswer(peer)) continue;
            if (_recipients.GetValueOrDefault(peer)?.Run != run) _recipients[peer] = new Recipient(run, _shared.LastSequence);
            Send(peer, _recipients[peer]);
        }
    }

    private void Send(ClusterNode peer, Recipient recipient)
    {
        // A flush does not wait for the last response: the peer must know its stamp before it stamps the next script.
        bool hasNewFlush = recipient.FlushStamp != _shared.FlushStamp;
        if (!hasNewFlush && (recipient.OpenCount > 0 || recipient.Sequence == _shared.LastSequence)) return;
        FieldWriter message = new FieldWriter().Number(_shared.FlushStamp);
        int headerBytes = message.Length;
        long sequence = AddScripts(message, peer, recipient);
        if (hasNewFlush || message.Length > headerBytes) Post(peer, recipient, message, sequence);
        else recipient.Sequence = sequence;
    }

    // Returns the sequence number up to which the message is complete.
    private long AddScripts(FieldWriter message, ClusterNode peer, Recipient recipient)
    {
        bool isInShard = (peer.Primary ?? peer) == (_calls.Myself.Primary ?? _calls.Myself);
        foreach (SharedScript shared in _shared.After(recipient.Sequence))
        {
            if (!shared.IsOwn && !isInShard && shared.Sequence > recipient.FirstSeenAt) continue;
            if (message.Number(shared.Stamp).Bytes(shared.Script.Source).Length >= MessageBytes) return shared.Sequence;
        }

        return _shared.LastSequence;
    }

    private void Post(ClusterNode peer, Recipient recipient, FieldWriter message, long sequence)
    {
        recipient.OpenCount++;
        recipient.FlushStamp = _shared.FlushStamp;
        _calls.RequestFromNode(peer, new RpcRequest(Topic, message.ToArray()) { IsRepeatable = true }, response =>
        {
            recipient.OpenCount--;
            if (response.Fault != CallFault.None)
            {
                recipient.FlushStamp = 0;
                return;
            }

            recipient.Sequence = sequence;
            Send(peer, recipient);
        });
    }

    private void Receive(IncomingRpc rpc)
    {
        var reader = new FieldReader(rpc.Body);
        _shared.MergeFlush(reader.Number());
        while (reader.HasMore)
        {
            long stamp = reader.Number();
            ReadOnlySpan<byte> source = reader.Bytes();
            if (!reader.HasFailed) _shared.Merge(source, stamp);
        }

        if (reader.IsComplete) rpc.RespondAtOnce([]);
        else rpc.Fail("ERR The message with scripts is damaged");
    }

    /// <summary>One process of another node. <paramref name="FirstSeenAt"/> is the last sequence number when it appeared.</summary>
    private sealed record Recipient(string Run, long FirstSeenAt)
    {
        /// <summary>It has the scripts up to this one.</summary>
        public long Sequence { get; set; }

        /// <summary>The flush that it has, or is being sent.</summary>
        public long FlushStamp { get; set; }

        public int OpenCount { get; set; }
    }
}
