// Estimates how much data a key group would bring together. A node that has RelatedKeys asks each primary:
//
//   request    prefix,prefix key,key     escaped; the keys are examples, which are measured exactly since they are often the large ones
//   response   bytes,bytes               for each prefix; the other keys are sampled
//
// If a primary does not answer, the last estimate stays.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>Keeps <see cref="RelatedKeys.BytesByPrefix"/> current.</summary>
internal sealed class PrefixSizes
{
    private const string Topic = "port.prefix-sizes";
    private const int SampledKeys = 512, ShortestPauseMs = 1000, PausePerNodeMs = 3000;

    private readonly NodeState _node;
    private readonly CallsModule _calls;
    private (RelatedKeys? List, long Version, MonotonicMs At) _asked;

    public PrefixSizes(NodeState node, CallsModule calls)
    {
        (_node, _calls) = (node, calls);
        calls.Handle(Topic, Answer);
    }

    public void Tick()
    {
        (RelatedKeys related, MonotonicMs now) = (_node.Statistics.RelatedKeys, _node.Now.Monotonic);
        if (related.Version == 0) return;
        bool hasNewPrefixes = related != _asked.List || related.Version != _asked.Version;
        if (now - _asked.At < (hasNewPrefixes ? ShortestPauseMs : PausePerNodeMs * _calls.Nodes.Count)) return;
        _asked = (related, related.Version, now);
        Ask(related, related.Current(_node.KeySlots.Groups, now));
    }

    private static string[] Escaped(IEnumerable<byte[]> names) => [.. names.Select(static name => KeyGroup.Escape(name)).Distinct()];

    private static byte[][] Unescaped(string list) => [.. list.Split(',').Select(static name => KeyGroup.Unescape(name) ?? [])];

    private static long[] SizesIn(RpcResponse response) => response.Error is not null ? []
        : [.. Encoding.ASCII.GetString(response.Body).Split(',').Select(static text => long.TryParse(text, out long bytes) ? bytes : 0)];

    private void Ask(RelatedKeys related, IReadOnlyList<KeyRelation> entries)
    {
        string[] prefixes = Escaped(entries.SelectMany(static entry => entry.PrefixesToMeasure));
        string[] examples = Escaped(entries.SelectMany(static entry => entry.Examples));
        ClusterNode[] primaries = [.. _calls.Nodes.Where(static node => node.ServesSlots)];
        if (prefixes.Length == 0 || primaries.Any(static node => node.IsMissing || !node.IsHexad)) return;
        var request = new RpcRequest(Topic, Encoding.ASCII.GetBytes($"{string.Join(',', prefixes)} {string.Join(',', examples)}"));
        BroadcastRunner.Gather(primaries, (primary, answered) => _calls.RequestFromNode(primary, request, answered), responses =>
        {
            long[][] ofShards = Array.ConvertAll(responses, SizesIn);
            if (ofShards.Any(sizes => sizes.Length != prefixes.Length)) return;
            related.BytesByPrefix = prefixes.Index().ToDictionary(
                static prefix => prefix.Item, prefix => (long)ofShards.Sum(sizes => (double)sizes[prefix.Index]));
        });
    }

    private void Answer(IncomingRpc call)
    {
        if (_node.IsLoading || Encoding.ASCII.GetString(call.Body).Split(' ') is not [var prefixes, var examples])
        {
            call.Fail("ERR This node cannot measure these prefixes");
            return;
        }

        var estimate = new PrefixEstimate(Unescaped(prefixes), Unescaped(examples), _node.KeySlots.Groups);
        estimate.Sample(_node.Databases, SampledKeys);
        call.RespondAtOnce(Encoding.ASCII.GetBytes(string.Join(',', estimate.Sizes.Select(static size => size.Bytes))));
    }
}
