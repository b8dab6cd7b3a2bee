using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// <c>hexad apply</c> makes the cluster match a list of peers and the <see cref="ClusterSettings"/>, through the ordinary verbs. A job
/// without a volume, such as the hook of a chart, lets a member do that.
/// </summary>
internal static class ApplyCommand
{
    private const int DefaultWaitSeconds = 600, RetryMs = 3000;
    private const string SkipAdvice = "If the update must begin nevertheless, leave this check out: helm upgrade --no-hooks";

    private static readonly Flag BeforeUpdate =
        new("--before-update", "", "Only drains, lowers the memory, and checks that a container can stop");

    private static readonly Flag FormerPeers =
        new("--former-peers", "NAME,...|FILE", "For a job: the containers before the update; a missing file means none");

    private static readonly Flag KeepOthers = new("--keep-others", "", "Drains no container (default in a container, without --peers)");

    private static readonly Flag Wait = new("--wait", "SECONDS", $"How long a job keeps trying (default: {DefaultWaitSeconds})");
    private static readonly Flag HelmRelease =
        new("--helm-release", "NAMESPACE/NAME", "For a job of the chart: its release, for the command that a refusal prints");

    // The steps get these only if this command has got them.
    private static readonly Flag[] Consents = [UploadBacklog.AcceptGap, DrainCommand.AllowEviction, Consent.Yes];

    public static readonly MachineCommand Command = new("apply", "", $"""
        Applies changed options of 'hexad run' to a cluster of containers. With --peers, it drains the other containers.
        In a container of the cluster, it takes that container's options. Elsewhere, it needs --peers and --secrets.
        {OptionVariables.Help}
        """,
        [
            new(ContainerOptions.Peers.Name, ContainerOptions.Peers.Value, "The containers that the cluster is to have"),
            new(ContainerOptions.Secrets.Name, ContainerOptions.Secrets.Value, "Has the file join-key"),
            ContainerOptions.Port, .. ClusterSettings.Flags, BeforeUpdate, FormerPeers, KeepOthers, Wait, HelmRelease, .. Consents,
        ], Run)
    { Example = "--peers hexad-0,hexad-1,hexad-2 --secrets /run/secrets", IsForContainers = true };

    // The variables of this process must not add to what another has sent.
    private static MachineCommand WithoutVariables => Command with { IsForContainers = false, Body = ApplyGiven };

    /// <summary>Applies exactly these arguments on the machine of a verb.</summary>
    public static (int ExitCode, string Output) Capture(CommandLine line, string[] arguments)
    {
        using var output = new MemoryStream();
        var console = new ToolConsole(Stream.Null, output, output);
        int exitCode = WithoutVariables.Run([.. arguments, $"--dir={line.Directory.Root}"], console);
        console.Flush();
        return (exitCode, Encoding.UTF8.GetString(output.ToArray()));
    }

    /// <summary>The settings with which a container has started.</summary>
    public static ClusterSettings SettingsOf(ContainerSettings container, CommandLine line) =>
        new(new CommandLine(WithoutVariables, container.ClusterArguments, line.Console));

    private static int Run(CommandLine line)
    {
        if (!Files.FolderExists(new ContainerFolder(line.Directory).Root) && !line.Directory.Exists) return AskMember(line);
        ContainerSettings container = ContainerSettings.Of(line.Machine) ?? throw NoContainer();
        bool IsGiven(string argument) => line.Has(argument.Split('=')[0]);
        bool hasOtherPeers = line.IsTyped(ContainerOptions.Peers.Name);
        WithoutVariables.RunWithin(line,
        [
            $"{ContainerOptions.Peers.Name}={ContainerOptions.SourceOfPeers(line) ?? container.PeerSource}",
            // Its own list may be from before the cluster has grown. Another list is given to shrink, and not for its other options.
            .. hasOtherPeers ? [] : container.ClusterArguments.Where(it => !IsGiven(it)).Append(KeepOthers.Name),
            .. line.ArgumentsOf([.. ClusterSettings.Flags, BeforeUpdate, KeepOthers, .. Consents]),
        ]);
        return 0;
    }

    private static MachineException NoContainer() => new("This machine is not run by 'hexad run'. Use 'hexad scale' and the other verbs.");

    private static int ApplyGiven(CommandLine line)
    {
        MachineDirectory machine = line.Machine;
        ContainerSettings container = ContainerSettings.Of(machine) ?? throw NoContainer();
        var settings = new ClusterSettings(line);
        using NodeSession node = NodeSession.ToCluster(machine);
        node.RequireCluster();
        if (line.Value(ContainerOptions.Peers.Name) is { } source)
        {
            string[] peers = PeerList.Read(source);
            KeepOnly(peers, line, node);
            if (line.Has(BeforeUpdate.Name)) RequireAllButLast(peers, machine, node);
        }

        List<string> obstacles = [];
        foreach (Difference difference in settings.DifferencesIn(node, machine, container.Secrets))
        {
            if (line.Has(BeforeUpdate.Name) && !difference.PrecedesUpdate) break;
            if (difference.Obstacle is { } obstacle)
            {
                obstacles.Add(obstacle);
                continue;
            }

            line.Print($"To change: {difference.Text}.");
            difference.Apply(line);
        }

        if (!line.Has(BeforeUpdate.Name)) settings.RememberPasswords(node, container.Secrets);
        if (obstacles.Count > 0) throw new MachineException($"{string.Join(' ', obstacles)} The other settings are applied.");
        line.Print(line.Has(BeforeUpdate.Name) ? "The containers can be updated." : "The cluster has the given settings.");
        return 0;
    }

    private static void KeepOnly(string[] peers, CommandLine line, NodeSession node)
    {
        MachineFacts facts = MachineFacts.Of(node.Facts.Read(MachineFacts.Prefix))!;
        KnownMachine[] leaving = [.. facts.Roster.Members.Where(member => member.Name.Length > 0 && !peers.Contains(member.Name)
            && !line.Has(KeepOthers.Name) && facts.Goal.Find(member.Address) is { State: not MachineState.Lost })
            .OrderByDescending(static member => member.Name, StringComparer.Ordinal)];
        int stayingCount = facts.Goal.Machines.Count(it => it.Stays && !Array.Exists(leaving, member => member.Address == it.Name));
        if (leaving.Length > 0 && stayingCount < ClusterGoal.FewestMachines && !facts.Goal.StartsAlone)
        {
            throw new MachineException($"Too few machines would stay: a cluster that has had {ClusterGoal.FewestMachines} "
                + "keeps at least as many. Nothing was changed.");
        }

        IdleNames.Set(node.Facts, peers, areIdle: false);
        foreach (KnownMachine member in facts.Roster.Members.Where(member => peers.Contains(member.Name)))
            if (facts.Goal.Find(member.Address)?.State == MachineState.Draining) Drain(line, member, "--cancel");
        foreach (KnownMachine member in leaving) Drain(line, member, line.ArgumentsOf(Consents));
    }

    // A StatefulSet updates its last pod first, and does not look at the others. If only that one is down, the update may be its cure.
    private static void RequireAllButLast(string[] peers, MachineDirectory machine, NodeSession node)
    {
        MachineFacts facts = MachineFacts.Of(node.Facts.Read(MachineFacts.Prefix))!;
        string[] members = [.. peers.Intersect(facts.Roster.Members.Select(static member => member.Name))];
        if (members.Length < ClusterGoal.FewestMachines || facts.Goal.Replicas == 0) return;
        var protocol = new PeerProtocol(() => JoinKey.Of(machine)!, machine.Settings.ServiceAt(machine.Settings.Address).Port);
        string? reason = Array.Find(protocol.Ask(members[..^1]), static it => it.State != VolumeState.Member) is { } missing
            ? $"{missing.Sentence} An update would stop a second container." : WhyNeeded(members[^1], facts, machine, node);
        if (reason is not null) throw new MachineException($"{reason} {SkipAdvice}");
    }

    // The others may run without having the data.
    private static string? WhyNeeded(string name, MachineFacts facts, MachineDirectory machine, NodeSession node)
    {
        ObservedCluster cluster = ClusterObserver.StateAt(node, machine, CommandText.Verbs).Cluster;
        return facts.MachinesOf(member => member.Name == name)
            .Where(listed => cluster.Nodes.Any(it => listed.Addresses.Contains(it.Address)))
            .Select(listed => new DepartureCheck(cluster, listed).WhyNeeded()).FirstOrDefault(static reason => reason is not null);
    }

    private static void Drain(CommandLine line, KnownMachine member, params string[] options) =>
        DrainCommand.Command.RunWithin(line, [member.Address, .. options]);

    private static int AskMember(CommandLine line)
    {
        string[] peers = PeerList.Read(ContainerOptions.SourceOfPeers(line)
            ?? throw MachineException.Usage($"{line.Directory.Root} has no machine. Name the containers with --peers."));
        var secrets = new MountedSecrets(ContainerOptions.FolderOfSecrets(line));
        secrets.Require(MountedSecrets.JoinKeyFile, "A command from outside the cluster");
        _ = new ClusterSettings(line);
        var protocol = new PeerProtocol(() => JoinKey.In(secrets)!, ContainerOptions.PortIn(line) + MachineSettings.BusOffset);
        string[] arguments =
        [
            $"{ContainerOptions.Peers.Name}={string.Join(',', peers)}",
            .. line.ArgumentsOf([.. ClusterSettings.Flags, BeforeUpdate, KeepOthers, .. Consents]),
        ];
        string[] mayLeave = line.Value(FormerPeers.Name) is not { } former ? peers
            : PeerList.IsFile(former) && !Files.Exists(former) ? [] : [.. PeerList.Read(former).Except(peers)];
        long endMs = Ambient.NowMs + (1000L * (line.Number(Wait.Name, 0, int.MaxValue) ?? DefaultWaitSeconds));
        string? printed = null;
        for (int attempt = 0; ; attempt++, Ambient.Sleep(RetryMs))
        {
            PeerAnswer[] answers = protocol.Ask([.. peers.Union(mayLeave)]);
            PeerAnswer[] members = Array.FindAll(answers, static answer => answer.State == VolumeState.Member);
            (bool isDone, string text) = members is [] ? WithoutMember(answers, mayLeave, line.Has(BeforeUpdate.Name))
                : Array.Find(members, it => !it.SharesAuthorityWith(members[0].Authorities)) is { } stranger
                    ? (false, $"{members[0].Name} and {stranger.Name} belong to different clusters. Run 'hexad status' in both.")
                : Call(protocol, members[attempt % members.Length], arguments);
            if (text != printed) line.Print(printed = text);
            if (isDone) return 0;
            if (Ambient.NowMs < endMs) continue;
            throw new MachineException($"The settings are not applied. The lines above say why.{WayOn(line, text)}");
        }
    }

    // The last line of a member's refusal has the options that accept it. Its command is one for that container, and not for this job.
    private static string WayOn(CommandLine line, string refusal)
    {
        string last = refusal.Split('\n')[^1];
        string[] given = line.ArgumentsOf(Consents);
        string[] missing = [.. Consents.Select(static flag => flag.Name)
            .Where(flag => (flag == ScaleVerb.AllowEviction ? refusal : last).Contains(flag)).Except(given)];
        if (missing is []) return "";
        if (line.Value(HelmRelease.Name)?.Split('/') is not [var space, var release])
            return $" To accept that in this job:\n{line.Commands.Typed} {string.Join(' ', missing)}";
        return " To accept that, repeat your upgrade with its chart and values, and with hookFlags:\n"
            + $"helm upgrade {release} CHART --namespace {space} VALUES --set 'hookFlags={{{string.Join(',', [.. given, .. missing])}}}'";
    }

    // The update may be what lets the containers start. It must not take one from their list that may have data: they would form a
    // cluster without asking it.
    private static (bool IsDone, string Text) WithoutMember(PeerAnswer[] answers, string[] mayLeave, bool precedesUpdate)
    {
        bool isHarmless = Array.TrueForAll(answers, answer => answer.State is VolumeState.Empty or VolumeState.Retired
            || (answer.State != VolumeState.OtherKey && !mayLeave.Contains(answer.Name)));
        string text = $"No member answers. {string.Join(' ', answers.Select(static it => it.Sentence))}";
        return (precedesUpdate && isHarmless, precedesUpdate && !isHarmless ? $"{text} {SkipAdvice}" : text);
    }

    private static (bool IsDone, string Text) Call(PeerProtocol protocol, PeerAnswer member, string[] arguments)
    {
        try
        {
            if (protocol.Call(member, PeerProtocol.Apply, arguments) is not [var exitCode, var output])
                return (false, $"{member.Name} has sent an unknown reply.");
            bool IsUnknown(string argument) => output.Contains($"Unknown option {argument.Split('=')[0]}");
            string[] known = [.. arguments.SelectMany(it => IsUnknown(it) ? OfLastRelease(it, arguments) : [it])];
            return known.SequenceEqual(arguments) ? (exitCode == "0", output.TrimEnd()) : Call(protocol, member, known);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            return (false, $"{member.Name}: {e.Message}");
        }
    }

    // The previous release needs no consents, and knows only the size of the nodes. After the update, a newer member must set that.
    private static string[] OfLastRelease(string argument, string[] all) => argument.Split('=') switch
    {
        [var name] when Array.Exists(Consents, flag => flag.Name == name) => [],
        [var name, var size] when name == ClusterSettings.ContainerMemory.Name && all.Contains(BeforeUpdate.Name) =>
            [$"{ClusterSettings.NodeMemory.Name}={MachineBudget.MostNodesBytes(InitCommand.SizeOf(name, size))}"],
        _ => [argument],
    };
}
