// PUBLISH counts the subscribers of all nodes and waits for none, so a node with the port reports its counts to the others:
//
//   report := its number, and for each name that has changed since the report before: kind, name, count
//
// Report 0 begins anew. One report at a time is on its way to a node, which accepts only the next one in order. While there are
// subscribers, reports also come when nothing changes. So a node that has restarted refuses one and gets all counts, and the counts of a
// node that has ended expire.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Messaging;
using Hexad.Serving;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>Reports the subscribers of this node to the <see cref="RemoteSubscribers"/> of the others.</summary>
internal sealed class SubscriberReports
{
    public const string Topic = "port.subscribers";
    public const int MaxNameBytes = 1024;
    private const int RepeatMs = 500, MaxReportBytes = 256 * 1024;

    private static readonly MonotonicMs never = new(long.MaxValue);
    private static readonly ChannelKind[] kinds = Enum.GetValues<ChannelKind>();

    private readonly NodeState _node;
    private readonly BroadcastRunner _runner;
    private readonly PubSubModule _pubSub;
    private readonly Dictionary<ClusterNode, Receiver> _receivers = [];

    public SubscriberReports(NodeState node, BroadcastRunner runner, PubSubModule pubSub)
    {
        (_node, _runner, _pubSub) = (node, runner, pubSub);
        pubSub.SubscribersChanged = Changed;
    }

    private enum Stage : byte
    {
        /// <summary>The next report is number 0.</summary>
        Unknown,
        Informed,
        Awaited,
    }

    public MonotonicMs NextWake { get; private set; } = never;

    public void Tick()
    {
        MonotonicMs now = _node.Now.Monotonic;
        if (now < NextWake) return;
        bool hasSubscribers = Array.Exists(kinds, kind => _pubSub.All(kind).Any());
        foreach (ClusterNode peer in _runner.Members.Where(peer => hasSubscribers && Listens(peer) && !_receivers.ContainsKey(peer)))
            _receivers.Add(peer, new Receiver(peer));
        foreach (Receiver receiver in _receivers.Values.Where(static receiver => receiver.Stage != Stage.Awaited).ToArray())
        {
            bool hasChanges = receiver is { Stage: Stage.Informed, Changed.Count: > 0 };
            if (!Listens(receiver.Peer) || !(hasChanges || hasSubscribers)) _receivers.Remove(receiver.Peer);
            else if (hasChanges || now >= receiver.DueAt) Send(receiver);
        }

        NextWake = hasSubscribers || _receivers.Count > 0 ? now + RepeatMs : never;
    }

    private bool Listens(ClusterNode peer) =>
        peer is { IsMyself: false, IsFailed: false, IsHexad: true } && _runner.Calls.Find(peer.Id) == peer;

    private void Changed(ChannelKind kind, ReadOnlySpan<byte> name)
    {
        if (_node.Options.PrimaryPort == 0 || name.Length > MaxNameBytes) return;
        string text = Encoding.Latin1.GetString(name);
        foreach (Receiver receiver in _receivers.Values)
            if (receiver.Stage != Stage.Unknown) receiver.Note(kind, text);
        NextWake = _node.Now.Monotonic;
    }

    private void Send(Receiver receiver)
    {
        if (receiver.Stage == Stage.Unknown)
        {
            foreach (ChannelKind kind in kinds)
            {
                foreach (QueuedName name in _pubSub.All(kind).Where(static name => NameQueues.TextOf(name).Length <= MaxNameBytes))
                    receiver.Note(kind, Encoding.Latin1.GetString(NameQueues.TextOf(name)));
            }
        }

        var report = new CommandEncoder();
        report.AddEncoded(NodeSurvey.Integer(receiver.NextNumber++));
        while (report.Length < MaxReportBytes && receiver.Changed.TryDequeue(out (ChannelKind Kind, string Name) change))
        {
            receiver.Noted.Remove(change);
            byte[] name = BroadcastCommand.Ascii(change.Name);
            report.AddEncoded(NodeSurvey.Integer((int)change.Kind));
            report.Add(name);
            report.AddEncoded(NodeSurvey.Integer(_pubSub.CountSubscribers(change.Kind, name)));
        }

        (receiver.Stage, receiver.DueAt) = (Stage.Awaited, _node.Now.Monotonic + RepeatMs);
        _runner.Calls.RequestFromNode(receiver.Peer, new RpcRequest(Topic, report.Bytes.ToArray()), response =>
        {
            Invariant.That(receiver.Stage == Stage.Awaited);
            if (response.Error is not null) _receivers[receiver.Peer] = new Receiver(receiver.Peer) { DueAt = receiver.DueAt };
            else receiver.Stage = Stage.Informed;
            if (receiver.Changed.Count > 0) NextWake = _node.Now.Monotonic;
        });
    }

    /// <summary>What another node has yet to learn.</summary>
    private sealed class Receiver(ClusterNode peer)
    {
        public readonly Queue<(ChannelKind, string)> Changed = new();
        public readonly HashSet<(ChannelKind, string)> Noted = [];
        public Stage Stage;
        public long NextNumber;
        public MonotonicMs DueAt;

        public ClusterNode Peer => peer;

        public void Note(ChannelKind kind, string name)
        {
            if (Noted.Add((kind, name))) Changed.Enqueue((kind, name));
        }
    }
}
