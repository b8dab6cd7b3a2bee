using System;
using System.Linq;
using System.Security.Cryptography;
using System.Text;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary><c>hexad add-user</c> creates a user for an application. Remarks go to standard error, so the password can be saved.</summary>
internal static class UserCommand
{
    public static readonly MachineCommand Command = new("add-user", "NAME", """
        Creates a user for an application, and prints its password once. It may use all keys, channels and scripts.
        It cannot read secrets, or change users, options, machines or the backup.
        """, [], Run);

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
        if (line.Argument is not { Length: > 0 and <= MaxNameLength } name || !name.All(IsNameCharacter))
            throw new MachineException($"Name the user, with up to {MaxNameLength} letters, digits, dots, hyphens and underscores.");
        if (name is "default" or MachineDirectory.User) throw new MachineException($"The user {name} is built in. Choose another name.");
        using NodeSession node = NodeSession.ToCluster(line.Machine);
        node.RequireCluster();
        if (InfoText.Number(node.Call("INFO", "facts").Text, "facts_shared_settings") != 1)
            throw new MachineException($"Shared settings are off, so only one node would get the user. See '{line.Typed("status")}'.");
        if (node.Call("ACL", "USERS").Elements.Any(user => user.Text == name))
        {
            throw new MachineException($"The user {name} exists, and its password cannot be shown. Choose another name, or delete it, "
                + $"which disconnects its clients: {line.Commands.Program("cli")} acl deluser {name}");
        }

        string password = Convert.ToHexStringLower(Ambient.RandomBytes(PasswordBytes));
        string digest = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(password)));
        node.Call(["ACL", "SETUSER", name, "on", $"#{digest}", .. Rights]);
        line.Print(password);
        AuditLog.Write(line.Machine, $"added the user {name}");
        line.Console.WriteError("Store this password now: the cluster keeps only its hash. "
            + $"For the application's settings, run '{line.Typed($"connect --user {name}")}'.\n");
        return 0;
    }

    private static bool IsNameCharacter(char c) => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_';
}
