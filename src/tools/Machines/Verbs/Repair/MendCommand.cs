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
        Goes on after damage that 'hexad status' names, and that the service cannot mend by itself.
          NODE      A node of this machine, such as node-1, whose damaged files are the last copy of their shard,
                    or whose intact files this release cannot load.
          secrets   Replaces the damaged or outdated secrets of this machine with those of another, and restarts the nodes.
          slots     Ends the report of slots that serve without their keys since 'recover'.
        """,
        [
            new(MendAdvice.FlagOf(Mending.StartEmpty), "", "Sets the node's files aside, so that a backup can be restored"),
            new(MendAdvice.FlagOf(Mending.LoadAnyway), "", "Loads what can be read of them. Values may be wrong, and writes missing"),
            new("--token", "TOKEN", "For secrets: what 'hexad token' prints on another machine; - reads it from the input"),
            new("--no-restart", "", "For secrets: leaves the restart to you"),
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

        Invitation invitation = Invitation.Fetch(token);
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
        if (!line.Has("--no-restart")) new StopCommands(line).RestartWithSecrets(change: static () => { }, isCutOff: false);
        line.Print($"Replaced {string.Join(", ", damaged)}.");
        return 0;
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
        Endpoint? good = GoodCopyBeside(machine, machine.Nodes[index], mending);
        AdvisedCommand recovery = MendAdvice.RecoveryFrom($"{good ?? machine.Nodes[index]}", line.Commands);
        line.Print($"{names[index]} runs. If its shard stays stopped: {recovery}");
        if (good is not null) line.Print($"That goes on with {good}, whose copy is in sync and not damaged.");
        else if (mending == Mending.StartEmpty)
            line.Print("Stop the clients before that, until you have run the 'hexad restore' that it prints.");
        return 0;
    }

    // Where a majority commits, a shard stays stopped with one good copy. Going on with the mended node would replace that copy.
    private static Endpoint? GoodCopyBeside(MachineDirectory machine, Endpoint mended, Mending mending)
    {
        var members = QuickCalls
            .Ask(machine, NodeSession.AllNodesOf(machine).Append(mended), AnswerMs, ["INFO", "durability"], ["CLUSTER", "MYID"])
            .Select(static it => (Node: it.Key, Id: it.Value[1].Text, Record: DurabilityStatus.Of(new InfoFields(it.Value[0].Text))))
            .ToList();
        if (members.Find(it => it.Node == mended).Record is not { } own) return null;
        return members.Where(it => it.Node != mended && it.Record is { SparesOne: true, IsLifeInSync: true } other
                && other.Shard == own.Shard && (mending == Mending.StartEmpty || !IsLeftBehind(it.Id, other)))
            .OrderBy(static it => it.Record!.Data).Select(static it => it.Node).LastOrDefault();

        // A member that was off has not heard of its own removal, and still counts itself as in sync.
        bool IsLeftBehind(string id, DurabilityStatus other) => own.Term.CompareTo(other.Term) >= 0 && !own.InSync.Contains(id);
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
