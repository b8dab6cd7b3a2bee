using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad rotate</c> chooses the rounds for the <see cref="RotationWork"/>, and prints what the clients need.</summary>
internal static class RotateCommand
{
    private const int MaxClaims = 5, ClaimPauseMs = 1000;

    public static readonly MachineCommand Command = new("rotate", "password|authority|secrets|join-key", """
        Replaces a secret on all machines, also those of a second region.
        The service does the work, and continues if this command or its machine is lost.
        A majority of the machines in each region must be online. The others catch up later.
          password    The password of applications. The old one works until --finish.
          authority   The certificate authority (CA). The old one signs until --finish.
          secrets     Those between nodes and between machines. All tokens become invalid.
          join-key    The key with which containers join. Like the password of a container, it comes from the mounted secrets.
        """,
        [
            new("--finish", "", "Revokes the old password or CA, once all clients have the new one"),
            OldClients.Close, OldClients.Keep,
            new("--forget-other-regions", "", "Leaves out the other regions from now on, since they are gone for good"),
            .. TheftCommand.Flags, Consent.Yes, VerbRun.Json,
        ],
        static line => TheftCommand.IsMeant(line) ? new TheftCommand(line).Run() : Run(line))
    { Example = "password\npassword --finish" };

    private static int Run(CommandLine line)
    {
        if (line.Argument == JoinKey.Secret) return RotateJoinKey(line);
        if (line.Argument is not ((MachineSecrets.Password or MachineSecrets.Authority or "secrets") and string name))
            throw MachineException.Usage("Name what to replace: password, authority or secrets.");
        OldClients.CheckOption(line);
        MachineDirectory machine = line.Machine;
        DamagedSecrets.RequireNone(machine);
        if (SetupState.Of(machine) is { Phase: not SetupPhase.Member } state) throw new MachineException(state.Text);
        line.ShowProgress($"Replacing the {name}");
        using var regions = new Regions(machine);
        using var node = NodeSession.ToCluster(machine);
        if (name == MachineSecrets.Password && !line.Has("--finish") && !Rotation.HasBegun(machine, name))
            MountedIn(machine, node)?.RequireNewPassword();
        if (line.Has("--forget-other-regions")) Regions.Forget(node.Call);

        SecretChange change = BeginInTurn(line, node, regions);
        string[] arguments = line.Has("--finish") ? [name, "--finish"] : [name];
        AuditLog.Write(machine, $"began 'rotate {string.Join(' ', arguments)}'");
        string[] names = name == "secrets" ? Rotation.Internal : [name];
        RotationRounds rounds = ChooseRounds(line, node, names);
        string? ending = rounds == RotationRounds.Finish ? CheckFinish(line, node, name, change.Ledger) : null;

        var request = new RotationRequest(names, rounds, change.Ledger.Claim, Ledger.Hash(change.Ledger.Generation), AuditLog.Operator);
        bool printsPassword = rounds is RotationRounds.Switch or RotationRounds.SwitchAnew;
        var run = new OperationRun(line, node, line.Log(line.Commands))
        {
            // Only this command prints the new password, so it stays until the work has stopped or ended.
            OnInterrupt = printsPassword ? OnInterrupt.Cancel : OnInterrupt.Detach,
        };
        Operation operation = request.StoredIn(run.New(OperationKind.Rotation, arguments)).SignedBy(machine);
        EarlierOperations.Replace(line, node, it => it.Kind == OperationKind.Rotation && RotationRequest.NamesIn(it).SequenceEqual(names));
        if (printsPassword) UnprintedPassword.Mark(machine, node, request);
        if (run.Run(operation) is not 0 and var exitCode) return exitCode;

        line.Print(ending ?? Conclusion(line, name, rounds));
        if (printsPassword) UnprintedPassword.Clear(machine, node);
        if (rounds == RotationRounds.Finish && name == MachineSecrets.Password)
            line.Print(OldClients.End(line, node, "default", regions.AllServices(), "rotate password --finish"));
        return 0;
    }

    private static MountedSecretChange? MountedIn(MachineDirectory machine, NodeSession node) =>
        ContainerSettings.Of(machine) is { } container ? new MountedSecretChange(machine, container.Secrets, node) : null;

    private static int RotateJoinKey(CommandLine line)
    {
        ToolCall.Forbid(line, "rotate password", [.. Command.Flags.Except([VerbRun.Json])]);
        using var node = NodeSession.ToCluster(line.Machine);
        (MountedIn(line.Machine, node) ?? throw new MachineException("Only the machines of 'hexad run' have a join key.")).RotateJoinKey();
        line.Print("Only the new join key is accepted now.");
        return 0;
    }

    // Commands that begin together see no record of each other. The one whose claim is overtaken has changed no secret, and looks again.
    private static SecretChange BeginInTurn(CommandLine line, NodeSession node, Regions regions)
    {
        string? password = line.Machine.FindSecret(MachineSecrets.Password);
        for (int claims = 1; ; claims++)
        {
            AwaitEarlierRotations(line, node, password);
            var change = new SecretChange(line.Machine, regions.AllServices);
            try
            {
                change.Begin();
                return change;
            }
            catch (MachineException e) when (e.Message == Ledger.Overtaken && claims < MaxClaims)
            {
                Ambient.Sleep(ClaimPauseMs);
            }
        }
    }

    private static void AwaitEarlierRotations(CommandLine line, NodeSession node, string? before)
    {
        const string Password = MachineSecrets.Password;
        EarlierOperations.Await(line, node, OperationKind.Rotation);
        bool isNew = line.Machine.FindSecret(Password) != before && Rotation.HasBegun(line.Machine, Password);
        if (isNew && line.Argument == Password && line.Has("--finish"))
        {
            Consent.Require(line, line.Outage(LossCode.ClientsLockedOut,
                "The password has changed while this command waited. Finishing locks out clients with the old one."));
        }
    }

    private static RotationRounds ChooseRounds(CommandLine line, NodeSession node, string[] names)
    {
        MachineDirectory machine = line.Machine;
        RotationRounds rounds = names switch
        {
            [_] when line.Has("--finish") => RotationRounds.Finish,
            [MachineSecrets.Password] => RotationRounds.Switch,
            [MachineSecrets.Authority] when !machine.Certificates.AreOwn => RotationRounds.Offer,
            _ => RotationRounds.All,
        };
        if (rounds == RotationRounds.Finish || !names.Any(name => Rotation.HasBegun(machine, name))) return rounds;
        // The operator has revoked the password that the earlier rotation has printed.
        if (rounds == RotationRounds.Switch && !Rotation.AwaitsNewPassword(machine) && !UserPasswords.IsValid(machine, node))
            return RotationRounds.SwitchAnew;

        line.Console.WriteError("Note: This continues an earlier rotation, and keeps the value that it has made. If that may have "
            + "leaked, finish this rotation, and begin another.\n");
        return rounds;
    }

    // The new value comes from this machine's files, and never through the record.
    private static string Conclusion(CommandLine line, string name, RotationRounds rounds)
    {
        MachineDirectory machine = line.Machine;
        if (name == "secrets") return "The secrets between nodes and between machines are new, and all earlier tokens are invalid.";
        if (rounds == RotationRounds.All)
        {
            return "The CA between the machines' services is new. Clients and nodes use yours: to change that, edit "
                + $"{machine.SecretFile(MachineSecrets.OwnAuthority)} on each machine, and restart its service.";
        }

        if (!Rotation.HasBegun(machine, name) || (name == MachineSecrets.Password && Rotation.AwaitsNewPassword(machine)))
            throw new MachineException($"The other machines have a new {name}, but this one has not. Repeat the command on another.");
        string finish = line.Typed($"rotate {name} --finish");
        string? mounted = ContainerSettings.Of(machine)?.Secrets is { } secrets && secrets.Has(MountedSecrets.PasswordFile)
            ? secrets.PathOf(MountedSecrets.PasswordFile) : null;
        return name == MachineSecrets.Password
            ? $"{ClientAccess.Report(line, mountedFile: mounted)}\nGive all clients this new password. Then run '{finish}'."
            : $"{machine.TrustFile} now has the old and the new CA. Give it to all clients. Then run '{finish}'.";
    }

    // Returns what is printed after the last round.
    private static string CheckFinish(CommandLine line, NodeSession node, string name, Ledger ledger)
    {
        MachineDirectory machine = line.Machine;
        string begin = line.Typed($"rotate {name}");
        string result = Rotation.HasBegun(machine, name) ? $"Only the new {name} is accepted now."
            : $"There is only one {name}. To replace it, run '{begin}'.";
        if (name == MachineSecrets.Password && Rotation.AwaitsNewPassword(machine))
        {
            ConfirmUnprintedPassword(line);
        }
        else if (name == MachineSecrets.Password && Rotation.HasBegun(machine, name) && !UserPasswords.IsValid(machine, node))
        {
            if (UserPasswords.HasOnlyFormer(machine, node))
                throw new MachineException($"The new password has been revoked, so clients would have no password. First run '{begin}'.");
            result = $"The new password has been revoked, so only those that were set manually remain. To replace them, run '{begin}'.";
        }
        else if (name == MachineSecrets.Password && UnprintedPassword.IsMarked(machine, node, ledger))
        {
            ConfirmUnprintedPassword(line);
        }

        return result;
    }

    private static void ConfirmUnprintedPassword(CommandLine line) => Consent.Require(line, line.Outage(LossCode.ClientsLockedOut,
        "The rotation has printed no new password yet. Finishing it locks out the clients with the old one. "
        + $"To get the new one, run '{line.Typed("rotate password")}' again."));
}
