using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>What a start of the service does with the configuration files.</summary>
internal static class ConfigStart
{
    /// <summary>The lines of machine.conf that a restart puts into effect.</summary>
    public static readonly string[] ChangeableLines = ["address", "host-names", "zone", "client-tls"];

    /// <summary>Migrates and checks the files, generates those of the release, and records what is in effect from now on.</summary>
    public static void Prepare(MachineDirectory machine, Action<string> log)
    {
        MachineMigration.Run(machine, onlyNode: null, nodeFailed: log);
        var check = new ConfigCheck(machine);
        check.RequireAnyNode();
        foreach (string change in Changes(check)) log(change);
        new NodeConfigs(check.Machine).Write(nodeFailed: log);
        string file = machine.AcceptedSettingsFile;
        GeneratedFile.Write(file, Rewrite(GeneratedFile.Read(file) ?? "", InEffect(check.Machine)));
    }

    /// <summary>The text of these settings, followed by the stored lines of later releases.</summary>
    public static string Rewrite(string stored, MachineSettings settings)
    {
        MachineSettings withAllLines = settings with { IsDivided = true, StartsAlone = true };
        IEnumerable<SettingLine> unknown = new SettingLines(stored, "").All.Where(line => withAllLines.ValueOf(line.Name) is null);
        return settings.Format() + string.Concat(unknown.Select(static line => $"{line.Name} {line.Value}\n"));
    }

    /// <summary>The same before each start of one node. Its files may have changed since the service started.</summary>
    public static void PrepareNode(MachineDirectory machine, int index)
    {
        MachineMigration.Run(machine, index);
        var check = new ConfigCheck(machine, machine.Settings, index);
        if (check.WhyRefused(index) is { } fault) throw new MachineException(fault);
        new NodeConfigs(machine).WriteOptions(index);
        check.Nodes.Single().RecordStart();
    }

    /// <summary>What the next start changes. Nothing can tell an edit from damage that leaves a valid value, so each is named.</summary>
    public static IEnumerable<string> Changes(ConfigCheck check)
    {
        MachineSettings next = check.Machine.Settings, former = check.Machine.AcceptedSettings ?? next;
        IEnumerable<NodeConfiguration> sound = check.Nodes.Where(node => check.WhyRefused(node.Index) is null);
        return ChangeableLines.Where(name => next.ValueOf(name) != former.ValueOf(name))
            .Select(name => $"{check.Machine.SettingsFile} changes {name} from '{former.ValueOf(name)}' to '{next.ValueOf(name)}'.")
            .Concat(sound.SelectMany(static node => node.ChangedSinceStart(),
                static (node, name) => $"Since the last start, the configuration files have got {name} '{node.ValueOf(name)}'."))
            .Distinct();
    }

    private static MachineSettings InEffect(MachineDirectory machine)
    {
        MachineSettings next = machine.Settings;
        if (SetupMarks.IsPending(machine) || machine.AcceptedSettings is not { } former) return next;
        return former with
        {
            Address = next.Address,
            HostNames = next.HostNames,
            Zone = next.Zone,
            RequiresClientTls = next.RequiresClientTls,
            StartsAlone = next.StartsAlone,
        };
    }
}
