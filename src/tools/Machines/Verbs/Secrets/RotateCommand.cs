using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary><c>hexad rotate</c> replaces a secret on all machines of all regions, while they serve.</summary>
internal static class RotateCommand
{
    public static readonly MachineCommand Command = new("rotate", "password|authority|secrets", """
        Replaces a secret on all machines, also those of a second region. If it is interrupted, run it again.
        Most machines of each region must run. The others catch up.
          password    The password of applications. The old one works until --finish.
          authority   The certificate authority. The old one signs until --finish.
          secrets     Those between nodes and between machines. All tokens become invalid.
        """,
        [
            new("--finish", "", "Takes the old password or authority away, once all clients have the new one"),
            OldClients.Option,
            new("--forget-other-regions", "", "Leaves out the other regions from now on, since they are gone for good"),
            .. TheftCommand.Flags, VerbRun.Json,
        ],
        static line => TheftCommand.IsMeant(line) ? new TheftCommand(line).Run() : Run(line))
    { Example = "password\npassword --finish" };

    private static int Run(CommandLine line)
    {
        if (line.Argument is not ((MachineSecrets.Password or MachineSecrets.Authority or "secrets") and string name))
            throw MachineException.Usage("Name what to replace: password, authority or secrets.");
        OldClients.CheckOption(line);
        MachineDirectory machine = line.Machine;
        DamagedSecrets.RequireNone(machine);
        if (MembershipState.Of(machine) is { Phase: not MembershipPhase.Member } state) throw new MachineException(state.Text);
        line.ShowProgress($"Replacing the {name}");
        using var regions = new Regions(machine);
        if (line.Has("--forget-other-regions"))
        {
            using var node = new NodeSession(machine, machine.Nodes);
            Regions.Forget(node.Call);
        }

        var change = new SecretChange(machine, regions.AllServices);
        change.Begin();
        string command = $"rotate {name}{(line.Has("--finish") ? " --finish" : "")}";
        AuditLog.Write(machine, $"began '{command}'");
        var rotation = new Rotation(machine, change);
        if (name == "secrets" || !line.Has("--finish")) NameEarlierRotation(line, rotation, name);
        Rotate(line, rotation, regions, name);
        AuditLog.Write(machine, $"finished '{command}'");
        change.WarnOfAbsent(line);
        return 0;
    }

    private static void NameEarlierRotation(CommandLine line, Rotation rotation, string name)
    {
        if (!(name == "secrets" ? Rotation.Internal.Any(rotation.HasBegun) : rotation.HasBegun(name))) return;
        using var node = new NodeSession(line.Machine, line.Machine.Nodes);
        // The operator has revoked the password that the earlier rotation has printed.
        if (name == MachineSecrets.Password && !Rotation.AwaitsNewPassword(line.Machine) && !UserPasswords.IsValid(line.Machine, node))
        {
            rotation.OfferFresh(name);
            return;
        }

        line.Console.WriteError("Note: This continues an earlier rotation, and keeps the value that it has made. If that may have "
            + "leaked, finish this rotation, and begin another.\n");
    }

    private static void Rotate(CommandLine line, Rotation rotation, Regions regions, string name)
    {
        MachineDirectory machine = line.Machine;
        string finish = line.Typed($"rotate {name} --finish");
        if (name == "secrets")
        {
            foreach (string secret in Rotation.Internal)
            {
                line.ShowProgress($"Replacing the {secret}");
                rotation.Offer(secret);
                rotation.Finish(secret);
            }

            line.Print("The secrets between nodes and between machines are new, and all earlier tokens are invalid.");
        }
        else if (line.Has("--finish"))
        {
            Finish(line, rotation, name);
            if (name == MachineSecrets.Password) OldClients.Report(line, regions.AllServices());
        }
        else if (name == MachineSecrets.Password)
        {
            rotation.Switch(name);
            line.Print($"{ClientAccess.Report(line)}\nGive all clients this new password. Then run '{finish}'.");
        }
        else if (machine.Certificates.AreOwn)
        {
            rotation.Offer(name);
            rotation.Finish(name);
            line.Print("The authority between the machines' services is new. Clients and nodes use yours: to change that, edit "
                + $"{machine.SecretFile(MachineSecrets.OwnAuthority)} on each machine, and restart its service.");
        }
        else
        {
            rotation.Offer(name);
            line.Print($"{machine.TrustFile} now has the old and the new authority. Give it to all clients. Then run '{finish}'.");
        }
    }

    private static void Finish(CommandLine line, Rotation rotation, string name)
    {
        MachineDirectory machine = line.Machine;
        string begin = line.Typed($"rotate {name}");
        string result = rotation.HasBegun(name) ? $"Only the new {name} is accepted now."
            : $"There is only one {name}. To replace it, run '{begin}'.";
        using var node = new NodeSession(machine, machine.Nodes);
        if (name == MachineSecrets.Password && Rotation.AwaitsNewPassword(machine))
        {
            ConfirmUnprintedPassword(line);
        }
        else if (name == MachineSecrets.Password && rotation.HasBegun(name) && !UserPasswords.IsValid(machine, node))
        {
            if (UserPasswords.HasOnlyFormer(machine, node))
                throw new MachineException($"The new password has been revoked, so clients would have no password. First run '{begin}'.");
            result = $"The new password has been revoked, so only those that were set by hand remain. To replace them, run '{begin}'.";
        }

        rotation.Finish(name);
        line.Print(result);
    }

    // A script may have taken the new password from the files, so only an operator is asked.
    private static void ConfirmUnprintedPassword(CommandLine line)
    {
        line.Warn("The rotation has printed no new password yet. Finishing it locks out the clients with the old "
            + $"one. The new one is then in {line.Machine.SecretFile(MachineSecrets.Password)}.");
        if (!line.Console.IsInteractive) return;
        line.Console.Write("Finish it anyway? (type 'yes' to accept): ");
        line.Console.Flush();
        if (line.Console.ReadLine()?.Trim() == "yes") return;
        throw new MachineException($"The old password still works. To get the new one, run '{line.Typed("rotate password")}' again.",
            ErrorCode.NotConfirmed);
    }
}
