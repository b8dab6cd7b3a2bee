using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>Keeps the <see cref="PastTheft"/> among the secrets, where neither a client nor a restore changes it.</summary>
internal static class TheftRecord
{
    public const string Name = "past-theft";

    /// <summary>Null if there has been no theft. One that is unfinished has no end yet.</summary>
    public static PastTheft? Of(MachineDirectory machine) => machine.FindSecret(Name)?.Split(' ') is [var end, .. var digests]
        ? new PastTheft(TheftMark.IsOn(machine) ? long.MaxValue : InfoFields.NumberIn(end) ?? long.MaxValue, digests.ToHashSet()) : null;

    /// <summary>Adds a theft that lasts until now to the earlier ones.</summary>
    public static SecretEntry With(MachineDirectory machine, AccessList shown, AccessList confirmed, params string[] unlistedLibraries)
    {
        IEnumerable<string> values =
        [
            .. unlistedLibraries,
            .. shown.Of(AccessKind.Password).Select(static password => password.Value),
            .. shown.Of(AccessKind.Function).Select(static it => it.Value)
                .Except(confirmed.Of(AccessKind.Function).Select(static it => it.Value)),
            .. shown.Of(AccessKind.Secret).Where(static it => it.Name == BackupTarget.LoginSecret).Select(static it => KeysIn(it.Value)),
        ];
        HashSet<string> digests = [.. values.Except([""]).Select(static value => PastTheft.DigestOf(LosslessUtf8.GetBytes(value)))];
        if (Of(machine) is { } earlier) digests.UnionWith(earlier.Digests);
        return new SecretEntry(Name, "", string.Join(' ', digests.Order(StringComparer.Ordinal).Prepend($"{Ambient.UnixMs}")));
    }

    /// <summary>The stolen logins that this region still uses.</summary>
    public static IEnumerable<Finding> Findings(MachineDirectory machine, NodeSession node, CommandText commands)
    {
        if (Of(machine) is not { } theft) yield break;
        foreach (Reply line in node.Call("ACL", "LIST").Elements)
        {
            if (line.Text.Split(' ') is not [_, var name, "on", .. var rules] || !rules.Any(theft.IsStolenPassword)) continue;
            string user = QuotedText.Escape(LosslessUtf8.GetBytes(name));
            string place = node.IsStandby() ? ", on the source if the users follow it" : "";
            yield return Finding.Risk(FindingCode.OldSecretAccepted, $"user:{user}",
                $"The user {user} still has a password from before the theft.", "The stolen disk has its hash.",
                $"To replace it{place}: " + commands.ForMachine("add-user", commands.Quoted(user), AdvisedFlags.NewPassword)
                    .If(Precondition.Chosen));
        }

        if (BackupAssignment.Parse(node.Known(BackupAssignment.Entry)) is { IsOn: true, IsBucket: true } backup
            && machine.FindSecret(BackupTarget.LoginSecret) is { } login && theft.Includes(LosslessUtf8.GetBytes(KeysIn(login))))
        {
            yield return Finding.Risk(FindingCode.OldSecretAccepted, BackupTarget.LoginSecret,
                "The backup still uses the bucket's credentials from before the theft.",
                "The stolen disk has them, and they can delete all backups.",
                "Revoke them, set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to new ones, and run: "
                + commands.ForMachine("backup", commands.Quoted(backup.Target)).If(Precondition.Chosen));
        }
    }

    // Empty for the role of an instance, which is on no disk.
    private static string KeysIn(string login) => string.Join('\n',
        login.Split('\n').Where(static line => line.Split('=', 2) is ["AWS_ACCESS_KEY_ID" or "AWS_SECRET_ACCESS_KEY", [_, ..]]));
}
