using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Where the cluster differs from what this container was given.</summary>
internal static class ContainerFindings
{
    public static List<Finding> Of(CommandLine line, NodeSession node, ClusterGoal goal)
    {
        MachineDirectory machine = line.Machine;
        if (ContainerSettings.Of(machine) is not { } container) return [];
        try
        {
            return
            [
                .. OfPeers(container, machine, goal), .. new MountedSecretChange(machine, container.Secrets, node).Findings(line.Commands),
                .. ApplyCommand.SettingsOf(container, line).DifferencesIn(node, machine, container.Secrets).Select(difference =>
                    Finding.Note(FindingCode.SettingDiffers, container.Name, $"Unlike in this container's options, {difference.Text}.",
                        "A container that starts never changes its cluster.",
                        "To apply its options: " + line.Commands.ForMachine("apply").If(Precondition.Chosen))),
            ];
        }
        catch (MachineException e)
        {
            return [Finding.Risk(FindingCode.NotExamined, container.Name, "The options of this container cannot be examined.", e.Message,
                "Mend that cause.")];
        }
    }

    private static IEnumerable<Finding> OfPeers(ContainerSettings container, MachineDirectory machine, ClusterGoal goal)
    {
        Roster roster = new MachineIdentity(machine).Roster;
        string[] absent = [.. container.Peers.Except(goal.Machines.Where(static it => it.Stays).Select(it => roster.HostAt(it.Name)))];
        const string Remedy = "Start the containers. The log of each says what it waits for.";
        if (SetupMarks.AwaitsPeers(machine))
        {
            yield return Finding.Fault(FindingCode.AwaitsMachines, "", "This machine admits clients once the cluster has three copies.",
                absent.Length > 0 ? $"It waits for {string.Join(", ", absent)}." : "", absent.Length > 0 ? Remedy : "Wait.");
        }
        else if (absent.Length > 0)
        {
            yield return new Finding(goal.AwaitsMachines ? Severity.Risk : Severity.Note, FindingCode.AwaitsMachines, "",
                $"These peers are not in the cluster: {string.Join(", ", absent)}.", "", Remedy);
        }
    }
}
