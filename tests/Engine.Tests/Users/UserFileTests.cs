using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Introspection;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Users;

/// <summary>Users in files: as people write them, and as ACL SAVE and CONFIG REWRITE do.</summary>
public sealed class UserFileTests
{
    private const string File = "users.acl";
    private readonly Family _family = new();

    [Theory]
    [InlineData("utf-8", "", "\n")]
    [InlineData("utf-8", "\uFEFF", "\r\n")]
    [InlineData("utf-8", "", "\r")]
    [InlineData("utf-16", "\uFEFF", "\r\n")]
    [InlineData("utf-16BE", "\uFEFF", "\n")]
    public void Comments_encodings_and_line_ends_make_no_difference(string encoding, string mark, string end)
    {
        NetHost node = WithFile(Encoding.GetEncoding(encoding).GetBytes($"{mark}# users{end}  # more{end}user a on >pw +ping{end}"));
        Assert.Equal("+OK\r\n", node.Connect().Run("AUTH a pw"));
    }

    [Theory]
    [InlineData("utf-16BE", "user a on >pw\n", "has zero bytes")]
    [InlineData("utf-8", "user a on >pw\u001a", "ends with Ctrl-Z")]
    public void A_file_that_would_be_misread_is_refused_with_the_cause(string encoding, string text, string cause)
    {
        NetHost node = WithFile(Encoding.GetEncoding(encoding).GetBytes(text));
        Assert.Equal(1, node.ExitCode);
        Assert.Contains(node.Lines, line => line.Contains(cause, StringComparison.Ordinal));
    }

    [Fact]
    public void An_empty_file_causes_a_warning() =>
        Assert.Contains(WithFile([]).Lines, line => line.Contains("defines no users", StringComparison.Ordinal));

    [Fact]
    public void A_comment_after_a_rule_is_named_as_the_cause()
    {
        NetHost node = WithFile("user a on # the app\n"u8.ToArray());
        Assert.Equal(1, node.ExitCode);
        Assert.Contains(node.Lines, line => line.Contains("Comments need a line of their own", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("user a secret", "users.acl:1: Syntax error")]
    [InlineData("user a on\t+get", "users.acl:1: The line contains tabs")]
    public void A_failed_load_has_the_reply_of_Redis_and_a_hint_in_the_log(string text, string hint)
    {
        NetHost node = WithFile([]);
        node.Disk[File] = Encoding.ASCII.GetBytes(text);
        Assert.StartsWith("-ERR users.acl:1: Syntax error. WARNING: ACL errors", _family.Run(node, "ACL LOAD"), StringComparison.Ordinal);
        Assert.Contains(node.Lines, line => line.Contains(hint, StringComparison.Ordinal));
    }

    [Fact]
    public void Rules_that_remove_what_only_other_servers_have_are_kept()
    {
        const string Rules = "+@all -@array -arset -xnack -json.set -@search -module|load";
        NetHost node = WithFile(Encoding.ASCII.GetBytes($"user a on {Rules}\n"));
        Assert.Contains(Rules, _family.Run(node, "ACL LIST"), StringComparison.Ordinal);
        Assert.Equal("+OK\r\n", _family.Run(node, "ACL SAVE"));
        Assert.Contains(Rules, Encoding.ASCII.GetString(node.Disk[File]), StringComparison.Ordinal);
        foreach (string rule in (string[])["+ft.serch", "+@serch", "+_ft.config|", "-flushal", "-@dangerus", "-json.nosuch"])
            Assert.Contains("Unknown command or category", _family.Run(node, "ACL SETUSER a " + rule), StringComparison.Ordinal);
    }

    [Fact]
    public void Rules_that_grant_what_only_modules_have_are_kept_and_allow_nothing_else()
    {
        const string Rules = "-@all +@search +@timeseries -ts.del +ft.config|get -_ft.debug +get (~a resetchannels -@all +@search)";
        NetHost node = WithFile(Encoding.ASCII.GetBytes($"user a on nopass ~* {Rules}\n"));
        Assert.Equal("+OK\r\n", _family.Run(node, "ACL SAVE"));
        Assert.Equal("+OK\r\n", _family.Run(node, "ACL LOAD"));
        Assert.Contains(Rules, _family.Run(node, "ACL LIST"), StringComparison.Ordinal);
        Assert.Equal("+OK\r\n", _family.Run(node, "ACL DRYRUN a GET a"));
        Assert.Contains("no permissions", _family.Run(node, "ACL DRYRUN a SET a b"), StringComparison.Ordinal);

        Conversation talk = new(new NodeOptions { ProtectedMode = false, ConfigFile = "node.conf", Users = { $"a {Rules}".Split(' ') } });
        Assert.Equal("+OK\r\n", talk.Call(["ACL", "SETUSER", "b", .. Rules.Split(' ')]));
        Assert.Equal("+OK\r\n", talk.Call("CONFIG", "REWRITE"));
        Assert.Equal(2, talk.Files["node.conf"].AsSpan().Count(Rules));
    }

    [Fact]
    public void Every_command_of_Redis_8_8_and_Valkey_can_be_removed()
    {
        Conversation talk = new();
        foreach (string server in (string[])["8.8", "valkey-9.1.2"])
        {
            foreach (string name in CommandFact.Recorded(server).Keys)
                Assert.Equal(name + "+OK\r\n", name + talk.Call("ACL", "SETUSER", "a", "reset", "-" + name));
        }
    }

    [Theory]
    [InlineData("", "on")]
    [InlineData("#a", "~\"x' &\\")]
    [InlineData("é", "(~a) &b) +select|0)")]
    [InlineData("a", "(+select|) +get)")]
    public void Saved_and_rewritten_users_load_as_they_were(string name, string rule)
    {
        string[] rules = rule[0] == '(' ? [rule, "(~c +set)", "~d)"] : rule.Split(' ');
        Conversation saved = new(new NodeOptions { ConfigFile = "/main" }), loaded = Restarted(new() { ["/main"] = "" });
        Assert.Equal("+OK\r\n", saved.Call(["ACL", "SETUSER", name, .. rules]));
        string users = saved.Call("ACL", "LIST");
        Assert.Equal("+OK\r\n", saved.Call("CONFIG", "REWRITE"));
        Assert.Equal(users, Restarted(saved.Files).Call("ACL", "LIST"));

        saved.Node.State.Options.AclFile = loaded.Node.State.Options.AclFile = File;
        Assert.Equal("+OK\r\n", saved.Call("ACL", "SAVE"));
        loaded.Files[File] = saved.Files[File];
        Assert.Equal("+OK\r\n", loaded.Call("ACL", "LOAD"));
        Assert.Equal(users, loaded.Call("ACL", "LIST"));
    }

    [Fact]
    public void Users_of_an_included_file_are_rewritten_only_if_they_have_changed()
    {
        Conversation talk =
            Restarted(new() { ["/main"] = "include /users\n", ["/users"] = "user same on >a\nuser changed on >b\nuser gone on >c\n" });
        talk.Call("ACL", "SETUSER", "changed", "resetpass", ">new");
        talk.Call("ACL", "DELUSER", "gone");
        Assert.Equal("+OK\r\n", talk.Call("CONFIG", "REWRITE"));
        Assert.DoesNotContain("user same", talk.Files["/main"], StringComparison.Ordinal);
        talk = Restarted(talk.Files);
        Assert.StartsWith("-WRONGPASS", talk.Call("AUTH", "gone", "c"), StringComparison.Ordinal);
        Assert.StartsWith("-WRONGPASS", talk.Call("AUTH", "changed", "b"), StringComparison.Ordinal);
        Assert.Equal("+OK\r\n", talk.Call("AUTH", "changed", "new"));
        Assert.Equal("+OK\r\n", talk.Call("AUTH", "same", "a"));
    }

    private static Conversation Restarted(Dictionary<string, string> files)
    {
        ConfigLoader loader = ConfigLoader.Load(new ConfigSources
        {
            Path = "/main",
            Read = path => [new ConfigFileText(path, files[path], null)],
            UserFault = CommandTable.FaultOfUser,
        });
        Assert.Null(loader.Error);
        Conversation talk = new(loader.Options);
        foreach ((string path, string text) in files) talk.Files[path] = text;
        return talk;
    }

    private NetHost WithFile(byte[] content)
    {
        NetHost node = _family.Add(25_061);
        node.Kill();
        node.Disk[File] = content;
        node.Change = options => options.AclFile = File;
        node.Boot();
        _family.Net.Run(50);
        return node;
    }
}
