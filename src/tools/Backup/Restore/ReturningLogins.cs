using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;
using Hexad.Durability;

namespace Hexad.Backup;

/// <summary>The logins that a backup has and the cluster lacks. They may have been deleted by mistake, or revoked.</summary>
internal sealed class ReturningLogins(ClusterRequest request, ClusterLog log)
{
    private const string UserPrefix = "user:";
    private const int ShownRuleLength = 17;

    /// <summary>Names them, and returns the settings without those that must not return; null after an error.</summary>
    public byte[]? Review(ClusterNode node, byte[] settings, bool mayReturn)
    {
        // The node reports a payload that it cannot read either.
        if (SharedDocument.Decode(settings) is not { } document) return settings;
        if (!node.Ask(out Reply users, "ACL", "LIST")) return null;
        Dictionary<string, string[]> present = users.Elements.Select(static line => Encoding.Latin1.GetString(line.Bytes).Split(' '))
            .ToDictionary(static words => words[1], static words => words[2..]);
        Dictionary<string, string?> changes = [];
        List<string> returning = [];
        foreach ((string name, string saved) in document.Under(UserPrefix))
        {
            string[] rules = saved.Split(' '), own = present.GetValueOrDefault(name, []);
            // Such a user keeps its own passwords, but the backup can switch it on.
            if (request.MachineUsers.Contains(name)) rules = RestoredUsers.WithOwnPasswords(rules, own);
            string shown = QuotedText.Escape(Encoding.Latin1.GetBytes(name));
            string[] stolen = [.. rules.Except(LoginsIn(own)).Where(rule => request.Theft?.IsStolenPassword(rule) == true)];
            if (stolen.Length > 0)
            {
                rules = Array.FindAll(rules, rule => !stolen.Contains(rule));
                changes[UserPrefix + name] = string.Join(' ', rules);
                log.Warn($"*** Not restored: a password of {shown} from before the theft. To give that user another: "
                    + $"{log.Commands.ForMachine("add-user", Invocation.Word(shown), "--new-password")}");
            }

            string[] logins = [.. LoginsIn(rules).Except(LoginsIn(own))];
            if (logins.Length == 0 || LoginsIn(own).Contains("nopass")) continue;
            returning.Add($"{shown} ({string.Join(' ', logins.Select(static rule => string.Concat(rule.Take(ShownRuleLength))))})");
            if (!mayReturn) changes[UserPrefix + name] = string.Join(' ', WithOnlyPresentLogins(rules, own));
        }

        if (returning.Count > 0)
        {
            log.Warn(mayReturn ? $"*** These users and passwords return: {string.Join(", ", returning)}."
                : $"*** Not restored, since they may have been revoked: the logins of {string.Join(", ", returning)}. "
                    + $"To get them back too, add {log.Option("revive-logins")}.");
        }

        return changes.Count == 0 ? settings : document.With(changes).Encode();
    }

    private static string[] LoginsIn(string[] rules) => rules is ["on", ..] ? Array.FindAll(rules, RestoredUsers.IsLogin) : [];

    // The user gets its rights back, and keeps the passwords that it has now. It stays off if it cannot log in now.
    private static string[] WithOnlyPresentLogins(string[] rules, string[] own) => RestoredUsers.WithOwnPasswords(
        [LoginsIn(own) is [] ? "off" : "on", .. rules[1..].Where(static rule => !RestoredUsers.IsLogin(rule))], own);
}
