using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;

using Hexad.Bucket;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Describes a running cluster, and stores that in its bucket.</summary>
internal sealed class BlueprintWriter(MachineDirectory machine, NodeSession node)
{
    /// <summary>A service replies with the host names of its machine.</summary>
    public const string HostNamesRequest = "HOST-NAMES";

    private const int NodeTimeoutMs = 1000;

    /// <summary>For <c>hexad backup</c>, after which the bucket should have all. A failure must not prevent the backup of data.</summary>
    public void WriteFirst(string target, Action<string> warn)
    {
        var backup = BackupAssignment.After(BackupAssignment.Parse(node.Known(BackupAssignment.Entry)), machine.Settings.Address, target);
        try
        {
            Write(Draft(backup, SavedSecrets.Of(machine)), backup);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            warn($"Warning: The bucket still lacks the cluster's shape and secrets. The service keeps trying. {e.Message}");
        }
    }

    /// <summary>What this machine knows without asking others.</summary>
    public Blueprint Draft(BackupAssignment backup, Dictionary<string, string> secrets)
    {
        ClusterGoal goal = Goal();
        long? maxMemory = InfoFields.NumberIn(node.Call("CONFIG", "GET", "maxmemory").Find("maxmemory")?.Text ?? "");
        MachineSettings shape = DividedSettings.Of(machine, goal) with
        {
            NodeMemoryBytes = maxMemory is > 0 and long bytes ? bytes : machine.Settings.NodeMemoryBytes,
            ReplicaCount = Math.Clamp(goal.Replicas, 1, ClusterGoal.FewestMachines - 1),
            HasSpares = goal.KeepsSpares,
            LostAfterMs = goal.DelayMs,
        };
        Reply? settings = TheftMark.IsOn(machine) ? null : node.Call("CLUSTER", "SETTINGS", "EXPORT");
        return new Blueprint
        {
            Shape = shape.Format(),
            DivisionUnixMs = shape.IsDivided ? goal.Division?.Id ?? 0 : 0,
            UndividedNodeBytes = goal.Division?.FormerNodeBytes ?? 0,
            MachineCount = goal.Machines.Count,
            HostNames = shape.HostNames,
            Ports = node.Known(ClientPorts.Entry) ?? "",
            MaxAge = backup.MaxAge,
            Settings = settings is { IsNull: false } ? settings.Bytes : null,
            Secrets = secrets,
            Omissions = [.. Omissions(secrets)],
        };
    }

    /// <summary>Completes a draft, and writes it. The key is read after the secrets, so it is never older than they are.</summary>
    public void Write(Blueprint draft, BackupAssignment backup)
    {
        long unixMs = Ambient.UnixMs;
        DamagedSecrets.RequireNone(machine);
        Envelope objects = StoredBucket.Open(machine, backup.Target);
        using IObjectStore store = objects.Store;
        string[]?[] names = [.. Goal().Machines.Select(other => HostNamesOf(other.Name))];
        Blueprint? former = names.Contains(null) ? FindFormer(objects) : null;
        IEnumerable<string> byUse = names.SelectMany(static own => own ?? []).CountBy(static name => name)
            .OrderByDescending(static counted => counted.Value).Select(static counted => counted.Key);
        Blueprint complete = draft with
        {
            SavedUnixMs = unixMs,
            HostNames = [.. byUse.Union(draft.HostNames).Union(former?.HostNames ?? [])],
            DataBytes = Math.Max(DataBytes(), former?.DataBytes ?? 0),
        };
        complete.Write(objects, machine.Settings.Cluster);
    }

    private ClusterGoal Goal() => node.KnownGoal() ?? throw new MachineException("The cluster is not managed.");

    private IEnumerable<string> Omissions(Dictionary<string, string> secrets)
    {
        if (StartupOptions.NamesBesides(secrets.GetValueOrDefault(StartupOptions.Secret, ""), machine) is [_, ..] names)
            yield return $"these lines of common.conf, except for shared options: {string.Join(", ", names)}";
        if (machine.Certificates.Own.IsPublic) yield return "your own certificate, unless you give --cert and --key on each machine";
        if (machine.Settings.Zone.Length > 0) yield return "the zones, unless you give --zone on each machine";
        if (KnownRegion.AllIn(node.Facts).Count > 0) yield return "the links to other regions";
    }

    // Null for a machine that is silent.
    private string[]? HostNamesOf(string address)
    {
        try
        {
            return Peers.Call(machine, machine.Settings.ServiceAt(address), HostNamesRequest);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            return null;
        }
    }

    // It has what silent machines have reported earlier.
    private Blueprint? FindFormer(Envelope objects)
    {
        try
        {
            return Blueprint.Read(objects, machine.Settings.Cluster);
        }
        catch (InvalidDataException)
        {
            // The key has changed, so it proves nothing.
            return null;
        }
    }

    private long DataBytes()
    {
        IEnumerable<Endpoint> primaries =
            node.Views().Where(static view => view.Slots.Count > 0).Select(static view => new Endpoint(view.Host, view.Port));
        return QuickCalls.Ask(machine, primaries, NodeTimeoutMs, ["INFO", "memory"]).Values
            .Sum(static replies => new InfoFields(replies[0].Text).Number("used_memory") ?? 0);
    }
}
