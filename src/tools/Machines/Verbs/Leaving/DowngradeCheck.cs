using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;
using Hexad.Options;

namespace Hexad.Machines;

/// <summary>Whether the last release could start on the files of this machine, and take part in its cluster. It changes nothing.</summary>
internal sealed class DowngradeCheck(MachineDirectory machine, CommandText commands)
{
    public static readonly Flag Flag = new("--downgrade", "", $"For check: also whether release {RecentOptions.LastRelease} can run here");

    private const int AnswerMs = 4000;

    /// <summary>Each with the next step.</summary>
    public IEnumerable<string> Obstacles()
    {
        IEnumerable<string> ofLines =
            from line in new ConfigCheck(machine).Nodes.SelectMany(static node => node.Edits)
            let option = ConfigText.OptionOf(line.Text)
            where option is not null && RecentOptions.Has(option)
            select $"Release {RecentOptions.LastRelease} lacks the option {option.Name}. Comment out {NodeConfiguration.PlaceOf(line)}.";
        return ofLines.Distinct().Append(ObstacleInCluster() ?? ObstacleInOperations()).OfType<string>();
    }

    private string? ObstacleInOperations()
    {
        if (OperationObservation.Within(AnswerMs, machine) is not { } observation)
            return "The cluster has not listed its operations. Repeat this check in a few seconds.";
        if (Conflicts.Refusing(observation.Unfinished, OperationKind.Downgrade) is not { } operation) return null;
        return $"Release {RecentOptions.LastRelease} would neither continue nor report the {operation.Title}. "
            + new OperationStatus(operation, Ambient.UnixMs) { PrintedOn = machine.Settings.Address }.ToFinding(commands)?.Remedy.Text;
    }

    private string? ObstacleInCluster()
    {
        if (machine.Settings.StartsAlone && MemberList.Read(machine).Length < ClusterGoal.FewestMachines)
            return $"Release {RecentOptions.LastRelease} needs three machines. Let more join first.";
        Endpoint[] nodes = [.. NodeSession.AllNodesOf(machine)];
        Dictionary<Endpoint, Reply[]> replies = QuickCalls.Ask(
            machine, nodes, AnswerMs, ["CONFIG", "GET", .. RecentOptions.Rows.Select(static row => row.Name)], ["INFO", "durability"]);
        if (nodes.Except(replies.Keys).ToArray() is [_, ..] silent)
            return $"A downgrade needs all nodes, and these do not answer: {string.Join(", ", silent)}. Start their machines.";

        if (replies.Values.Any(static of => InfoText.Number(of[1].Text, "durability_floor") > 1))
            return "Its nodes cannot read the record of a shard with a floor. Create a cluster of that release, and restore a backup.";

        bool IsOn(OptionRow row) => replies.Values.Any(of => of[0].Find(row.Name) is { } value && value.Text != row.DefaultText);
        if (RecentOptions.Rows.Where(IsOn).Select(static row => $"{row.Name} {row.DefaultText}").ToArray() is [_, ..] defaults)
        {
            return $"The cluster uses options that release {RecentOptions.LastRelease} lacks. First run: "
                + $"{commands.Program("cli")} config set {string.Join(' ', defaults)}";
        }

        bool isSwitching = replies.Values.Any(static of => DurabilityStatus.Of(new InfoFields(of[1].Text)) is { StoresMajority: true });
        return isSwitching ? "Not all nodes have stored that writes wait for all copies again. Repeat this check in a few seconds." : null;
    }
}
