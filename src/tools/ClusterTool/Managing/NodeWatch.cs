using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.ClusterTool;

/// <summary>
/// Observes nodes again and again over the same connections, all at once. A node that has failed is dialed in the background, so a dead
/// machine delays only one observation.
/// </summary>
internal sealed class NodeWatch(Credentials credentials) : IDisposable
{
    private readonly Dictionary<string, ClusterNode> _open = [];
    private readonly Dictionary<string, Task<ClusterNode?>> _dialing = [];

    /// <summary>The connections to the nodes of the last observation.</summary>
    public IReadOnlyList<ClusterNode> Nodes => [.. _open.Values];

    /// <summary>Observes the listed nodes, and the other members of their cluster.</summary>
    public MemberSurvey Observe(IEnumerable<string> addresses)
    {
        string[] listed = [.. addresses];
        List<ObservedNode> nodes = ObserveNodes(listed);
        var observation = new MemberSurvey(listed, nodes);
        string[] others = [.. observation.Unlisted.Select(static view => view.Address).Distinct()];
        foreach (string address in _open.Keys.Concat(_dialing.Keys).Except(listed).Except(others).ToArray()) Close(address);
        return others.Length == 0 ? observation : new MemberSurvey(listed, [.. nodes, .. ObserveNodes(others)]);
    }

    public void Dispose()
    {
        foreach (string address in _open.Keys.Concat(_dialing.Keys).ToArray()) Close(address);
    }

    private List<ObservedNode> ObserveNodes(string[] addresses)
    {
        List<(string Address, Task<(ClusterNode, ObservedNode)?> Answer)> asked = [];
        foreach (string address in addresses)
        {
            _open.Remove(address, out ClusterNode? node);
            if (_dialing.GetValueOrDefault(address) is { IsCompleted: false }) continue;
            if (_dialing.Remove(address, out Task<ClusterNode?>? dialed) && (node = Ambient.ResultOf(dialed)) is null) Redial(address);
            // A node disconnects its clients when its role changes.
            else asked.Add((address, Ambient.Start(() => Ask(node) ?? Ask(Dial(address)))));
        }

        List<ObservedNode> nodes = [];
        foreach ((string address, Task<(ClusterNode, ObservedNode)?> answer) in asked)
        {
            if (Ambient.ResultOf(answer) is var (node, observed))
            {
                _open[address] = node;
                nodes.Add(observed);
            }
            else
            {
                Redial(address);
            }
        }

        return nodes;
    }

    private static (ClusterNode, ObservedNode)? Ask(ClusterNode? node)
    {
        if (node?.LoadView() == true && node.Observe([.. NodeFit.Options, "cluster-machine"]) is { MissingAnswer: null } observed)
            return (node, observed with { Location = LocationOf(observed) });
        node?.Dispose();
        return null;
    }

    // A connection remembers the location, but an operator may set these options at any time.
    private static Location LocationOf(ObservedNode node) => new(node.Options.GetValueOrDefault("availability-zone", ""),
        node.Options.GetValueOrDefault("cluster-machine") is [_, ..] machine ? machine : node.Location.Machine);

    private ClusterNode? Dial(string address) =>
        Endpoint.TryParse(address, out Endpoint endpoint) ? NodeLoader.Load(endpoint, credentials, out _) : null;

    private void Redial(string address) => _dialing[address] = Ambient.Start(() => Dial(address));

    private void Close(string address)
    {
        if (_open.Remove(address, out ClusterNode? node)) node.Dispose();
        if (!_dialing.Remove(address, out Task<ClusterNode?>? dialed)) return;
        _ = dialed.ContinueWith(static task => task.Result?.Dispose(), default,
            TaskContinuationOptions.ExecuteSynchronously | TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
    }
}
