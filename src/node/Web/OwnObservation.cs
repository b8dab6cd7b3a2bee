using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.Json;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Control;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Bus;

namespace Hexad.Web;

/// <summary>The cluster as this node observes it: by its own INFO, by gossip, and by the reports of its peers if those are given.</summary>
internal sealed class OwnObservation
{
    // Nodes report once a second.
    private const int StaleMs = 3500;

    private readonly Dictionary<string, Absence> _absences = [];
    private readonly bool _isCluster;

    public OwnObservation(NodeState node, ServingModule serving, ClusterModule? cluster, WebModule web, PeerReports? peers)
    {
        string info = InfoOf(FiguresText.Of(web.Info(), node, cluster).All.ToDictionary());
        if (peers is not null) info += $"users_digest:{web.Digests.OfUsers}\noptions_digest:{web.Digests.OfOptions}\n";
        _isCluster = cluster is { IsStarted: true };
        UsesTls = node.Options.Port == 0 || (_isCluster && node.Options.TlsCluster);
        int port = UsesTls ? node.Options.TlsPort : node.Options.Port;
        Observed = new ObservedCluster(_isCluster ? Members(cluster!.Machine, info, peers, node.Now) : [Server(port, info)])
        {
            Absences = _absences,
        };
        if (serving.LongScripts.IsServing) _absences[Observed.Any] = Absence.LongScript;
    }

    public ObservedCluster Observed { get; }

    /// <summary>Whether its addresses have the ports for TLS.</summary>
    public bool UsesTls { get; }

    public List<Finding> Findings(CommandText commands)
    {
        var diagnosis = new Diagnosis(Observed, commands) { ListsMoves = false };
        return _isCluster ? diagnosis.Findings() : diagnosis.OfServer();
    }

    // A server that is in no cluster has all slots, unless it is a replica.
    private static ObservedNode Server(int port, string info) => ObservedNode.Of($"localhost:{port}", info,
        $"- :{port} myself,{(new InfoFields(info)["master_link_status"] is null ? "master" : "slave")} - 0 0 0 connected 0-16383")!;

    private static string InfoOf(Dictionary<string, string> figures) => string.Concat(figures.Select(static f => $"{f.Key}:{f.Value}\n"))
        + $"db0:keys={figures.GetValueOrDefault("keys")},expires={figures.GetValueOrDefault("expires")}\n";

    // Null if the report is JSON of another shape.
    private static string? InfoIn(string report)
    {
        try
        {
            using var document = JsonDocument.Parse(report);
            Dictionary<string, string> figures = [];
            foreach (JsonProperty figure in document.RootElement.GetProperty("figures").EnumerateObject())
                figures[figure.Name] = figure.Value.GetString() ?? "";
            foreach (string kind in (string[])["users", "options"])
                if (document.RootElement.TryGetProperty($"{kind}Digest", out JsonElement digest)) figures[$"{kind}_digest"] = $"{digest}";
            if (document.RootElement.TryGetProperty("at", out JsonElement at)) figures["reported_at"] = $"{at}";
            return InfoOf(figures);
        }
        catch (Exception fault) when (fault is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            return null;
        }
    }

    private List<ObservedNode> Members(ClusterMachine machine, string ownInfo, PeerReports? peers, StepTime now)
    {
        ClusterNode[] members = [.. machine.Nodes.All.Where(static member => !member.IsMyself && !member.InHandshake)];
        NodeView[] views = Array.ConvertAll(members, ViewOf);
        NodeView self = ViewOf(machine.Myself);
        string address = self.Host.Length > 0 ? self.Address : $"localhost:{self.Port}";
        NodeView[] all = [self, .. views];
        ObservedNode own = MemberFigures.Observe(address, self, all, ownInfo + machine.DescribeHealth(), isOwn: true);
        List<ObservedNode> nodes = [own with { Location = machine.Myself.Location, ClockMs = 0 }];
        foreach ((ClusterNode member, NodeView view) in members.Zip(views))
        {
            IPeerReport? report = peers?.Of(member);
            PeerFault fault = report?.Fault ?? PeerFault.None;
            string? json = fault == PeerFault.None ? report?.Json : null;
            if (fault.IsBusy) _absences[view.Address] = Absence.LongScript;
            // The cluster suspects a node only after the node timeout. Its reports end sooner.
            bool isSilent = fault.Code == "silent" || (json is not null && now.Monotonic - report!.ReceivedAt > StaleMs);
            if (isSilent || fault.IsBusy || view.IsGone || member.IsSuspected) continue;
            string? info = json is null ? null : InfoIn(json);
            if (json is not null && info is null) fault = ReceivedReport.Unreadable;
            ObservedNode peer = MemberFigures.Observe(view.Address, view, all, info ?? "", isOwn: false);
            nodes.Add(peer with
            {
                ClockMs = peer.Info.Number("reported_at") is { } at ? at + (now.Monotonic - report!.ReceivedAt) - now.Wall.Value : null,
                Location = member.Location,
                HasReported = info is not null,
                MissingAnswer = fault == PeerFault.None ? null : fault.Text,
            });
        }

        return nodes;
    }

    private NodeView ViewOf(ClusterNode member)
    {
        (bool IsSet, string Name)[] flags =
        [
            (!member.IsPrimary, "slave"), (member.IsFailed, "fail"), (member.Flags.HasFlag(NodeFlags.NoAddress), "noaddr"),
            (member.Flags.HasFlag(NodeFlags.NoFailover), "nofailover"),
        ];
        return new NodeView($"{member.Id}", member.Address, member.ClusterPort(UsesTls), member.BusPort,
            [.. flags.Where(static flag => flag.IsSet).Select(static flag => flag.Name)], member.Primary?.Id.ToString(), Epoch: 0,
            Connected: true, member.Slots, Migrating: [], Importing: []);
    }
}
