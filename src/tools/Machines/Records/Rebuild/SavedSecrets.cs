using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The secrets that a <see cref="Blueprint"/> has: those on which clients rely, and none between machines.</summary>
internal static class SavedSecrets
{
    /// <summary>The secret with the id of the cluster whose operator has been told that the backup's key opens them.</summary>
    public const string ConsentSecret = "backup-has-secrets";

    public const string Notice = "The backup's key also opens the applications' password and the certificate authority, which "
        + "'hexad create --from-backup' restores.";

    public static readonly string[] Passwords = WithRotation(MachineSecrets.Password);

    private static readonly string[] Confidential = [.. Passwords, .. WithRotation(MachineSecrets.Authority), MachineSecrets.OwnAuthority];

    /// <summary>A standby has the secrets of its source, but not its consent.</summary>
    public static bool HaveConsent(MachineDirectory machine) => machine.FindSecret(ConsentSecret) == machine.Settings.Cluster;

    /// <summary>Those that may be saved now. Until the command after a theft ends, new ones may be stolen too.</summary>
    public static Dictionary<string, string> Of(MachineDirectory machine)
    {
        bool areAllowed = HaveConsent(machine) && !TheftMark.IsOn(machine);
        Dictionary<string, string> secrets = [];
        foreach (string name in (areAllowed ? Confidential : []).Append(TheftRecord.Name))
            if (machine.FindSecret(name) is { } text) secrets[name] = text;
        if (areAllowed) secrets[StartupOptions.Secret] = StartupOptions.PortableLines(machine);
        return secrets;
    }

    /// <summary>Those that a new cluster takes.</summary>
    public static IEnumerable<KeyValuePair<string, string>> In(Blueprint blueprint) => blueprint.Secrets
        .Where(static secret => Confidential.Contains(secret.Key) || secret.Key is TheftRecord.Name or StartupOptions.Secret);

    public static IEnumerable<Finding> Findings(MachineDirectory machine, BackupAssignment? backup, CommandText commands)
    {
        if (backup is not { IsBucket: true } || HaveConsent(machine)) yield break;
        yield return Finding.Note(FindingCode.BackupLacksSettings, "secrets",
            "The backup lacks the applications' password and the certificate authority.",
            "After the loss of all machines, each client would need a new ca.crt.",
            "To add them, so that the backup's key opens them too: "
            + commands.ForMachine("backup", commands.Quoted(backup.Target)).If(Precondition.Chosen));
    }

    private static string[] WithRotation(string name) => [MachineSecrets.Next(name), name, MachineSecrets.Former(name)];
}
