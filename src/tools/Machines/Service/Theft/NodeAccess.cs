using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Options;

namespace Hexad.Machines;

/// <summary>
/// Lists the users, options and functions of one node, and puts them back. They are usually the same on all nodes, but a client can
/// change a single one.
/// </summary>
/// <param name="machine">This machine.</param>
/// <param name="region">The id of the node's cluster.</param>
/// <param name="node">The node.</param>
internal sealed class NodeAccess(MachineDirectory machine, string region, NodeSession node)
{
    private const string AllRights = "on ~* &* +@all";
    private const int ShownHashDigits = 16, AnswerMs = 4000;

    private static readonly string[] ListLibraries = ["FUNCTION", "LIST", "WITHCODE"];

    /// <summary>The users whose only password is a secret of the machines.</summary>
    private static readonly Dictionary<string, string> SecretOfUser = new()
    {
        ["default"] = MachineSecrets.Password,
        [MachineDirectory.User] = MachineSecrets.NodePassword,
    };

    /// <summary>They are not shared, but decide whom a node trusts with its password.</summary>
    private static readonly string[] TrustOptions =
        ["tls-cluster", "tls-replication", "tls-auth-clients-user", "tls-ca-cert-dir", "standby-tls"];

    private NodeConfiguration Configured => field ??= new ConfigCheck(machine).Nodes is [var first, ..] ? first
        : throw new MachineException("The configuration of this machine cannot be read. See 'hexad status', or use another machine.");

    public IEnumerable<AccessEntry> ListSettings()
    {
        foreach ((string name, User user) in Users())
        {
            yield return new AccessEntry(region, AccessKind.User, name, user.Rules);
            foreach (string hash in SecretOfUser.ContainsKey(name) ? [] : user.Hashes)
            {
                yield return new AccessEntry(region, AccessKind.Password, PasswordName(name, hash), hash)
                {
                    Description = "the start of its SHA-256",
                };
            }
        }

        foreach ((string name, string value) in Options().Where(option => option.Value != Configured.ValueOf(option.Name)))
            yield return new AccessEntry(region, AccessKind.Option, name, value);
    }

    /// <summary>The libraries that any of these nodes has.</summary>
    public static List<AccessEntry> ListFunctions(MachineDirectory machine, string region, IEnumerable<Endpoint> nodes)
    {
        Dictionary<Endpoint, Reply[]> answers = QuickCalls.Ask(machine, nodes, AnswerMs, ListLibraries);
        if (answers.Count == 0) throw new MachineException("No node with data answers. See 'hexad status'.");
        IEnumerable<AccessEntry> entries = answers.Values.SelectMany(static replies => LibrariesIn(replies[0])).Select(library =>
            new AccessEntry(region, AccessKind.Function, library.Key, library.Value)
            {
                Description = $"its SHA-256 starts with {AccessList.Digest(library.Value)}",
            });
        return [.. entries.DistinctBy(static entry => entry.Name).OrderBy(static entry => entry.Name, StringComparer.Ordinal)];
    }

    /// <summary>The confirmed users as lines of a configuration file, without those that the service defines.</summary>
    public static IEnumerable<string> UserLines(AccessList confirmed)
    {
        foreach (string name in confirmed.Of(AccessKind.User).Select(static user => user.Name).Except(SecretOfUser.Keys))
        {
            string[] words = ["user", name, .. ConfirmedUser(confirmed, name)!.Arguments];
            yield return string.Join(' ', words.Select(ConfigTokens.QuoteIfNeeded));
        }
    }

    /// <summary>Makes the users and options those of the list. It first reports the label of each that differs.</summary>
    public void RestoreSettings(AccessList confirmed, Action<string> differs)
    {
        SortedDictionary<string, User> users = Users();
        foreach (string name in users.Keys.Union(confirmed.Of(AccessKind.User).Select(static user => user.Name)))
        {
            User? wanted = SecretOfUser.ContainsKey(name) ? BuiltInUser(confirmed, name, users) : ConfirmedUser(confirmed, name);
            if (wanted is not null && users.GetValueOrDefault(name)?.IsSameAs(wanted) == true) continue;
            differs(LabelOf(AccessKind.User, name));
            node.Call(wanted is null ? ["ACL", "DELUSER", name] : ["ACL", "SETUSER", name, "reset", .. wanted.Arguments]);
        }

        foreach ((string name, string value) in Options())
        {
            string wanted = confirmed.ValueOf(AccessKind.Option, name) ?? Configured.ValueOf(name);
            if (value == wanted) continue;
            differs(LabelOf(AccessKind.Option, name));
            node.Call("CONFIG", "SET", name, wanted);
        }
    }

    /// <summary>The same for the functions of a primary that takes writes.</summary>
    public void RestoreFunctions(AccessList confirmed, Action<string> differs, Action<string> removesCode)
    {
        SortedDictionary<string, string> libraries = LibrariesIn(node.Call(ListLibraries));
        foreach (string code in libraries.Values.Except(confirmed.Of(AccessKind.Function).Select(static it => it.Value))) removesCode(code);
        foreach (string name in libraries.Keys.Where(name => confirmed.ValueOf(AccessKind.Function, name) is null))
        {
            differs(LabelOf(AccessKind.Function, name));
            node.Call("FUNCTION", "DELETE", name);
        }

        foreach (AccessEntry library in confirmed.Of(AccessKind.Function).Where(it => libraries.GetValueOrDefault(it.Name) != it.Value))
        {
            differs(library.Label);
            node.Call("FUNCTION", "LOAD", "REPLACE", library.Value);
        }
    }

    private static string PasswordName(string user, string hash) => $"{user}/{string.Concat(hash.Take(ShownHashDigits))}";

    private string LabelOf(AccessKind kind, string name) => new AccessEntry(region, kind, name, "").Label;

    private User BuiltInUser(AccessList confirmed, string name, SortedDictionary<string, User> present)
    {
        IEnumerable<string> rules = (confirmed.ValueOf(AccessKind.User, name) ?? AllRights).Split(' ').Where(static it => it != "nopass");
        IEnumerable<string> hashes = machine.AcceptedSecrets(SecretOfUser[name]).Select(UserPasswords.HashOf);
        // The operator may have revoked the stolen password by hand. The nodes cannot do without theirs.
        if (name != MachineDirectory.User) hashes = hashes.Intersect(present[name].Hashes);
        return new User(string.Join(' ', rules), [.. hashes]);
    }

    private static User? ConfirmedUser(AccessList confirmed, string name)
    {
        string? rules = confirmed.ValueOf(AccessKind.User, name);
        IEnumerable<AccessEntry> passwords = confirmed.Of(AccessKind.Password).Where(it => it.Name == PasswordName(name, it.Value));
        return rules is null ? null : new User(rules, [.. passwords.Select(static password => password.Value)]);
    }

    // A line of ACL LIST is: user NAME RULE ...
    private SortedDictionary<string, User> Users()
    {
        SortedDictionary<string, User> users = new(StringComparer.Ordinal);
        foreach (Reply line in node.Call("ACL", "LIST").Elements)
        {
            if (line.Text.Split(' ') is not ["user", var name, .. var words])
                throw new MachineException($"{node.Node} has sent an invalid list of users.");
            // "reset" adds this flag.
            ILookup<bool, string> isHash = words.Where(static it => it != "sanitize-payload").ToLookup(static it => it.StartsWith('#'));
            users[name] = new User(string.Join(' ', isHash[false]), [.. isHash[true].Select(static word => word[1..])]);
        }

        return users;
    }

    private IEnumerable<(string Name, string Value)> Options()
    {
        Reply running = node.Call("CONFIG", "GET", "*");
        foreach (OptionRow row in NodeOptions.Rows.ToArray().Where(static row => row.CanBeShared || TrustOptions.Contains(row.Name)))
            if (running.Find(row.Name) is { } value) yield return (row.Name, value.Text);
    }

    private static SortedDictionary<string, string> LibrariesIn(Reply list)
    {
        SortedDictionary<string, string> libraries = new(StringComparer.Ordinal);
        foreach (Reply library in list.Elements)
            libraries[library.Find("library_name")?.Text ?? ""] = library.Find("library_code")?.Text ?? "";
        return libraries;
    }

    private sealed record User(string Rules, string[] Hashes)
    {
        public IEnumerable<string> Arguments => Rules.Split(' ').Concat(Hashes.Select(static hash => "#" + hash));

        public bool IsSameAs(User other) => Rules == other.Rules && Hashes.ToHashSet().SetEquals(other.Hashes);
    }
}
