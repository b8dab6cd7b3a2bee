using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad mend</c> is for the damage that a machine cannot mend by itself.</summary>
internal static class MendCommand
{
    private const int PollEveryMs = 250, TakeMs = 60_000, AnswerMs = 4000;

    public static readonly MachineCommand Command = new("mend", "NODE|secrets|slots", """
        Repairs a node with damaged files, or a machine with damaged secrets. Use it when 'hexad status' tells you to.
          NODE      A node of this machine, such as node-1, whose damaged files are the last copy of their shard,
                    or whose intact files this release cannot load.
          secrets   Replaces the damaged or outdated secrets of this machine with those of another, and restarts the nodes.
          slots     Accepts that 'recover' has left slots without their keys, so that status stops reporting it.
        """,
        [
            new(MendAdvice.FlagOf(Mending.StartEmpty), "", "Sets the node's files aside, so that a backup can be restored"),
            new(MendAdvice.FlagOf(Mending.LoadAnyway), "", "Loads what can be read of them. Values may be wrong, and writes missing"),
            new("--token", "TOKEN", "For secrets: what 'hexad token' prints on another machine; - reads it from the input"),
            new("--no-restart", "", "For secrets: leaves the restart to you"),
            new(StopCommands.Yes.Name, "", "For secrets: restarts without asking, even if the cluster needs this machine"),
            new(LostKeys.AcceptFlag, "SLOTS", "For slots: those whose keys you will not restore"),
            VerbRun.Json,
        ],
        static line => line.Argument switch
        {
            "secrets" => MendSecrets(line),
            "slots" => LostKeys.Accept(line),
            _ => MendNode(line),
        })
    { Example = "node-1 --start-empty\nsecrets --token TOKEN" };

    private static int MendSecrets(CommandLine line)
    {
        MachineDirectory machine = line.Machine;
        string[] damaged = DamagedSecrets.NamesOn(machine);
        bool isRefused = PeerRefusal.RefusalOf(machine) is not null;
        if (damaged.Length == 0 && !isRefused && !line.Has("--token")) throw new MachineException("No secret of this machine is damaged.");
        string typed = line.Value("--token") ?? throw MachineException.Usage($"Add --token. {JoinToken.Advice}");
        JoinToken token = JoinToken.Parse(typed == "-" ? line.Console.ReadLine() ?? "" : typed);
        if (token.Cluster != machine.Settings.Cluster) throw new MachineException("The token is that of another cluster.");

        Invitation invitation = Invitation.Fetch(token, isForMember: true);
        KeyTrust? trust = Readmission.TrustAt(invitation, machine);
        if (isRefused || trust == KeyTrust.Revoked || (trust == KeyTrust.Unknown && damaged.Length == 0))
            return Rejoin(line, token, invitation, trust ?? KeyTrust.Unknown);
        if (damaged.Length == 0)
        {
            line.Print("No secret of this machine is damaged, and the cluster knows its key.");
            return 0;
        }

        if (ServiceUser.IsNeededFor(machine)) WriteAsService(machine, token);
        else Array.ForEach(damaged, name => machine.WriteSecret(name, invitation.Secrets.GetValueOrDefault(name, "")));
        line.Print($"Replaced {string.Join(", ", damaged)}.");
        if (!line.Has("--no-restart")) RestartWithMendedSecrets(line);
        return 0;
    }

    // The check before a restart needs the secrets, so they are replaced first. A repetition of this verb would then find nothing to do.
    private static void RestartWithMendedSecrets(CommandLine line)
    {
        try
        {
            new StopCommands(line).RestartWithSecrets(change: static () => { }, isCutOff: false);
        }
        catch (MachineException e) when (e.Code == ErrorCode.NotConfirmed)
        {
            line.Report.NextCommand = line.Typed($"service restart {StopCommands.Yes.Name}");
            throw new MachineException(string.Concat(line.Report.Losses.Select(static loss => $"{loss.Description}\n"))
                + $"The nodes need a restart, which has not begun. To accept that outage:\n{line.Report.NextCommand}", e.Code);
        }
    }

    // A running service would write its old ledger again.
    private static int Rejoin(CommandLine line, JoinToken token, Invitation invitation, KeyTrust trust)
    {
        MachineDirectory machine = line.Machine;
        void Write()
        {
            if (ServiceUser.IsNeededFor(machine)) WriteAsService(machine, token);
            else Readmission.Rejoin(machine, invitation, trust);
        }

        bool isCutOff = !DamagedSecrets.NamesOn(machine).Contains(MachineSecrets.BusSecret)
            && !machine.AcceptedSecrets(MachineSecrets.BusSecret).Intersect(invitation.Secrets.Values).Any();
        if (!line.Has("--no-restart")) new StopCommands(line).RestartWithSecrets(Write, isCutOff);
        else if (ServiceLock.IsRunning(machine)) throw new MachineException($"First run '{line.Typed("service stop")}'.");
        else Write();
        if (!line.Has("--no-restart")) Readmission.AwaitAdmission(machine, line.Commands);
        line.Print("This machine has the present secrets, and keeps its data.");
        return 0;
    }

    private static void WriteAsService(MachineDirectory machine, JoinToken token)
    {
        if (!ServiceUser.TryRunHexad(["mend", "secrets", "--no-restart", "--token", "-"], input: $"{token}\n"))
            throw new MachineException($"The user hexad cannot replace the files in {machine.SecretsFolder}.");
    }

    private static int MendNode(CommandLine line)
    {
        MachineDirectory machine = line.Machine;
        string[] names = [.. machine.Nodes.Select((_, each) => Path.GetFileName(machine.NodeFolder(each)))];
        int index = Array.IndexOf(names, line.Argument);
        if (index < 0) throw MachineException.Usage($"Name what to mend: {string.Join(", ", names)}, secrets or slots.");
        if (Array.FindAll(Enum.GetValues<Mending>(), each => line.Has(MendAdvice.FlagOf(each))) is not [var mending])
            throw MachineException.Usage($"Add either {MendAdvice.FlagOf(Mending.StartEmpty)} or {MendAdvice.FlagOf(Mending.LoadAnyway)}.");
        RequireService(line);
        if (NodeTrouble.Of(machine, index) is not ({ IsDamage: true } or { HasUnfitData: true }))
            throw new MachineException($"{names[index]} has no damaged files now. See '{line.Typed("status")}'.");

        line.ShowProgress($"Loading {names[index]}");
        var copy = new CopyRepair(machine, index);
        if (copy.Ordered is null) copy.Order(mending);
        if (!Polling.Until(() => copy.Ordered is null, TakeMs, PollEveryMs))
            throw new MachineException($"The service has yet to restart {names[index]}. See its log.");
        AwaitLoad(line, index);
        (Endpoint? good, bool isBehind) = GoodCopyBeside(machine, machine.Nodes[index]);
        AdvisedCommand recovery = MendAdvice.RecoveryFrom($"{(good is null || isBehind ? machine.Nodes[index] : good)}", line.Commands);
        line.Print($"{names[index]} runs. If its shard stays stopped: {recovery}");
        if (isBehind)
        {
            line.Print($"Its values may be wrong. The copy of {good} is not damaged, but lacks later writes. To go on with that one, "
                + $"as when a backup has those writes: {MendAdvice.RecoveryFrom($"{good}", line.Commands)}");
        }
        else if (good is not null) line.Print($"That goes on with {good}, whose copy is in sync and not damaged.");
        return 0;
    }

    // Where a majority commits, a shard stays stopped with one good copy. Going on with the mended node would replace that copy.
    private static (Endpoint? Node, bool IsBehind) GoodCopyBeside(MachineDirectory machine, Endpoint mended)
    {
        Dictionary<Endpoint, InfoFields> members = QuickCalls
            .Ask(machine, NodeSession.AllNodesOf(machine).Append(mended), AnswerMs, ["INFO", "durability", "changes"])
            .ToDictionary(static it => it.Key, static it => new InfoFields(it.Value[0].Text));
        if (!members.Remove(mended, out InfoFields? own) || DurabilityStatus.Of(own)?.Shard is not { } shard) return default;
        Endpoint? good = members
            .Where(it => DurabilityStatus.Of(it.Value) is { OmitsOne: true, IsLifeInSync: true } other && other.Shard == shard)
            .OrderBy(static it => DurabilityStatus.Of(it.Value)!.Data).Select(static it => it.Key).LastOrDefault();
        if (good is null) return default;
        // A majority commits without one member, so that one can be in sync and still lack acknowledged writes.
        (CopyPosition loaded, CopyPosition intact) = (CopyPosition.Of(new(), own), CopyPosition.Of(new(), members[good]));
        return (good, loaded.Era == intact.Era && loaded.Written > intact.Written);
    }

    private static void AwaitLoad(CommandLine line, int index)
    {
        using var nodes = new LocalNodes(line.Machine);
        do
        {
            Ambient.Sleep(PollEveryMs);
            RequireService(line);
            if (NodeTrouble.Of(line.Machine, index) is { } trouble)
                throw new MachineException($"The node still {NodeTroubleFindings.Describe(trouble)} {trouble.Error}");
        }
        while (!nodes.HasLoaded(line.Machine.Nodes[index]));
    }

    private static void RequireService(CommandLine line)
    {
        if (!ServiceLock.IsRunning(line.Machine)) throw new MachineException($"First run '{line.Typed("service start")}'.");
    }
}
