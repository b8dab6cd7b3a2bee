using System;
using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary><c>hexad add-user</c> creates a user for an application. Remarks go to standard error, so the password can be saved.</summary>
internal static class UserCommand
{
    public const string NewPassword = AdvisedFlags.NewPassword;

    public static readonly MachineCommand Command = new("add-user", "NAME", """
        Creates a user for an application, and prints its password once. It may use all keys, channels and scripts.
        It cannot read secrets, or change users, options, machines or the backup.
        """, [new(NewPassword, "", "Replaces all passwords of an existing user at once, and keeps its rights")], Run)
    { Example = "web" };

    private const int PasswordBytes = 20, MaxNameLength = 64;

    private static readonly string[] Rights =
    [
        "~*", "&*", "+@all", "-@admin", "-@dangerous", "-client|import-source",

        // Clients find the primary with these, job queues list their workers, and caches search and clear their database.
        "+info", "+role", "+client|list", "+keys", "+sort", "+sort_ro", "+flushdb",
    ];

    /// <summary>What to tell whoever is about to give an application the user that may do everything.</summary>
    public static string Advice(CommandLine line) => "The user default can also manage the cluster, and switch its backup off. "
        + $"Give each application a user of its own: {line.Typed("add-user NAME")}";

    private static int Run(CommandLine line)
    {
        bool isNew = !line.Has(NewPassword);
        if (line.Argument is not { Length: > 0 } name || (isNew && (name.Length > MaxNameLength || !name.All(IsNameCharacter))))
            throw new MachineException($"Name the user, with up to {MaxNameLength} letters, digits, dots, hyphens and underscores.");
        if (name is "default" or MachineDirectory.User)
            throw new MachineException($"The user {name} is built in. {(isNew ? "Choose another name" : "See 'hexad rotate --help'")}.");
        using NodeSession node = NodeSession.ToCluster(line.Machine);
        node.RequireCluster();
        if (InfoText.Number(node.Call("INFO", "facts").Text, "facts_shared_settings") != 1)
            throw new MachineException($"Shared settings are off, so only one node would get the user. See '{line.Typed("status")}'.");
        bool exists = node.Call("ACL", "USERS").Elements.Any(user => user.Text == name);
        if (!isNew && !exists) throw new MachineException($"There is no user {name}. To create it, leave {NewPassword} out.");
        if (isNew && exists)
        {
            throw new MachineException($"The user {name} exists, and its password cannot be shown. Choose another name, replace the "
                + $"password with {NewPassword}, or delete the user, which disconnects its clients: "
                + $"{line.Commands.Program("cli")} acl deluser {name}");
        }

        string password = Convert.ToHexStringLower(Ambient.RandomBytes(PasswordBytes));
        string digest = UserPasswords.HashOf(password);
        string[] rules = isNew ? ["on", $"#{digest}", .. Rights] : ["resetpass", $"#{digest}"];
        node.Call(["ACL", "SETUSER", name, .. rules]);
        line.Print(password);
        AuditLog.Write(line.Machine, isNew ? $"added the user {name}" : $"replaced the password of the user {name}");
        if (!isNew) line.Console.WriteError("The old passwords open no new connection. Those that are open stay.\n");
        line.Console.WriteError("Store this password now: the cluster keeps only its hash. "
            + $"For the application's settings, run '{line.Typed($"connect --user {name}")}'.\n");
        return 0;
    }

    private static bool IsNameCharacter(char c) => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_';
}
