using System.Collections.Generic;
using System.Linq;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>The reply of one node to CLUSTER NODES.</summary>
/// <param name="Address">The address of the node, <c>host:port</c>.</param>
/// <param name="Views">The lines; null if there was no reply.</param>
public sealed record NodeReport(string Address, IReadOnlyList<NodeView>? Views);

/// <summary>A bus port that other nodes cannot reach.</summary>
/// <param name="Target">The node that cannot be reached.</param>
/// <param name="From">The nodes that try, as <c>host:port</c>.</param>
public sealed record BlockedRoute(NodeView Target, IReadOnlyList<string> From);

/// <summary>
/// Evaluates the replies to CLUSTER NODES while nodes join a cluster: whether all nodes are connected and agree, whether there is progress,
/// and which connections fail.
/// </summary>
public sealed class JoinWatch
{
    private readonly Dictionary<(string From, string Target), NodeView> _waiting = [];
    private int _bestLinks = -1;
    private long _bestKnownSlots;

    /// <summary>Whether all nodes are connected to each other, and agree on the slots.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Whether there are more connections than ever before, or the nodes know the owners of more slots.</summary>
    public bool MadeProgress { get; private set; }

    /// <summary>Nodes that do not know all others, with the number of missing ones.</summary>
    public IReadOnlyList<(string Address, int Missing)> Incomplete { get; private set; } = [];

    /// <summary>Evaluates the current replies.</summary>
    public void Look(IReadOnlyList<NodeReport> reports)
    {
        int links = 0;
        var incomplete = new List<(string, int)>();
        HashSet<string> ids = [];
        foreach (NodeReport report in reports)
        {
            if (report.Views?.FirstOrDefault(v => v.IsMyself) is { } me) ids.Add(me.Id);
        }

        foreach (NodeReport report in reports)
        {
            int reached = report.Views is null ? 0 : Note(report, ids);
            links += reached;
            int known = report.Views?.Count(v => ids.Contains(v.Id)) ?? 0;
            if (known < reports.Count) incomplete.Add((report.Address, reports.Count - known));
        }

        long knownSlots = reports.Sum(static report => (long?)report.Views?.Sum(static view => view.Slots.Count) ?? 0);
        MadeProgress = links > _bestLinks || knownSlots > _bestKnownSlots;
        (_bestLinks, _bestKnownSlots) = (System.Math.Max(links, _bestLinks), System.Math.Max(knownSlots, _bestKnownSlots));
        Incomplete = incomplete;
        IsComplete = links == reports.Count * (reports.Count - 1) && AllAgree(reports);
    }

    /// <summary>The connections that have never succeeded, grouped by their targets.</summary>
    public IReadOnlyList<BlockedRoute> Blocked() =>
        _waiting.GroupBy(w => w.Key.Target)
            .OrderBy(g => g.Key, System.StringComparer.Ordinal)
            .Select(g =>
            new BlockedRoute(g.First().Value, g.Select(w => w.Key.From).OrderBy(f => f, System.StringComparer.Ordinal).ToList()))
            .ToList();

    /// <summary>Notes which nodes a node cannot reach; returns the number of nodes that it can reach.</summary>
    private int Note(NodeReport report, HashSet<string> ids)
    {
        int reached = 0;
        foreach (NodeView view in report.Views!)
        {
            if (view.IsMyself) continue;
            (string, string) route = (report.Address, $"{view.Host}:{view.BusPort}");
            bool open = view.Connected && !view.InHandshake;

            // A handshake that timed out disappears from the list, but the connection still counts as blocked.
            if (!open && !view.IsGone) _waiting[route] = view;
            if (!open) continue;
            _waiting.Remove(route);
            if (ids.Contains(view.Id)) reached++;
        }

        if (reached == ids.Count - 1)
        {
            foreach ((string From, string Target) route in _waiting.Keys.Where(w => w.From == report.Address).ToList())
                _waiting.Remove(route);
        }

        return reached;
    }

    private static bool AllAgree(IReadOnlyList<NodeReport> reports)
    {
        string? first = null;
        foreach (NodeReport report in reports)
        {
            if (report.Views is null) return false;
            string signature = Layout.Signature(report.Views);
            if (first is not null && first != signature) return false;
            first = signature;
        }

        return true;
    }
}
