// ACL: users and their permissions.
//
// A command replies before it changes users, because the change may close the connection that it came from.
using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Access;

[Command("ACL", arity: -2, Flags.None, Group.Server, since: "6.0.0",
    Summary = "Contains the subcommands that manage users and their permissions.", Complexity = "Depends on the subcommand.")]
public static class AclCommands
{
    private const Flags Open = Flags.NoScript | Flags.Loading | Flags.Stale;
    private const Flags Restricted = Open | Flags.Admin;
    private const int MaxPasswordBits = 4096;

    [Command("ACL|SETUSER", arity: -3, Restricted, Group.Server, since: "6.0.0",
        syntax: "username [rule+]",
        Summary = "Creates or modifies a user with the given rules. If one rule is invalid, none takes effect.",
        Complexity = "O(N) where N is the number of rules.",
        Tips = "request_policy:all_nodes response_policy:all_succeeded",
        History = ["6.2.0|Added rules about channels.", "7.0.0|Added selectors and key patterns for reading or writing only."],
        Traits = Traits.ChangesNode)]
    public static void SetUser(ref CommandContext call, Session session, ServingModule serving, UserTable users)
    {
        var rules = new List<string>();
        for (int i = 2; i < call.Count; i++)
        {
            serving.Dispatcher.Hide(i);
            if (i > 2) rules.Add(TextAt(call, i));
        }

        string name = TextAt(call, 2);
        if (UserRules.HasSpaces(name)) call.Reply.Error("ERR Usernames can't contain spaces or null characters"u8);
        else if (users.Shared?.Takes(session) == true) users.Shared.SetUser(session, name, rules);
        else if (users.Plan(name, rules, out string error) is not { } rights) Refuse(call.Reply, error);
        else
        {
            call.Reply.Ok();
            serving.State.Host.Log(LogLevel.Notice, AuditText.Of(AuditText.Set(name), session));
            users.Set(name, rights);
        }
    }

    [Command("ACL|DELUSER", arity: -3, Restricted, Group.Server, since: "6.0.0",
        syntax: "username+",
        Summary = "Deletes users, and closes their connections.",
        Complexity = "O(N) where N is the number of connections.", Tips = "request_policy:all_nodes response_policy:all_succeeded",
        Traits = Traits.ChangesNode)]
    public static void DeleteUser(ref CommandContext call, Session session, ServingModule serving, UserTable users)
    {
        var names = new HashSet<string>();
        for (int i = 2; i < call.Count; i++) serving.Dispatcher.Hide(i);
        for (int i = 2; i < call.Count; i++)
        {
            string name = TextAt(call, i);
            if (name == UserTable.DefaultName)
            {
                call.Reply.Error("ERR The 'default' user cannot be removed"u8);
                return;
            }

            names.Add(name);
        }

        if (users.Shared?.Takes(session) == true)
        {
            users.Shared.DeleteUsers(session, names);
            return;
        }

        names.RemoveWhere(name => users.Find(name) is null);
        call.Reply.Integer(names.Count);
        foreach (string name in names)
        {
            serving.State.Host.Log(LogLevel.Notice, AuditText.Of(AuditText.Deleted(name), session));
            users.Delete(name);
        }
    }

    [Command("ACL|GETUSER", arity: 3, Restricted, Group.Server, since: "6.0.0",
        syntax: "username",
        Summary = "Returns the rules of a user.",
        Complexity = "O(N) where N is the number of its passwords, commands and patterns.",
        History = ["6.2.0|Added the patterns of channels.", "7.0.0|Added selectors. Patterns of keys and channels are returned as rules."])]
    public static void GetUser(ref CommandContext call, Session session, ServingModule serving, UserTable users)
    {
        serving.Dispatcher.Hide(2);
        ReplyWriter reply = call.Reply;
        if (users.Find(TextAt(call, 2)) is not { } user)
        {
            reply.Null();
            return;
        }

        UserRights rights = user.Rights;
        bool hasDatabases = rights.RestrictsDatabases;
        reply.Map(hasDatabases ? 7 : 6);
        reply.Bulk("flags"u8);
        reply.Set(rights.Flags.Length);
        foreach (string flag in rights.Flags) reply.Bulk(flag);
        reply.Bulk("passwords"u8);
        reply.Array(rights.Passwords.Count);
        foreach (byte[] digest in rights.Passwords) reply.Bulk(Convert.ToHexStringLower(digest));
        Describe(reply, rights.Selectors[0], hasDatabases);
        reply.Bulk("selectors"u8);
        reply.Array(rights.Selectors.Length - 1);
        foreach (Selector selector in rights.Selectors[1..])
        {
            reply.Map(hasDatabases ? 4 : 3);
            Describe(reply, selector, hasDatabases);
        }
    }

    [Command("ACL|LIST", arity: 2, Restricted, Group.Server, since: "6.0.0",
        Summary = "Lists all users with their rules, as in a configuration file.",
        Complexity = "O(N) where N is the number of users.")]
    public static void List(ref CommandContext call, Session session, UserTable users)
    {
        call.Reply.Array(users.All.Count);
        foreach (User user in users.All) Text(call.Reply, user.ToString());
    }

    [Command("ACL|USERS", arity: 2, Restricted, Group.Server, since: "6.0.0",
        Summary = "Lists the names of all users.", Complexity = "O(N) where N is the number of users.")]
    public static void Users(ref CommandContext call, Session session, UserTable users)
    {
        call.Reply.Array(users.All.Count);
        foreach (User user in users.All) Text(call.Reply, user.Name);
    }

    [Command("ACL|WHOAMI", arity: 2, Open, Group.Server, since: "6.0.0",
        Summary = "Returns the name of the user of this connection.", Complexity = "O(1)")]
    public static void WhoAmI(ref CommandContext call, Session session)
    {
        if (session.User is { } user) Text(call.Reply, user.Name);
        else call.Reply.Null();
    }

    [Command("ACL|CAT", arity: -2, Open, Group.Server, since: "6.0.0",
        syntax: "[category]",
        Summary = "Lists the command categories, or the commands of one category.",
        Complexity = "O(1), since the number of categories and commands is fixed.")]
    public static void Categories(ref CommandContext call, Session session, NodeState node)
    {
        if (call.Count > 3) call.Reply.Error(ErrorReplies.WrongSubcommand(call[0], call[1]));
        else if (call.Count == 2)
        {
            call.Reply.Array(FlagNames.Categories.Length);
            foreach (string name in FlagNames.Categories) call.Reply.Bulk(name);
        }
        else if (!CommandReplies.TryCategory(TextAt(call, 2), out Commands.Acl category))
            call.Reply.Error([.. "ERR Unknown category '"u8, .. call[2][..Math.Min(call[2].Length, 128)], (byte)'\'']);
        else
        {
            List<CommandRow> rows = [.. node.Commands.All.Where(row => (row.Categories & category) != 0)];
            call.Reply.Array(rows.Count);
            foreach (CommandRow row in rows) call.Reply.Bulk(row.FullName);
        }
    }

    [Command("ACL|GENPASS", arity: -2, Open, Group.Server, since: "6.0.0",
        syntax: "[bits:integer]",
        Summary = "Generates a random password, by default one of 256 bits, in hexadecimal notation.", Complexity = "O(1)")]
    public static void GeneratePassword(ref CommandContext call, Session session, NodeState node)
    {
        long bits = 256;
        if (call.Count > 3) call.Reply.Error(ErrorReplies.WrongSubcommand(call[0], call[1]));
        else if (call.Count == 3 && !call.TryLong(2, out bits)) return;
        else if (bits is <= 0 or > MaxPasswordBits)
            call.Reply.Error("ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to 4096"u8);
        else
        {
            byte[] secret = new byte[(bits + 7) / 8];
            node.Host.FillSecret(secret);
            call.Reply.Bulk(Convert.ToHexStringLower(secret)[..(int)((bits + 3) / 4)]);
        }
    }

    [Command("ACL|LOG", arity: -2, Restricted, Group.Server, since: "6.0.0",
        syntax: "[operation:(count:integer | RESET)]",
        Summary = "Lists the latest denied calls and logins, or clears this log.",
        Complexity = "O(N) where N is the number of entries returned.",
        History = ["7.2.0|Added the fields `entry-id`, `timestamp-created` and `timestamp-last-updated`."], Traits = Traits.CoversNodes)]
    public static void Log(ref CommandContext call, Session session, Permissions permissions)
    {
        AccessLog log = permissions.Log;
        long count = 10;
        if (call.Count > 3) call.Reply.Error(ErrorReplies.WrongSubcommand(call[0], call[1]));
        else if (call.Count == 3 && call.IsKeyword(2, "RESET"u8))
        {
            log.Clear();
            call.Reply.Ok();
        }
        else if (call.Count == 2 || call.TryLong(2, out count))
        {
            count = Math.Clamp(count, 0, log.Entries.Count);
            call.Reply.Array(count);
            foreach (AccessLogEntry entry in log.Entries)
                if (--count >= 0) Describe(call.Reply, entry, call.Now);
        }
    }

    [Command("ACL|DRYRUN", arity: -4, Restricted, Group.Server, since: "7.0.0",
        syntax: "username command [arg+]",
        Summary = "Returns whether a user may run a command, without running it.", Complexity = "O(1)")]
    public static void DryRun(ref CommandContext call, Session session, ServingModule serving, UserTable users, Permissions permissions)
    {
        Arguments inner = call.Arguments.From(3);
        for (int i = 4; i < call.Count; i++) serving.Dispatcher.Hide(i);
        if (users.Find(TextAt(call, 2)) is not { } user) call.Reply.Error([.. "ERR User '"u8, .. call[2], .. "' not found"u8]);
        else if (serving.Dispatcher.Names.Find(inner) is not { } row)
            call.Reply.Error([.. "ERR Command '"u8, .. call[3], .. "' not found"u8]);
        else if (!row.Accepts(inner.Count)) call.Reply.Error(ErrorReplies.WrongArity(row.FullName));
        else
        {
            Denial denial = permissions.Check(user, row, inner, session.Db.Index, out int position);
            string subject = position > 0 ? TextAt(call, position + 3) : session.Db.Index.ToString(CultureInfo.InvariantCulture);
            if (denial == Denial.None) call.Reply.Ok();
            else Text(call.Reply, Denials.TextOf(denial, user, row, subject));
        }
    }

    [Command("ACL|LOAD", arity: 2, Restricted, Group.Server, since: "6.0.0",
        Summary = "Replaces all users by those of the ACL file.", Complexity = "O(N) where N is the number of users.",
        Traits = Traits.ChangesNode)]
    public static void Load(ref CommandContext call, Session session, NodeState node, StoredUsers storedUsers)
    {
        if (HasFile(call, session, node)) storedUsers.Load(session);
    }

    [Command("ACL|SAVE", arity: 2, Restricted, Group.Server, since: "6.0.0",
        Summary = "Writes all users to the ACL file.",
        Complexity = "O(N) where N is the number of users.", Tips = "request_policy:all_nodes response_policy:all_succeeded",
        Traits = Traits.ChangesNode)]
    public static void Save(ref CommandContext call, Session session, NodeState node, StoredUsers storedUsers)
    {
        if (HasFile(call, session, node)) storedUsers.Save(session);
    }

    [Command("ACL|HELP", arity: 2, Flags.Loading | Flags.Stale, Group.Server, since: "6.0.0",
        Summary = "Lists the subcommands of ACL.", Complexity = "O(1)")]
    public static void Help(ref CommandContext call, Session session) => HelpText.Write(call.Reply, "ACL",
    [
        "CAT [<category>]", "    List the commands of <category>, or all categories.",
        "DELUSER <username> [<username> ...]", "    Delete users, and close their connections.",
        "DRYRUN <username> <command> [<arg> ...]", "    Return whether the user may run the command, without running it.",
        "GETUSER <username>", "    Return the rules of a user.",
        "GENPASS [<bits>]", "    Generate a random password of 256 bits, or of <bits>.",
        "LIST", "    List all users with their rules, as in a configuration file.",
        "LOAD", "    Replace all users by those of the ACL file.",
        "LOG [<count> | RESET]", "    List the latest denied calls and logins, or clear this log.",
        "SAVE", "    Write all users to the ACL file.",
        "SETUSER <username> <rule> [<rule> ...]", "    Create or modify a user with the given rules.",
        "USERS", "    List the names of all users.",
        "WHOAMI", "    Return the name of the user of this connection.",
    ]);

    private static bool HasFile(in CommandContext call, Session session, NodeState node)
    {
        if (node.Options.AclFile.Length > 0) return true;
        call.Reply.Error("ERR This Redis instance is not configured to use an ACL file. You may want to specify users via the ACL "u8
            + "SETUSER command and then issue a CONFIG REWRITE (assuming you have a Redis configuration file set) in order to store "u8
            + "users in the Redis configuration."u8);
        return false;
    }

    private static void Describe(ReplyWriter reply, Selector selector, bool hasDatabases)
    {
        reply.Bulk("commands"u8);
        Text(reply, selector.CommandText);
        reply.Bulk("keys"u8);
        Text(reply, selector.KeyText);
        reply.Bulk("channels"u8);
        Text(reply, selector.ChannelText);
        if (!hasDatabases) return;
        reply.Bulk("databases"u8);
        Text(reply, selector.DatabaseText);
    }

    private static void Describe(ReplyWriter reply, AccessLogEntry entry, UnixMs now)
    {
        reply.Map(10);
        reply.Bulk("count"u8);
        reply.Integer(entry.Count);
        reply.Bulk("reason"u8);
        reply.Bulk(entry.Reason switch
        {
            Denial.Command => "command", Denial.Key => "key", Denial.Auth => "auth", Denial.Database => "database",
            Denial.TlsCertificate => "tls-cert", _ => "channel",
        });
        reply.Bulk("context"u8);
        reply.Bulk(entry.Origin switch { CallOrigin.TopLevel => "toplevel", CallOrigin.Multi => "multi", _ => "lua" });
        reply.Bulk("object"u8);
        reply.Bulk(entry.Subject);
        reply.Bulk("username"u8);
        reply.Bulk(entry.User);
        reply.Bulk("age-seconds"u8);
        reply.Double((now.Value - entry.UpdatedAt.Value) / 1000.0);
        reply.Bulk("client-info"u8);
        Text(reply, entry.Client);
        reply.Bulk("entry-id"u8);
        reply.Integer(entry.Id);
        reply.Bulk("timestamp-created"u8);
        reply.Integer(entry.CreatedAt.Value);
        reply.Bulk("timestamp-last-updated"u8);
        reply.Integer(entry.UpdatedAt.Value);
    }

    private static string TextAt(in CommandContext call, int index) => Encoding.Latin1.GetString(call[index]);

    private static void Text(ReplyWriter reply, string text) => reply.Bulk(Encoding.Latin1.GetBytes(text));

    private static void Refuse(ReplyWriter reply, string error) => reply.Error(Encoding.Latin1.GetBytes("ERR " + error));
}
