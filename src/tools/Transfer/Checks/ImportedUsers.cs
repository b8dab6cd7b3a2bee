// What becomes of the users of a source. No login of the cluster loses a password or a right, and none of the source gains a right.
//
//   the cluster lacks the user      it is created, unless it needs no password and the cluster does
//   the cluster has it              it also accepts the passwords of the source, if these had the same rights there, or all
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

/// <summary>A setting of the source that a node lacks.</summary>
/// <param name="Code">That of its finding.</param>
/// <param name="Text">The difference, as a sentence. It has no password or hash.</param>
/// <param name="Command">What removes it; null if the setting stays behind.</param>
internal sealed record SettingDifference(string Code, string Text, string[]? Command);

internal static class ImportedUsers
{
    /// <summary>Compares two replies to ACL LIST.</summary>
    public static IEnumerable<SettingDifference> Compare(Reply source, Reply cluster, ClusterNode node)
    {
        Dictionary<string, User> present = cluster.Elements.Select(User.Parse).ToDictionary(static user => user.Name);
        bool isOpen = present.GetValueOrDefault("default") is { IsOn: true, NeedsPassword: false };
        foreach (User user in source.Elements.Select(User.Parse).Where(static user => user.Name != MachineDirectory.User))
        {
            if (!present.TryGetValue(user.Name, out User? own))
            {
                yield return user is { IsOn: true, NeedsPassword: false } && !isOpen ? Stays(user, "needs no password at the source")
                    : new("user-differs", $"The cluster lacks the user {user.Name}.", user.Creation);
            }
            else if (Compare(user, own, node) is { } difference)
            {
                yield return difference;
            }
        }
    }

    private static SettingDifference? Compare(User user, User own, ClusterNode node)
    {
        if (user.IsOn != own.IsOn) return Stays(user, $"is off only {(own.IsOn ? "at the source" : "in the cluster")}");
        if (!user.IsOn) return null;
        if (user.NeedsPassword != own.NeedsPassword)
            return Stays(user, $"needs a password only {(own.NeedsPassword ? "in the cluster" : "at the source")}");
        bool hasSameRights = node.MeaningOf(user.RightsLine) == node.MeaningOf(own.RightsLine);
        string[] lacking = [.. user.Passwords.Except(own.Passwords)];
        if (lacking.Length == 0 || !(hasSameRights || user.HasAllRights))
            return hasSameRights ? null : Stays(user, $"has other rights{(lacking.Length > 0 ? " and passwords" : "")} in the cluster");
        return new("user-differs", $"The cluster lacks a password of the user {user.Name}"
            + (hasSameRights ? "." : ", which keeps its fewer rights here."), ["ACL", "SETUSER", user.Name, .. lacking]);
    }

    private static SettingDifference Stays(User user, string difference) =>
        new("user-stays", $"The user {user.Name} {difference}. An import does not change that, and ACL SETUSER does.", Command: null);

    private sealed record User(string Name, string[] Rules)
    {
        public bool IsOn => Rules.Contains("on");

        public bool NeedsPassword => !Rules.Contains("nopass");

        public IEnumerable<string> Passwords => Rules.Where(static rule => rule.StartsWith('#'));

        public string[] Creation => ["ACL", "SETUSER", Name, "reset", .. Rules];

        public bool HasAllRights => Rights is ["~*", "&*", "+@all"];

        public string RightsLine => $"user {Name} on {string.Join(' ', Rights)}";

        private string[] Rights => Array.FindAll(Rules, static rule => !rule.StartsWith('#')
            && rule is not ("on" or "off" or "nopass" or "sanitize-payload" or "skip-sanitize-payload" or "resetchannels"));

        // Valkey shows its default for databases, which Redis does not know.
        public static User Parse(Reply line) => line.Text.Split(' ') is [_, var name, .. var rules]
            ? new User(name, Array.FindAll(rules, static rule => rule != "alldbs"))
            : throw new ImportException("A reply to ACL LIST is malformed.");
    }
}
