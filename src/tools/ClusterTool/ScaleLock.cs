using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.ClusterTool;

/// <summary>
/// Keeps two runs of <c>scale</c> and <c>shrink</c> from undoing each other's steps. The lock is a named connection to the first node, so
/// it ends with the run that holds it. Of several runs, the latest one decides the shape (<see cref="RequestedShape"/>).
/// </summary>
internal sealed class ScaleLock(IReadOnlyList<Endpoint> listed, ClusterRequest request) : IDisposable
{
    private const string Name = "hexad-scale";

    private ClusterNode? _holder;
    private RequestedShape? _shape;
    private string _fault = "";

    /// <summary>Whether the user or the node lacks the commands of the lock. Then only the orders keep runs apart.</summary>
    public bool IsUnavailable => _fault.StartsWith("NOPERM ", StringComparison.Ordinal)
        || ForeignText.ErrorOf(_fault) is KnownError.UnknownCommand or KnownError.UnknownSubcommand;

    /// <summary>Null unless it is unknown who has the lock. A run may then find that nothing is to do, but takes no step.</summary>
    public Wait? Doubt => _fault.Length == 0 || request.DryRun || IsUnavailable ? null
        : new Wait(WaitReason.OtherRun, $"{listed[0]} does not show in CLIENT LIST whether another run is changing the cluster: {_fault}");

    /// <summary>Takes or keeps the lock, if it can.</summary>
    public void Acquire()
    {
        if (_holder?.TryRequest(out _, out _, "PING") == true) return;
        Dispose();
        (_holder, _fault) = (ClusterNode.Connect(listed[0], log: null, request.Credentials), "no connection");
        if (_holder is null || !_holder.TryRequest(out _, out _fault, "CLIENT", "SETNAME", Name)
            || !_holder.TryRequest(out Reply clients, out _fault, "CLIENT", "LIST")
            || clients.Text.Split('\n').Count(static line => line.Contains($" name={Name} ", StringComparison.Ordinal)) > 1) Dispose();
    }

    /// <summary>Leaves the shape of this run on the nodes, or gives way to another run; null if this one may go on.</summary>
    public Decision? Precedence(ScaleRound round)
    {
        List<ObservedNode> nodes = round.MemberSurvey.Listed;
        RequestedShape? latest = RequestedShape.Latest(nodes);
        if (request.Follow && latest is not null && (latest.NodeCount, latest.Replicas) != (listed.Count, request.Replicas))
            return new Wait(WaitReason.OtherRun, $"the latest run of scale or shrink has asked for {latest.Text}");
        if (!request.Follow && nodes.Count > 0)
        {
            RequestedShape shape = _shape ??= new RequestedShape((latest?.Number ?? 0) + 1, listed.Count, request.Replicas);
            if (latest?.IsLaterThan(shape) == true) return new Refused($"A later run of scale or shrink has asked for {latest.Text}.");
            if (!request.DryRun && nodes.Find(node => !shape.Leave(round.To(node.Id))) is { } deaf)
                return new Wait(WaitReason.OtherRun, $"{deaf.Address} has not stored the order of this run");
        }

        bool isTaken = _holder is null && _fault.Length == 0;
        return isTaken ? new Wait(WaitReason.OtherRun, "another run of scale or shrink is changing the cluster") : null;
    }

    /// <summary>Releases the lock.</summary>
    public void Dispose()
    {
        _holder?.Dispose();
        _holder = null;
    }
}
