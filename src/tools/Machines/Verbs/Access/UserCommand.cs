using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Machines;

/// <summary><c>hexad add-user</c> creates a user for an application. Remarks go to standard error, so the password can be saved.</summary>
internal static class UserCommand
{
    public const string NewPassword = AdvisedFlags.NewPassword;

    public static readonly MachineCommand Command = new("add-user", "NAME", """
        Creates a user, and prints its password once. An application may use all keys, channels and scripts.
        It cannot read secrets, or change users, options, machines or the backup.
        """,
        [
            new(Role, "ROLE", $"One of: {UserRole.Names} (default: application)"),
            new(Rotate, "", "Adds a password to an existing user. The old ones stay valid"),
            new(Finish, "", $"With {Rotate}: removes all passwords but the newest, and disconnects their clients"),
            OldClients.Keep,
            new(NewPassword, "", "Replaces all passwords of an existing user at once, and disconnects its clients"),
            Consent.Yes,
        ], Run)
    { Example = "web\nexporter --role monitoring\nweb --rotate" };

    private const string Role = "--role", Rotate = "--rotate", Finish = "--finish";
    private const string OnlyOnStandby = "This region is a standby, and its source does not get this change. "
        + "If the users follow the source, run the command there.";

    private const int PasswordBytes = 20, MaxNameLength = 64;

    /// <summary>What to tell whoever is about to give an application the user that may do everything.</summary>
    public static string Advice(CommandLine line) => "The user default can also manage the cluster, and switch its backup off. "
        + $"Give each application a user of its own: {line.Typed("add-user NAME")}";

    /// <summary>Returns the name, if a new user may have it.</summary>
    public static string RequireNewName(string name) => name.Length is 0 or > MaxNameLength || !name.All(IsNameCharacter)
        ? throw new MachineException($"Name the user, with up to {MaxNameLength} letters, digits, dots, hyphens and underscores.")
        : IsBuiltIn(name) ? throw new MachineException($"The user {name} is built in. Choose another name.") : name;

    /// <summary>Creates a user with this password. One that exists keeps its rights, and for now its other passwords.</summary>
    public static void Provide(CommandLine line, NodeSession node, string name, UserRole role, string password)
    {
        bool exists = node.HasUser(name);
        if (role.ReadsOptions) RequireHiddenSecrets(node);
        node.Call(["ACL", "SETUSER", name, .. exists ? [] : role.Rules.Prepend("on"), $"#{UserPasswords.HashOf(password)}"]);
        AuditLog.Write(line.Machine, exists ? $"added a password to the user {name}" : $"added the user {name}");
        if (exists) line.Print($"When all clients of {name} have the new password, run: hexad add-user {name} {Rotate} {Finish}");
    }

    /// <summary>Replaces the rights of a user, who keeps its passwords.</summary>
    public static void ChangeRole(CommandLine line, NodeSession node, string name, UserRole role)
    {
        if (role.ReadsOptions) RequireHiddenSecrets(node);
        node.Call(["ACL", "SETUSER", name, "resetkeys", "resetchannels", "clearselectors", "-@all", .. role.Rules]);
        AuditLog.Write(line.Machine, $"gave the user {name} the role {role.Name}");
    }

    private static bool IsBuiltIn(string name) => name is "default" or MachineDirectory.User;

    private static int Run(CommandLine line)
    {
        if (((string[])[Role, Rotate, NewPassword]).Count(line.Has) > 1)
            throw MachineException.Usage($"Give only one of {Role}, {Rotate} and {NewPassword}.");
        if (line.Has(Finish) && !line.Has(Rotate)) throw MachineException.Usage($"{Finish} needs {Rotate}.");
        if (line.Has(OldClients.Keep.Name) && !line.Has(Finish)) throw MachineException.Usage($"{OldClients.Keep.Name} needs {Finish}.");
        UserRole role = UserRole.Find(line.Value(Role));
        bool isNew = !line.Has(NewPassword) && !line.Has(Rotate);
        string name = isNew || line.Argument is null ? RequireNewName(line.Argument ?? "") : line.Argument;
        if (IsBuiltIn(name)) throw new MachineException($"The user {name} is built in. See 'hexad rotate --help'.");
        using NodeSession node = NodeSession.ToCluster(line.Machine);
        node.RequireCluster();
        if (InfoText.Number(node.Call("INFO", "facts").Text, "facts_shared_settings") != 1)
            throw new MachineException($"Shared settings are off, so only one node would get the user. See '{line.Typed("status")}'.");
        bool exists = node.HasUser(name);
        if (!isNew && !exists) throw new MachineException($"There is no user {name}. To create it: {line.Typed("add-user NAME")}");
        if (isNew && exists)
        {
            throw new MachineException($"The user {name} exists, and its password cannot be shown. Choose another name, replace the "
                + $"password with {NewPassword}, or delete the user, which disconnects its clients: "
                + $"{line.Commands.Program("cli")} acl deluser {name}");
        }

        if (role.ReadsOptions) RequireHiddenSecrets(node);
        if (isNew) AddPassword(line, node, name, ["on", .. role.Rules], $"added the user {name}");
        else if (line.Has(NewPassword)) AddPassword(line, node, name, ["resetpass"], $"replaced the password of the user {name}");
        else if (line.Has(Finish)) FinishRotation(line, node, name);
        else BeginRotation(line, node, name);
        if (line.Has(NewPassword) || line.Has(Finish)) EndOldClients(line, node, name);
        return 0;
    }

    private static void RequireHiddenSecrets(NodeSession node)
    {
        const string Option = "hide-secrets-from-config-get";
        if (node.Call("CONFIG", "GET", Option).Find(Option)?.Text == "yes") return;
        throw new MachineException($"This role could read the cluster's secrets with CONFIG GET. First set '{Option} yes' in the "
            + "common.conf of each machine, and restart its service.");
    }

    private static void EndOldClients(CommandLine line, NodeSession node, string name)
    {
        Endpoint[] services = [.. NodeSession.AllNodesOf(line.Machine).Select(at => line.Machine.Settings.ServiceAt(at.Host)).Distinct()];
        line.Console.WriteError(OldClients.End(line, node, name, services, $"add-user {name} {Rotate} {Finish}") + "\n");
    }

    private static void BeginRotation(CommandLine line, NodeSession node, string name)
    {
        // The first password would lock out the clients of a user with "nopass".
        if (RequireHashes(node, name).Length > 1)
            line.Warn($"An earlier rotation of {name} is unfinished. {Finish} will keep only the password that is printed now.");
        AddPassword(line, node, name, [], $"added a password to the user {name}");
        line.Console.WriteError("The old passwords stay valid. When all clients have the new one, run: "
            + $"{line.Typed($"add-user {name} {Rotate} {Finish}")}\n");
    }

    private static void FinishRotation(CommandLine line, NodeSession node, string name)
    {
        string[] old = RequireHashes(node, name)[..^1];
        if (old.Length == 0)
        {
            line.Console.WriteError($"The user {name} has only one password, which stays.\n");
            return;
        }

        List<string> warnings = node.IsStandby() ? [OnlyOnStandby] : [];
        if (old.Length > 1) warnings.Add($"The user {name} has {old.Length + 1} passwords. Only that of the last {Rotate} will log in.");
        Consent.Require(line, warnings.ConvertAll(warning => line.Outage(LossCode.ClientsLockedOut, warning)));
        node.Call(["ACL", "SETUSER", name, .. old.Select(static hash => $"!{hash}")]);
        AuditLog.Write(line.Machine, $"removed the old passwords of the user {name}");
    }

    // They are in the order in which they were added.
    private static string[] RequireHashes(NodeSession node, string name) =>
        node.Call("ACL", "GETUSER", name).Find("passwords")?.Elements.Select(static hash => hash.Text).ToArray() is [_, ..] hashes ? hashes
        : throw new MachineException($"The user {name} has no password to rotate. Give it one with {NewPassword}.");

    private static void AddPassword(CommandLine line, NodeSession node, string name, string[] rules, string auditLine)
    {
        bool isStandby = node.IsStandby();
        string password = Convert.ToHexStringLower(Ambient.RandomBytes(PasswordBytes));
        node.Call(["ACL", "SETUSER", name, .. rules, $"#{UserPasswords.HashOf(password)}"]);
        line.Print(password);
        if (isStandby) line.Warn(OnlyOnStandby);
        AuditLog.Write(line.Machine, auditLine);
        line.Console.WriteError("Store this password now: the cluster keeps only its hash. "
            + $"For the application's settings, run '{line.Typed($"connect --user {name}")}'.\n");
    }

    private static bool IsNameCharacter(char c) => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_';
}
