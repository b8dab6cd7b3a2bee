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

    /// <summary>Names them, and returns the settings without stolen passwords; null after an error or a refusal.</summary>
    public byte[]? Review(ClusterNode node, byte[] settings)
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

            string[] logins = [.. LoginsIn(rules).Except(LoginsIn(own)).Select(static rule => string.Concat(rule.Take(ShownRuleLength)))];
            if (logins.Length > 0) returning.Add($"{shown} ({string.Join(' ', logins)})");
        }

        if (returning.Count > 0 && !Confirm(returning)) return null;
        return changes.Count == 0 ? settings : document.With(changes).Encode();
    }

    private static string[] LoginsIn(string[] rules) => rules is ["on", ..] ? Array.FindAll(rules, RestoredUsers.IsLogin) : [];

    private bool Confirm(List<string> returning)
    {
        log.Warn($"*** These users and passwords return, also if they were revoked on purpose: {string.Join(", ", returning)}.");
        if (Question.IsAcceptedIfAsked(request, log, "Let them log in again? (type 'yes' to accept): ")) return true;
        log.Bad($"[ERR] Nothing was changed. To restore only the data, leave {log.Option("with-settings")} out.");
        return false;
    }
}
