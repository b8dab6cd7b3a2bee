using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Durability;

namespace Hexad.Backup;

/// <summary>Saved settings, with the logins that a cluster needs. A backup has only hashes, so its own passwords may be unknown.</summary>
/// <param name="Settings">The payload to import.</param>
/// <param name="Kept">The users that keep a login which the backup lacks.</param>
/// <param name="LockedOut">The users that lose one.</param>
public sealed record RestoredUsers(byte[] Settings, IReadOnlyList<string> Kept, IReadOnlyList<string> LockedOut)
{
    /// <summary>
    /// Takes the lines of the cluster's ACL LIST, the names of the users whose passwords must go on working, and of those that get none
    /// from the backup.
    /// </summary>
    public static RestoredUsers Of(
        byte[] settings, IEnumerable<string> present, IReadOnlyList<string> needed, IReadOnlyList<string> machineUsers)
    {
        // The node reports a payload that it cannot read either.
        if (SharedDocument.Decode(settings) is not { } document) return new RestoredUsers(settings, [], []);
        Dictionary<string, string?> changes = [];
        List<string> kept = [], lockedOut = [];
        foreach (string line in present)
        {
            if (line.Split(' ') is not [_, var name, var state, .. var rules]) continue;
            string[] all = document[$"user:{name}"]?.Split(' ') ?? [];
            if (all.Length > 0 && machineUsers.Contains(name))
            {
                all = WithOwnPasswords(all, rules);
                changes[$"user:{name}"] = string.Join(' ', all);
            }

            if (state != "on") continue;
            string[] saved = all is ["on", .. var rest] ? rest : [];
            // Access without a password is never kept: it would open the restored data to everybody.
            string[] lacking = [.. rules.Where(IsPassword).Except(saved)];
            if (lacking.Length == 0 || saved.Contains("nopass")) continue;
            if (needed.Contains(name))
            {
                changes[$"user:{name}"] = "on " + string.Join(' ', saved.Length == 0 ? rules : WithPasswords(saved, lacking));
                kept.Add(name);
            }
            else
            {
                lockedOut.Add(name);
            }
        }

        return new RestoredUsers(document.With(changes).Encode(), kept, lockedOut);
    }

    /// <summary>The saved rules of a user of the machines, as they are restored. It keeps its passwords, if it has any.</summary>
    internal static string[] WithOwnPasswords(string[] saved, string[] present) => Array.FindAll(present, IsPassword) is [_, ..] own
        ? [saved[0], .. WithPasswords([.. saved[1..].Where(static rule => !IsLogin(rule))], own)] : saved;

    /// <summary>Whether a rule of ACL LIST lets somebody log in.</summary>
    internal static bool IsLogin(string rule) => IsPassword(rule) || rule == "nopass";

    private static bool IsPassword(string rule) => rule.StartsWith('#');

    // Nodes compare rules as text, so the order must be that of ACL LIST.
    private static string[] WithPasswords(string[] rules, string[] passwords)
    {
        int end = rules.TakeWhile(static rule => IsPassword(rule) || rule is "sanitize-payload" or "skip-sanitize-payload").Count();
        return [.. rules[..end], .. passwords, .. rules[end..]];
    }
}
