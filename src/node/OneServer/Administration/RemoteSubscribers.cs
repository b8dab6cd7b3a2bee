using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Messaging;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>The numbers of subscribers that other nodes have reported: see <see cref="SubscriberReports"/>.</summary>
internal sealed class RemoteSubscribers : IRemoteSubscribers
{
    private const int ValidMs = 5_000, MaxNamesOfNode = 1_000_000;

    private readonly NodeState _node;
    private readonly Dictionary<ClusterNode, Reporter> _reporters = [];

    // For each kind, the sums over all nodes.
    private readonly Dictionary<string, Total>[] _totals =
        [.. Enum.GetValues<ChannelKind>().Select(static _ => new Dictionary<string, Total>(StringComparer.Ordinal))];

    public RemoteSubscribers(NodeState node, CallsModule calls)
    {
        _node = node;
        calls.Handle(SubscriberReports.Topic, Take, passesScripts: true);
    }

    /// <summary>The nodes that have subscribers, or have had some lately.</summary>
    public IReadOnlyCollection<ClusterNode> Nodes => _reporters.Keys;

    public long CountSubscribers(ChannelKind kind, ReadOnlySpan<byte> channel)
    {
        Dictionary<string, Total> totals = _totals[(int)kind];
        if (totals.Count == 0 || channel.Length > SubscriberReports.MaxNameBytes) return 0;
        Span<char> name = stackalloc char[channel.Length];
        Encoding.Latin1.GetChars(channel, name);
        return totals.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out Total total) ? total.Count : 0;
    }

    public long CountReceivers(ReadOnlySpan<byte> channel, bool isSharded)
    {
        if (isSharded) return CountSubscribers(ChannelKind.Shard, channel);
        long count = CountSubscribers(ChannelKind.Channel, channel);
        foreach (Total pattern in _totals[(int)ChannelKind.Pattern].Values)
            if (Glob.Matches(pattern.Name, channel)) count += pattern.Count;
        return count;
    }

    public void Tick()
    {
        foreach ((ClusterNode peer, Reporter reporter) in _reporters)
            if (peer.IsFailed || _node.Now.Monotonic - reporter.HeardAt > ValidMs) Forget(peer);
    }

    private void Take(IncomingRpc call)
    {
        var reader = new RespReader(call.Body);
        long number = reader.Number();
        if (number == 0)
        {
            Forget(call.From);
            _reporters.Add(call.From, new Reporter());
        }

        if (!_reporters.TryGetValue(call.From, out Reporter? reporter) || number != reporter.NextNumber)
        {
            call.Fail("ERR An earlier report of subscribers is missing");
            return;
        }

        (reporter.NextNumber, reporter.HeardAt) = (number + 1, _node.Now.Monotonic);
        while (!reader.IsAtEnd)
        {
            (long kind, string name, long count) = (reader.Number(), Encoding.Latin1.GetString(reader.Text()), reader.Number());
            if (kind < 0 || kind >= _totals.Length || name.Length > SubscriberReports.MaxNameBytes) continue;
            if (reporter.Counts.Remove(((ChannelKind)kind, name), out long before)) Add((ChannelKind)kind, name, -before);
            if (count is <= 0 or > int.MaxValue || reporter.Counts.Count == MaxNamesOfNode) continue;
            reporter.Counts.Add(((ChannelKind)kind, name), count);
            Add((ChannelKind)kind, name, count);
        }

        call.RespondAtOnce([]);
    }

    private void Forget(ClusterNode peer)
    {
        if (!_reporters.Remove(peer, out Reporter? reporter)) return;
        foreach (((ChannelKind kind, string name), long count) in reporter.Counts) Add(kind, name, -count);
    }

    private void Add(ChannelKind kind, string name, long count)
    {
        Dictionary<string, Total> totals = _totals[(int)kind];
        long sum = totals.GetValueOrDefault(name).Count + count;
        if (sum == 0) totals.Remove(name);
        else totals[name] = new Total(kind == ChannelKind.Pattern ? BroadcastCommand.Ascii(name) : [], sum);
    }

    /// <summary>Only a pattern needs its name as bytes.</summary>
    private readonly record struct Total(byte[] Name, long Count);

    private sealed class Reporter
    {
        public readonly Dictionary<(ChannelKind, string), long> Counts = [];
        public long NextNumber;
        public MonotonicMs HeardAt;
    }
}
