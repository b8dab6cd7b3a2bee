using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;
using Hexad.Options;

namespace Hexad.Machines;

/// <summary>Names each edit of a machine's files that is not in effect. Only one that would keep a node from starting is a risk.</summary>
internal sealed class EditFindings(ConfigCheck check, CommandText commands)
{
    private const string SetUpOnly = "It only counts when a cluster is set up.";

    // What nodes, the service and the recoveries send. They connect as clients, so they know only the original names.
    private static readonly string[] NeededCommands =
    [
        "ACL", "AUTH", "CLIENT", "CLUSTER", "CONFIG", "DUMP", "FUNCTION", "INFO", "PING", "PSYNC", "REPLCONF", "RESTORE", "SCAN", "SELECT",
        "UNLINK",
    ];

    private readonly RunningOptions _running = new(check.Machine);

    private MachineDirectory Machine => check.Machine;

    private MachineSettings Accepted => field ??= Machine.AcceptedSettings ?? Machine.Settings;

    public static IEnumerable<Finding> Of(MachineDirectory machine, CommandText commands)
    {
        var check = new ConfigCheck(machine);
        string address = machine.Settings.Address;
        if (check.Faults.Count > 0)
        {
            return check.Faults.Select(fault => Finding.Risk(FindingCode.BadConfiguration, address,
                $"Nodes of {address} cannot start with their files as they are.", fault, "Edit the file, as that says."));
        }

        var edits = new EditFindings(check, commands);
        return edits.OfSettings().Concat(check.Nodes.SelectMany(edits.OfNode)).Concat(edits.OfGeneratedFiles())
            .DistinctBy(static finding => finding.Problem);
    }

    private IEnumerable<Finding> OfSettings()
    {
        var lines = new SettingLines(ConfigText.Read(Machine.SettingsFile) ?? "", Machine.SettingsFile);
        return lines.All.Select(line => OfSetting(line, lines.Find(line.Name)!)).OfType<Finding>();
    }

    private Finding? OfSetting(SettingLine line, SettingLine last)
    {
        (string place, string name) = ($"{Machine.SettingsFile}, line {line.Number}", line.Name);
        if (Machine.Settings.ValueOf(name) is not { } value)
        {
            return Ignored(place, name, "This release has no such setting.", NodeOptions.Find(name) is null ? "Correct or delete the line."
                : "Delete the line. Options of the nodes belong in common.conf, or in CONFIG SET.");
        }

        if (line.Value != last.Value) return Ignored(place, name, $"Line {last.Number} overrides it.", "Delete one of the lines.");
        if (name == "zone" && value.Length > 0 && check.Nodes.FirstOrDefault(node => node.Options.AvailabilityZone != value) is { } other)
            return Overridden(place, name, other, other.LineOf("availability-zone")!);
        if (value == Accepted.ValueOf(name)) return null;
        if (ConfigStart.ChangeableLines.Contains(name)) return AwaitsRestart(place, name);

        string wayBack = $"Write '{$"{name} {Accepted.ValueOf(name)}".TrimEnd()}' again.";
        if (CounterpartOf(name) is not var (isInEffect, change)) return Ignored(place, name, SetUpOnly, wayBack);
        return isInEffect ? null : Ignored(place, name, SetUpOnly, $"{wayBack} Or change the whole cluster: " + change);
    }

    // Where the cluster has kept the value of a line since its set-up.
    private (bool IsInEffect, AdvisedCommand Change)? CounterpartOf(string name)
    {
        MachineSettings wanted = Machine.Settings;
        string bytes = $"{wanted.NodeMemoryBytes}", policy = wanted.IsCache ? "allkeys-lru" : "noeviction";
        AdvisedCommand Manage(string option, string value) =>
            commands.ForMachine(MachineVerbs.Manager, "on", option, value).If(Precondition.Chosen);
        return name switch
        {
            "replicas" => (_running.Goal?.Replicas == wanted.ReplicaCount,
                commands.ForMachine("scale", AdvisedFlags.Replicas, $"{wanted.ReplicaCount}").If(Precondition.Chosen)),
            "spares" => (_running.Goal?.KeepsSpares == wanted.HasSpares, Manage(MachineVerbs.Spares, wanted.HasSpares ? "yes" : "no")),
            "lost-after" => (_running.Goal?.DelayMs == wanted.LostAfterMs,
                Manage(MachineVerbs.LostAfter, $"{wanted.LostAfterMs / 1000}s")),
            "node-memory" => (_running.ValueOf(0, "maxmemory") == bytes, ConfigSet("maxmemory", bytes)),
            "cache" when !wanted.IsCache => (_running.ValueOf(0, "maxmemory-policy") == policy, ConfigSet("maxmemory-policy", policy)),
            _ => null,
        };
    }

    private IEnumerable<Finding> OfNode(NodeConfiguration node) => node.Edits.Select(line => OfLine(node, line))
        .Concat(node.ChangedSinceStart().Select(name => OfChange(node, name))).OfType<Finding>();

    private Finding? OfLine(NodeConfiguration node, ConfigLine line)
    {
        if (ConfigText.Words(line.Text) is [NodeConfiguration.Renames, var command, ..]) return OfRename(line, command.ToUpperInvariant());
        if (ConfigText.Words(line.Text) is not [var name and not "include", ..]) return null;
        (string place, OptionRow? row) = (NodeConfiguration.PlaceOf(line), NodeOptions.Find(name));
        // CONFIG REWRITE copies the users, the secrets and the arguments of the service. Those lines are no edits.
        bool mayBeCopy = line.Path == node.File
            && ConfigText.Read(node.File)?.Contains(ConfigRewriter.Marker, StringComparison.Ordinal) == true;
        if (name is "user" or "requirepass")
        {
            return mayBeCopy || !_running.AreShared ? null
                : Ignored(place, name, "The cluster stores the users.", "Delete the line, and use ACL SETUSER.");
        }

        if (row is null || node.Options.WarningAbout(row) is not null)
            return Ignored(place, name, "Hexad accepts it only for the sake of other servers' files.", "Delete the line.");
        (ConfigLine last, string value) = (node.LineOf(row.Name)!, node.ValueOf(row.Name));
        if (last != line)
        {
            bool isHarmless = mayBeCopy || node.Edits.Contains(last) || ConfigText.ValueOf(line.Text) == value;
            return isHarmless ? null : Overridden(place, name, node, last);
        }

        if (!row.CanBeShared || !_running.AreShared) return null;
        if (_running.ValueOf(node.Index, row.Name) is not { } stored || stored == value) return null;
        return Ignored(place, name, $"The cluster stores this option, with the value '{stored}'.",
            "Delete the line. To change all nodes: " + ConfigSet(row.Name, value));
    }

    private Finding? OfRename(ConfigLine line, string command) => !NeededCommands.Contains(command) ? null
        : Finding.Note(FindingCode.WeakSetting, NodeConfiguration.Renames,
            $"On {Accepted.Address}, {NodeConfiguration.PlaceOf(line)} renames {command}.", "A recovery can fail without that command.",
            "Delete the line, and restart the service. Deny the command to the applications' users instead.");

    private Finding? OfChange(NodeConfiguration node, string name)
    {
        if (NodeOptions.Find(name) is { } row)
        {
            bool isStored = row.CanBeShared && _running.AreShared;
            if (isStored || _running.ValueOf(node.Index, name) is not { } running || running == node.ValueOf(name)) return null;
        }

        return AwaitsRestart(node.EditOf(name) is { } line ? NodeConfiguration.PlaceOf(line) : "common.conf or node.conf", name);
    }

    private IEnumerable<Finding> OfGeneratedFiles() => Enumerable.Range(0, Accepted.NodeCount).Select(Machine.NodeFolder)
        .Prepend(Machine.Root).Select(static folder => System.IO.Path.Join(folder, ReleaseOptions.FileName))
        .Where(static file => Files.Exists(file) && GeneratedFile.Read(file) is null)
        .Select(file => Ignored(file, "an edit", "Each start writes this file anew.", "Put your options into common.conf or node.conf."));

    private AdvisedCommand ConfigSet(string option, string value) =>
        commands.ForClientPort("CONFIG", "SET", option, commands.Quoted(value)).If(Precondition.Chosen);

    private Finding Overridden(string place, string name, NodeConfiguration node, ConfigLine winner) => node.Edits.Contains(winner)
        ? Ignored(place, name, $"{NodeConfiguration.PlaceOf(winner)} overrides it.", "Delete that line, and restart the service.")
        : Ignored(place, name, "The service sets it afterwards.", "Delete the line. Options of one node go at the end of node.conf.");

    private Finding Ignored(string place, string name, string reason, Remedy remedy) =>
        Finding.Note(FindingCode.EditIgnored, Accepted.Address, $"On {Accepted.Address}, {name} in {place} has no effect.", reason, remedy);

    private Finding AwaitsRestart(string place, string name) => Finding.Note(FindingCode.EditAwaitsRestart, Accepted.Address,
        $"On {Accepted.Address}, {name} in {place} has changed since the service started.", "It takes effect at the next start.",
        commands.ForMachine("service", "restart").If(Precondition.Chosen));
}
