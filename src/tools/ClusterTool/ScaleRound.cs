using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>The connections of one round of <c>scale</c> or <c>shrink</c>, and what has been observed through them.</summary>
internal sealed class ScaleRound : IDisposable
{
    private readonly List<ClusterNode> _connections = [];

    public ScaleRound(IReadOnlyList<Endpoint> endpoints, ClusterRequest request, ClusterLog log)
    {
        string[] addresses = [.. endpoints.Select(static endpoint => $"{endpoint.Host}:{endpoint.Port}")];
        string[] options = ["replica-priority", .. new[] { request.When, request.Require }.OfType<string>().Select(OptionIn)];
        List<ObservedNode> nodes = [];
        // A node that cannot be loaded is a reason to wait, and no error yet.
        var quiet = ClusterLog.Quiet();
        foreach (Endpoint endpoint in endpoints)
        {
            if (!TryObserve(endpoint, out bool isAbsent)) Silence ??= quiet.Report.Errors[^1];
            if (isAbsent) AbsentCount++;
        }

        foreach (NodeView view in request.Command == "shrink" ? new Membership(addresses, nodes).Unlisted : [])
            if (view.Port == 0 || !TryObserve(new Endpoint(view.Host, view.Port), out _)) break;
        Membership = new Membership(addresses, nodes);

        bool TryObserve(Endpoint endpoint, out bool isAbsent)
        {
            if (ClusterNode.Load(endpoint, quiet, request.Credentials, out isAbsent) is not { } node) return false;
            _connections.Add(node);
            nodes.Add(node.Observe(options));
            node.ReportTo(log);
            return true;
        }
    }

    public Membership Membership { get; }

    /// <summary>Why the first listed node that cannot be used cannot; null if all can.</summary>
    public string? Silence { get; }

    /// <summary>The number of listed nodes that are known not to run.</summary>
    public int AbsentCount { get; }

    /// <summary>Which node has left a question without an answer so far; null if none has.</summary>
    public string? MissingAnswer => Membership.MissingAnswer ?? _connections.Where(static node => node.MissingAnswer is not null)
        .Select(static node => $"{node.Address} has not answered: {node.MissingAnswer}").FirstOrDefault();

    public List<ClusterNode> Listed => Membership.Listed.ConvertAll(node => To(node.Id));

    public List<ClusterNode> Members => Membership.Members.ConvertAll(node => To(node.Id));

    public ClusterNode Reference => To(Membership.Reference!.Id);

    /// <summary>The connection to a node that has been observed.</summary>
    public ClusterNode To(string id) => _connections.First(node => node.Id == id);

    public void Dispose() => _connections.ForEach(static node => node.Dispose());

    private static string OptionIn(string condition) => condition.Split('=')[0];
}
