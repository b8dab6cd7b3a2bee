using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Wire.Bus;

namespace Hexad.ClusterTool;

/// <summary>doctor host:port — says what is wrong with a cluster, why it matters, and how to mend it.</summary>
public sealed class Doctor(ClusterRequest request, ClusterLog log)
{
    /// <summary>Runs the command; returns the exit code, which is 1 if something is wrong.</summary>
    public int Run(Endpoint endpoint)
    {
        using ClusterMap? map = ClusterMap.Load(endpoint, log, request.Credentials);
        // Otherwise its own questions about keys would wait.
        map?.FindPaused();
        if (map is null || Diagnose(map) is not var (cluster, all)) return 1;
        if (map.Nodes.FirstOrDefault(static node => node.HasClosedSlots) is { } closed)
        {
            if (!closed.TryAskFacts(KeyLoss.Entry, out Dictionary<string, string> entries)) return 1;
            var advice = new LostKeyAdvice(log.Commands, closed.Address);
            all.AddRange(KeyLoss.AllIn(entries.GetValueOrDefault(KeyLoss.Entry)).Select(advice.FindingOf));
        }

        List<Finding> findings = all.FindAll(static found => found.Severity > Severity.Note);
        log.Report.Findings = all;
        CopyingScripts.Show(map, log);
        foreach (Finding found in findings)
        {
            log.Bad(found.Problem);
            log.Line($"   {found.Reason}\n   To fix it: {found.Remedy}");
            log.Report.Results.Add([("problem", found.Problem), ("reason", found.Reason), ("remedy", found.Remedy.Text), .. found.Labels]);
        }

        foreach (Finding note in all.Except(findings)) log.Warn(note.ToLine());
        if (new OutageForecast(cluster, log.Commands).SingleZone is { } zone) log.Note(zone);
        if (cluster.Manager is { Phase: ManagerPhase.Idle } idle) log.Line($"The manager has nothing to do. {idle.Text}.");
        if (findings.Count == 0) log.Good($"[OK] Nothing is wrong with the {map.Nodes.Count} nodes.");
        return findings.Count == 0 ? 0 : 1;
    }

    /// <summary>Observes a cluster, and finds what is wrong; null after an error, which is printed.</summary>
    public (ObservedCluster Cluster, List<Finding> Findings)? Diagnose(ClusterMap map)
    {
        if (map.Observe(log, "*") is not { } cluster) return null;
        List<ObservedNode> nodes = [];
        foreach (ObservedNode node in cluster.Nodes)
        {
            if (Examine(map.Find(node.Id)!, node) is not { } examined) return null;
            nodes.Add(examined);
        }

        cluster = new ObservedCluster(nodes) { Absences = map.Absences };
        if (!cluster.IsSingleShard && !GroupState.Show(map, log)) return null;
        List<Finding> ofStandby = new StandbyFindings(StandbyGuard.Witness(map), request, log).Show(compares: true);
        return (cluster, new Diagnosis(cluster, log.Commands) { OfStandby = ofStandby }.Findings());
    }

    /// <summary>Adds what only this command asks for; null after an error, which is printed.</summary>
    private ObservedNode? Examine(ClusterNode node, ObservedNode observed)
    {
        if (observed.OptionRefusal is { } refusal)
        {
            log.Bad($"Node {node.Address} replied with error:\n{refusal}");
            return null;
        }

        long beforeMs = Ambient.UnixMs;
        if (!node.Ask(out Reply time, "TIME")) return null;
        long middleMs = (beforeMs + Ambient.UnixMs) / 2;
        long clockMs = CNumber.Integer(time.Elements[0].Text) * 1000 + CNumber.Integer(time.Elements[1].Text) / 1000 - middleMs;
        if (!node.Ask(out Reply info, "INFO", "health")) return null;
        var health = new InfoFields(info.Text);
        // While a write cannot be stored, calls that count keys get UNCOMMITTED. A single shard has no other slots, and its
        // primary closes the connection at such a call while it does not serve.
        bool mayCount = observed.Keys > 0 && !node.IsReplica && !observed.Storage.CannotStore && !node.IsSingleShard;
        SlotSet? old = health["health_stray_slots"] is { } reported ? SlotSet.Parse(reported, ',') ?? new SlotSet()
            : mayCount ? StraySlots.Of(node) : new SlotSet();
        if (old is null) return null;
        return observed with
        {
            ClockMs = clockMs,
            OldKeys = old,
            WriteError = health["health_write_error"] ?? "",
            OtherConnections = health.Number("health_other_connections") ?? 0,
            Users = UsersOf(node),
            Clients = ClientBuffers.AreLarge(observed) ? ClientsOf(node) : null,
        };
    }

    private ListedClient[]? ClientsOf(ClusterNode node)
    {
        if (node.TryRequest(out Reply list, out string fault, "CLIENT", "LIST")) return ListedClient.AllIn(list.Text);
        log.Warn($"*** The clients of {node.Address} are not listed: {fault}");
        return null;
    }

    /// <summary>Reads the lines of ACL LIST: <c>user name rule…</c>. Null if the node refuses the command.</summary>
    private Dictionary<string, string>? UsersOf(ClusterNode node)
    {
        if (node.TryRequest(out Reply list, out string fault, "ACL", "LIST"))
            return list.Elements.Select(static line => line.Text).ToDictionary(static line => line.Split(' ')[1], node.MeaningOf);
        log.Warn($"*** The ACL users of {node.Address} are not compared: {fault}");
        return null;
    }
}
