using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>The connections of one round of <c>scale</c> or <c>shrink</c>, and what has been observed through them.</summary>
internal sealed class ScaleRound : IDisposable
{
    public ScaleRound(IReadOnlyList<Endpoint> endpoints, ClusterRequest request, ClusterLog log, bool measuresSlots)
    {
        string[] addresses = [.. endpoints.Select(static endpoint => $"{endpoint.Host}:{endpoint.Port}")];
        string[] options = ["replica-priority", RequestedShape.Option, .. NodeFit.Options,
            .. new[] { request.When, request.Require }.OfType<string>().Select(OptionIn)];
        List<ObservedNode> nodes = [];
        // A node that cannot be loaded is a reason to wait, and no error yet.
        var quiet = ClusterLog.Quiet();
        (string? silence, int stoppedCount) = (null, 0);
        foreach ((int index, Endpoint endpoint) in endpoints.Index())
        {
            // The node that answers is the listed one, also if the connection has gone on to its own port.
            if (TryObserve(endpoint, out bool isAbsent)) addresses[index] = nodes[^1].Address;
            else silence ??= $"{quiet.Report.Errors[^1]}";
            if (isAbsent) stoppedCount++;
        }

        foreach (NodeView view in request.Command == "shrink" ? new MemberSurvey(addresses, nodes).Unlisted : [])
            if (view.Port == 0 || !TryObserve(new Endpoint(view.Host, view.Port), out _)) break;
        MemberSurvey = new MemberSurvey(addresses, nodes) { Silence = silence, StoppedCount = stoppedCount };
        // An address that stands for another node leaves that node unlisted.
        if (MemberSurvey.Unlisted is []) Ambiguity = null;

        bool TryObserve(Endpoint endpoint, out bool isAbsent)
        {
            if (ClusterNode.Load(endpoint, quiet, request.Credentials, out isAbsent) is not { } node) return false;
            Nodes.Add(node);
            Ambiguity ??= node.WhyNotNamedBy(endpoint, request.Credentials);
            ObservedNode observed = node.Observe(options);
            node.ReportTo(log);
            nodes.Add(measuresSlots && observed.Serves ? Measure(node, observed) : observed);
            return true;
        }
    }

    public MemberSurvey MemberSurvey { get; }

    /// <summary>Why a listed address may stand for another node than the one that has answered; null if none does.</summary>
    public Decision? Ambiguity { get; private set; }

    public List<ClusterNode> Nodes { get; } = [];

    /// <summary>The connection to a node that has been observed, by its id or address.</summary>
    public ClusterNode To(string name) => Nodes.First(node => node.Id == name || node.Address == name);

    public void Dispose() => Nodes.ForEach(static node => node.Dispose());

    private static ObservedNode Measure(ClusterNode node, ObservedNode observed)
    {
        long[] bytes = new long[Layout.SlotCount];
        return SlotLoads.TryRead(node, inBytes: true, bytes) ? observed with { SlotBytes = bytes }
            : observed with { MissingAnswer = "the memory of its slots is unknown" };
    }

    private static string OptionIn(string condition) => condition.Split('=')[0];
}
