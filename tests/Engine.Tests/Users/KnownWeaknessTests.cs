using System;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Scripting;
using Xunit;

namespace Hexad.Engine.Tests.Users;

/// <summary>
/// One test for each kind of weakness that was found in the users of Redis and Valkey. Others are in <see cref="PermissionTests"/> (hidden
/// keys, SORT, patterns with many stars), <see cref="UserTests"/> (time of a login, secrets in logs) and ForbiddenKeyTests of
/// Commands.Tests (commands that find other keys than the check of permissions: CVE-2023-36824, CVE-2023-41053).
/// </summary>
public sealed class KnownWeaknessTests
{
    private const string Ok = "+OK\r\n";
    private const string NoKey = "-NOPERM No permissions to access a key\r\n";

    private readonly Family _family = new();

    // CVE-2024-31227: a key rule without permissions or without a pattern was accepted, and ended the process when it was looked at.
    [Theory]
    [InlineData("%~a")]
    [InlineData("%R")]
    [InlineData("(%W)")]
    [InlineData("(%~)")]
    [InlineData("+debug|a|b")]
    [InlineData("+select|a\0b")]
    public void A_malformed_rule_is_refused(string rule)
    {
        (NetClient admin, NetClient guest) = _family.AdminAndGuest(25102, "+@all ~a");
        Assert.StartsWith("-ERR Error in ACL SETUSER modifier", admin.Call("ACL", "SETUSER", "guest", rule), StringComparison.Ordinal);
        Assert.Equal("$-1\r\n", guest.Run("GET a"));
        Assert.Contains("user guest on nopass sanitize-payload ~a resetchannels +@all\r\n", admin.Run("ACL LIST"),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Very_long_rules_and_selectors_do_no_harm()
    {
        (NetClient admin, NetClient guest) = _family.AdminAndGuest(25103, "+@all ~a");
        string many = new('(', 100_000);
        string SetUser(string rule) => admin.Call("ACL", "SETUSER", "guest", rule);
        Assert.StartsWith("-ERR Unmatched parenthesis in acl selector", SetUser(many), StringComparison.Ordinal);
        Assert.StartsWith("-ERR Error in ACL SETUSER modifier", SetUser(many + ")"), StringComparison.Ordinal);
        Assert.StartsWith("-ERR Error in ACL SETUSER modifier", SetUser("+" + new string('|', 100_000)), StringComparison.Ordinal);
        Assert.Equal(Ok, SetUser("~" + new string('b', 100_000)));
        Assert.Equal(Ok, admin.Call(["ACL", "SETUSER", "guest", .. Enumerable.Range(0, 1000).Select(static i => $"(+get ~b{i})")]));
        Assert.Equal("$-1\r\n", guest.Run("GET b999"));
        Assert.Equal(NoKey, guest.Run("GET c"));
    }

    // CVE-2022-24735, CVE-2025-46818: a script changed a table that the scripts of other users share.
    [Theory]
    [InlineData("redis.call = function() return 'mine' end")]
    [InlineData("getmetatable('').__index = function() return 'mine' end")]
    [InlineData("getmetatable('').__index.upper = function() return 'mine' end")]
    [InlineData("string.upper = function() return 'mine' end")]
    [InlineData("rawset(string, 'upper', function() return 'mine' end)")]
    [InlineData("rawset(_G, 'tostring', function() return 'mine' end)")]
    [InlineData("setmetatable(_G, nil) tostring = function() return 'mine' end")]
    public void A_script_cannot_change_the_scripts_of_others(string attack)
    {
        (NetClient admin, NetClient guest) = _family.AdminAndGuest(25104, "+eval");
        guest.Call("EVAL", attack, "0");
        const string Script = "redis.call('SET', 'a', 'a') return redis.call('GET', 'a'):upper() .. tostring(1)";
        Assert.Equal("$2\r\nA1\r\n", admin.Call("EVAL", Script, "0"));
    }

    // A client that logged in as somebody else kept its subscriptions, and nobody could take them away.
    [Fact]
    public void A_login_as_another_user_does_not_keep_its_subscriptions()
    {
        (NetClient admin, NetClient guest) = _family.AdminAndGuest(25105, "+@all &a");
        admin.Run("ACL SETUSER friend on nopass +@all &a");
        admin.Run("ACL SETUSER other on nopass +@all &b");
        guest.SpeakResp3();
        Assert.StartsWith(">3\r\n", guest.Run("SUBSCRIBE a"), StringComparison.Ordinal);
        Assert.Equal(Ok, guest.Run("AUTH friend x"));
        Assert.False(guest.IsClosed);
        Assert.Equal(Ok, guest.Run("AUTH other x"));
        Assert.True(guest.IsClosed);
        Assert.Equal(":0\r\n", admin.Run("PUBLISH a x"));
    }

    // CVE-2021-32675, CVE-2025-21605: who had not logged in could fill the memory.
    [Fact]
    public void Who_has_not_logged_in_can_neither_fill_the_input_nor_the_output()
    {
        NetHost host = _family.Add(25106, options => options.RequirePass = "secret");
        NetClient sender = host.Connect();
        Assert.Equal("-ERR Protocol error: unauthenticated multibulk length\r\n", Send(sender, "*11\r\n"));
        Assert.True(sender.IsClosed);
        NetClient writer = host.Connect();
        Assert.Equal("-ERR Protocol error: unauthenticated bulk length\r\n", Send(writer, "*2\r\n$16385\r\n"));
        Assert.True(writer.IsClosed);
        NetClient deaf = host.Connect();
        byte[] requests = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat("GET a\r\n", 1000)));
        for (int i = 0; i < 100 && !deaf.IsClosed; i++) deaf.Send(requests);
        Assert.True(deaf.IsClosed);
    }

    // Names in errors and in the log came from the client: line breaks in them began a reply of their own.
    [Fact]
    public void Names_in_errors_have_no_line_breaks()
    {
        (NetClient admin, _) = _family.AdminAndGuest(25107, "+@all");
        string[][] calls =
        [
            ["ACL", "CAT", "a\r\n+OK"], ["ACL", "SETUSER", "a", "+a\r\n+OK"], ["ACL", "SETUSER", "a", "(a\r\n+OK"],
            ["ACL", "SETUSER", "a\r\n+OK", "on"],
            ["ACL", "DRYRUN", "a\r\n+OK", "GET", "a"], ["ACL", "DRYRUN", "guest", "a\r\n+OK"], ["ACL", "a\r\n+OK"],
            ["HELLO", "2", "a\r\n+OK"],
        ];
        foreach (string[] call in calls)
        {
            string reply = admin.Call(call);
            Assert.StartsWith("-", reply, StringComparison.Ordinal);
            Assert.True(reply.IndexOf("\r\n", StringComparison.Ordinal) == reply.Length - 2, reply);
        }
    }

    // Anybody may fail to log in, with any name.
    [Fact]
    public void The_log_of_denials_has_a_limit()
    {
        (NetClient admin, NetClient guest) = _family.AdminAndGuest(25108, "+@all");
        for (int i = 0; i < 200; i++) guest.Call("AUTH", i + new string('x', 10_000), "wrong");
        Assert.InRange(admin.Run("ACL LOG 1000").Length, 128 * 1024, 128 * 2048);
    }

    private static string Send(NetClient client, string bytes)
    {
        client.Send(Encoding.ASCII.GetBytes(bytes));
        return client.Read();
    }
}
