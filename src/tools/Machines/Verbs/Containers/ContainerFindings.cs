using System;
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
                .. container.Mistakes().Select(mistake => Finding.Risk(FindingCode.SettingDiffers, container.Name, mistake,
                    "The container runs without that setting.", "Correct it, and start the container again.")),
                .. OfPeers(container, machine, goal), .. new MountedSecretChange(machine, container.Secrets, node).Findings(line.Commands),
                .. ApplyCommand.SettingsOf(container, line).DifferencesIn(node, machine, container.Secrets).Select(difference =>
                    Finding.Note(FindingCode.SettingDiffers, container.Name, $"Unlike in this container's options, {difference.Text}.",
                        "A container that starts never changes its cluster.",
                        RemedyOf(difference, line.Commands))),
            ];
        }
        catch (MachineException e)
        {
            return [Finding.Risk(FindingCode.NotExamined, container.Name, "The options of this container cannot be examined.", e.Message,
                "Fix that cause.")];
        }
    }

    private static Remedy RemedyOf(Difference difference, CommandText commands) =>
        (difference.Obstacle is { } obstacle ? $"{obstacle} Then: " : $"{difference.OtherWay} To apply its options: ".TrimStart())
        + commands.ForMachine("apply").If(Precondition.Chosen);

    private static PeerAnswer[] MembersOfOtherClusters(string[] names, MachineDirectory machine)
    {
        if (names is [] || JoinKey.Of(machine) is not { } key) return [];
        string own = Files.ReadAllText(machine.Certificates.Files.AuthorityFile);
        return Array.FindAll(new PeerProtocol(() => key, machine.Settings.ServiceAt(machine.Settings.Address).Port).Ask(names),
            answer => answer.State == VolumeState.Member && !answer.SharesAuthorityWith(own));
    }

    private static IEnumerable<Finding> OfPeers(ContainerSettings container, MachineDirectory machine, ClusterGoal goal)
    {
        Roster roster = new MachineIdentity(machine).Roster;
        string[] absent = [.. container.Peers.Except(goal.Machines.Where(static it => it.Stays).Select(it => roster.HostAt(it.Name)))];
        const string Remedy = "Start the containers. The log of each says what it waits for.";
        if (MembersOfOtherClusters(absent, machine) is [_, ..] strangers)
        {
            yield return Finding.Fault(FindingCode.AwaitsMachines, "",
                $"These peers belong to another cluster: {string.Join(", ", strangers.Select(static it => it.Name))}.",
                "Clients reach both clusters, and each has only its own writes.",
                "Export the data of the cluster that you will not keep, and give its containers empty volumes.");
        }
        else if (SetupMarks.AwaitsPeers(machine))
        {
            yield return Finding.Fault(FindingCode.AwaitsMachines, "", "This machine admits clients once the cluster has three copies.",
                absent.Length > 0 ? $"It waits for {string.Join(", ", absent)}." : "", absent.Length > 0 ? Remedy : "Wait.");
        }
        else if (absent.Length > 0)
        {
            yield return new Finding(goal.StartsAlone ? Severity.Risk : Severity.Note, FindingCode.AwaitsMachines, "",
                $"These peers are not in the cluster: {string.Join(", ", absent)}.", "",
                "If you have drained them, take them off this container's list. Otherwise start them: their logs say what they wait for.");
        }
    }
}
