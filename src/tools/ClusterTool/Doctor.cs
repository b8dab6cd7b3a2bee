using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Wire.Bus;

namespace Hexad.ClusterTool;

/// <summary>doctor host:port — says what is wrong with a cluster, why it matters, and how to mend it.</summary>
public sealed class Doctor(ClusterRequest request, ClusterLog log)
{
    /// <summary>Runs the command; returns the exit code, which is 1 if something is wrong.</summary>
    public int Run(Endpoint endpoint)
    {
        using ClusterMap? map = ClusterMap.Load(endpoint, log, request.Credentials);
        if (map is null) return 1;
        var patients = new List<Patient>();
        foreach (ClusterNode node in map.Nodes)
        {
            if (Examine(node) is not { } patient) return 1;
            patients.Add(patient);
        }

        var diagnosis = new Diagnosis(patients, [.. map.Missing], log.Commands)
        {
            LeftOut = map.LeftOut,
            Busy = map.Busy,
            Locked = map.Locked,
        };
        List<Finding> findings = [.. diagnosis.Findings(), .. GroupFindings(map)];
        if (!GroupState.Show(map, log)) return 1;
        findings.AddRange(new StandbyFindings(StandbyGuard.Witness(map), request, log).Show(compares: true));
        CopyingScripts.Show(map, log);
        foreach ((string problem, string reason, string remedy) in findings)
        {
            log.Bad(problem);
            log.Line($"   {reason}\n   To mend it: {remedy}");
            log.Report.Results.Add([("problem", problem), ("reason", reason), ("remedy", remedy)]);
        }

        if (ChangeFindings.WarningOf(patients, log.Commands) is { } warning) log.Note(warning);
        if (diagnosis.Outages.SingleZone is { } note) log.Note(note);
        if (findings.Count == 0) log.Good($"[OK] Nothing is wrong with the {map.Nodes.Count} nodes.");
        return findings.Count == 0 ? 0 : 1;
    }

    private IEnumerable<Finding> GroupFindings(ClusterMap map)
    {
        (ClusterNode Node, GroupState? State)[] all = [.. map.Nodes.Select(static node => (node, GroupState.Of(node)))];
        if (all.Any(static each => each.State is { IsChanging: true }))
        {
            yield return new Finding("A change of the key groups has not ended.",
                "The keys that it concerns get TRYAGAIN, and no slot moves.",
                "It ends by itself when all nodes are up. Remove a node that is lost for good.");
            yield break;
        }

        GroupState? newest = all.Select(static each => each.State).MaxBy(static state => state?.Version);
        foreach ((ClusterNode node, _) in all.Where(each => each.State?.Groups.Equals(newest!.Groups) == false))
        {
            yield return new Finding($"Node {node.Address} has other key groups than the cluster.",
                "It refuses their keys, and neither replicates nor moves slots.", "Start it with its newest nodes.conf.");
        }
    }

    private Patient? Examine(ClusterNode node)
    {
        long beforeMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        if (!node.Ask(out Reply time, "TIME")) return null;
        long middleMs = (beforeMs + DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()) / 2;
        long clockMs = CNumber.Integer(time.Elements[0].Text) * 1000 + CNumber.Integer(time.Elements[1].Text) / 1000 - middleMs;
        if (!node.Ask(out Reply state, "CLUSTER", "INFO")) return null;
        string[] voters = InfoText.Field(state.Text, "cluster_voters")?.Split(',') ?? [];
        if (!node.Ask(out Reply config, "CONFIG", "GET", "*")) return null;
        if (node.IsInStep() is not { } isInStep || !node.Ask(out Reply report, "INFO")) return null;
        string info = report.Text;
        if (!DurabilityStatus.TryAsk(node, out DurabilityStatus? durability)) return null;
        // While a write cannot be stored, calls that count keys get UNCOMMITTED.
        var storage = new StorageHealth($"{info}\n{durability?.Info}");
        long keys = storage.CannotStore ? InfoText.Databases(info).Sum(db => InfoText.KeyCount(info, db, "keys")) : node.CountKeys();
        if (keys < 0) return null;
        if ((keys == 0 || node.IsReplica || storage.CannotStore ? new SlotSet() : node.SlotsWithOldKeys()) is not { } old) return null;
        var options = new Dictionary<string, string>();
        for (int i = 0; i + 1 < config.Elements.Count; i += 2) options[config.Elements[i].Text] = config.Elements[i + 1].Text;
        return new Patient(node.Address, [node.View, .. node.Others], keys, clockMs, voters, options)
        {
            Location = node.Location,
            OldKeys = old,
            IsUp = InfoText.Field(state.Text, "cluster_state") != "fail",
            IsInStep = isInStep,
            Durability = durability,
            Changes = ChangeFindings.InfoOf(node, durability),
            Storage = storage,
            Server = InfoText.Field(info, "hexad_version") is not null ? ServerKind.Hexad
                : InfoText.Field(info, "valkey_version") is not null ? ServerKind.Valkey : ServerKind.Redis,
            Version = InfoText.Field(info, "hexad_version") ?? InfoText.Field(info, "valkey_version")
                ?? InfoText.Field(info, "redis_version") ?? "",
            Users = UsersOf(node),
            UsedBytes = InfoText.Number(info, "used_memory") - InfoText.Number(info, "mem_not_counted_for_evict"),
            ThreadPercent = InfoText.Number(info, "main_thread_busy_percent"),
            ThreadCpuPercent = InfoText.Number(info, "main_thread_cpu_percent"),
            CpusOfThreads = InfoText.Number(info, "io_threads_active") == 1 ? InfoText.Number(info, "available_cpus") : 0,
            HasExpiringKeys = InfoText.Databases(info).Exists(database => InfoText.KeyCount(info, database, "expires") > 0),
        };
    }

    /// <summary>Reads the lines of ACL LIST: <c>user name rule…</c>. Null if the node refuses the command.</summary>
    private Dictionary<string, string>? UsersOf(ClusterNode node)
    {
        if (node.TryRequest(out Reply list, out string fault, "ACL", "LIST"))
            return list.Elements.Select(static line => line.Text).ToDictionary(static line => line.Split(' ')[1]);
        log.Warn($"*** The ACL users of {node.Address} are not compared: {fault}");
        return null;
    }
}
