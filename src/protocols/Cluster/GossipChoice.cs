using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// Chooses the nodes that a PING or PONG has entries about. Both kinds of choice have every suspected node.
///
///     broad    as Redis: a tenth of the nodes, at least three, picked at random
///     brief    one node at random, and in turn up to eight that are news: they have failed, or have lately joined, moved or recovered
///
/// A brief choice costs the same in a cluster of any size. The returned list is valid until the next call.
/// </summary>
internal sealed class GossipChoice(ClusterState state)
{
    private const int FewestBroad = 3;
    private const int MostNews = 8;
    private const int ShortestNewsMs = 5_000;
    private const int SiftMs = 1_000;

    private readonly List<GossipEntry> _entries = [];
    private readonly List<ClusterNode> _suspects = [];
    private readonly List<ClusterNode> _news = [];
    private ulong _round;
    private int _nextNews;
    private MonotonicMs _siftAt;

    /// <summary>Something about a node has changed that all should hear.</summary>
    public void Note(ClusterNode node)
    {
        if (node.IsSuspected && !_suspects.Contains(node)) _suspects.Add(node);
        if (node.NewsSince.Value == 0) _news.Add(node);
        node.NewsSince = state.Now;
    }

    /// <summary>A node is taken out of the table.</summary>
    public void Forget(ClusterNode node)
    {
        _suspects.Remove(node);
        _news.Remove(node);
    }

    /// <summary>Drops what is not news any more: it has been in a PING to every voter.</summary>
    public void Tick()
    {
        _suspects.RemoveAll(static node => !node.IsSuspected);
        if (state.Now < _siftAt) return;
        _siftAt = state.Now + SiftMs;
        long lastsMs = Math.Max(ShortestNewsMs, state.NodeTimeoutMs / 2);
        int kept = 0;
        for (int i = 0; i < _news.Count; i++)
        {
            ClusterNode node = _news[i];
            if (node.IsFailed || state.Now - node.NewsSince <= lastsMs) _news[kept++] = node;
            else node.NewsSince = default;
        }

        _news.RemoveRange(kept, _news.Count - kept);
    }

    public List<GossipEntry> Broad()
    {
        Begin();
        AddAtRandom(Math.Max(FewestBroad, state.Nodes.Count / 10));
        AddSuspects();
        return _entries;
    }

    public List<GossipEntry> Brief()
    {
        Begin();
        AddAtRandom(1);
        for (int left = Math.Min(MostNews, _news.Count); left > 0; left--)
        {
            _nextNews = (_nextNews + 1) % _news.Count;
            ClusterNode node = _news[_nextNews];
            if (!node.IsSuspected && !node.InHandshake && node.GossipedIn != _round && (node.IsFailed || !IsUseless(node))) Add(node);
        }

        AddSuspects();
        return _entries;
    }

    public List<GossipEntry> Only(params IEnumerable<ClusterNode> nodes)
    {
        Begin();
        foreach (ClusterNode node in nodes) Add(node);
        return _entries;
    }

    private void Begin()
    {
        _entries.Clear();
        _round++;
    }

    private void AddAtRandom(int count)
    {
        NodeTable nodes = state.Nodes;
        int fresh = nodes.Count - 2;
        int wanted = Math.Min(count, fresh);
        for (int tries = wanted * 3; tries > 0 && fresh > 0 && _entries.Count < wanted; tries--)
        {
            ClusterNode node = nodes.Random(state.SeededRandom);
            if (node.IsMyself || node.IsSuspected) continue;
            bool isUseless = IsUseless(node);
            if (isUseless) fresh--;
            if (isUseless || node.GossipedIn == _round) continue;
            fresh--;
            Add(node);
        }
    }

    private void AddSuspects()
    {
        foreach (ClusterNode node in _suspects)
            if (node is { IsSuspected: true, InHandshake: false }) Add(node);
    }

    private static bool IsUseless(ClusterNode node) => node.InHandshake || !node.HasAddress || (node.Link is null && node.Slots.Count == 0);

    private void Add(ClusterNode node)
    {
        bool isTls = state.Options.TlsCluster;
        node.GossipedIn = _round;
        _entries.Add(new GossipEntry(
            node.Id,
            (uint)(state.WallMs(node.PingSent) / 1000),
            (uint)(state.WallMs(node.PongReceived) / 1000),
            node.Address,
            (ushort)(isTls ? node.TlsPort : node.Port),
            (ushort)(isTls ? node.Port : node.TlsPort),
            (ushort)node.BusPort,
            node.Flags));
    }
}
