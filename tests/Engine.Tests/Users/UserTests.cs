using System;
using System.Linq;
using System.Security.Cryptography;
using System.Text;
using Hexad.Access;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Introspection;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Users;

/// <summary>Users: logging in, where they are kept, and what happens to their connections.</summary>
public sealed class UserTests
{
    private const string Ok = "+OK\r\n";
    private const string WrongPassword = "-WRONGPASS invalid username-password pair or user is disabled.\r\n";

    private readonly Family _family = new();

    [Fact]
    public void A_user_logs_in_with_one_of_its_passwords_while_it_is_on()
    {
        NetHost host = _family.Add(25081);
        (NetClient admin, NetClient client) = (host.Connect(), host.Connect());
        Assert.Equal(Ok, admin.Run("ACL SETUSER bob >one >two +@all"));
        Assert.Equal(WrongPassword, client.Run("AUTH bob one"));
        Assert.Equal(Ok, admin.Run("ACL SETUSER bob on"));
        Assert.Equal(Ok, client.Run("AUTH bob one"));
        Assert.Equal(Ok, client.Run("AUTH bob two"));
        Assert.Equal(WrongPassword, client.Run("AUTH bob three"));
        Assert.Equal(WrongPassword, client.Run("AUTH nobody one"));
        Assert.Equal("$3\r\nbob\r\n", client.Run("ACL WHOAMI"));
        Assert.Contains(" user=bob ", client.Run("CLIENT INFO"), StringComparison.Ordinal);
        Assert.Equal("+RESET\r\n", client.Run("RESET"));
        Assert.Equal("$7\r\ndefault\r\n", client.Run("ACL WHOAMI"));
        Assert.Equal("*2\r\n$3\r\nbob\r\n$7\r\ndefault\r\n", admin.Run("ACL USERS"));
    }

    [Fact]
    public void The_default_user_decides_whether_new_connections_must_log_in()
    {
        NetHost host = _family.Add(25082, options => options.RequirePass = "secret");
        NetClient admin = host.Connect(), waiting = host.Connect();
        Assert.StartsWith("-NOAUTH", waiting.Run("GET a"), StringComparison.Ordinal);
        Assert.Equal(Ok, admin.Run("AUTH secret"));
        Assert.Equal(Ok, admin.Run("ACL SETUSER default nopass"));
        Assert.Equal("$-1\r\n", waiting.Run("GET a"));
        Assert.Equal(Ok, admin.Run("ACL SETUSER default off"));
        Assert.StartsWith("-NOAUTH", host.Connect().Run("GET a"), StringComparison.Ordinal);
        Assert.Equal(Ok, admin.Run("ACL SETUSER default on"));
        Assert.Equal(Ok, admin.Run("CONFIG SET requirepass other"));
        Assert.Equal(WrongPassword, host.Connect().Run("AUTH secret"));
        Assert.Equal(Ok, host.Connect().Run("AUTH other"));
    }

    [Fact]
    public void Passwords_can_be_hidden_and_what_is_shown_instead_is_no_password()
    {
        NetClient admin = _family.Add(25083, options => options.HideSecretsFromConfigGet = true).Connect();
        Assert.Equal("*2\r\n$10\r\nmasterauth\r\n$0\r\n\r\n", admin.Run("CONFIG GET masterauth"));
        Assert.Equal(Ok, admin.Run("CONFIG SET masterauth secret"));
        Assert.Equal("*2\r\n$10\r\nmasterauth\r\n$10\r\n(redacted)\r\n", admin.Run("CONFIG GET masterauth"));
        Assert.StartsWith("-ERR CONFIG SET failed", admin.Run("CONFIG SET masterauth (redacted)"), StringComparison.Ordinal);
    }

    [Fact]
    public void All_passwords_are_compared_whether_one_matches_or_not()
    {
        var rights = new UserRights(CommandTable.Set, allChannelsByDefault: false);
        string[] passwords = ["first", "second", "third"];
        foreach (string password in passwords) UserRules.Apply(rights, ">" + password);
        foreach (string password in passwords) Assert.True(rights.HasPassword(SHA256.HashData(Encoding.ASCII.GetBytes(password))));
        Assert.False(rights.HasPassword(SHA256.HashData("fourth"u8)));
        Assert.False(rights.HasPassword([]));
    }

    [Fact]
    public void Connections_of_a_deleted_user_are_closed_after_the_reply()
    {
        NetHost host = _family.Add(25083);
        NetClient admin = host.Connect(), one = host.Connect(), two = host.Connect();
        admin.Run("ACL SETUSER bob on nopass +@all ~*");
        Assert.Equal(Ok, one.Run("AUTH bob x"));
        Assert.Equal(Ok, two.Run("AUTH bob x"));
        Assert.Equal(":1\r\n", one.Run("ACL DELUSER bob nobody bob"));
        Assert.True(one.IsClosed && two.IsClosed && !admin.IsClosed);
        Assert.Equal("-ERR The 'default' user cannot be removed\r\n", admin.Run("ACL DELUSER default"));
    }

    [Fact]
    public void The_rest_of_a_transaction_does_not_run_for_a_deleted_user()
    {
        NetHost host = _family.Add(25084);
        NetClient admin = host.Connect(), client = host.Connect();
        admin.Run("ACL SETUSER bob on nopass +@all ~*");
        client.Run("AUTH bob x");
        foreach (string line in (string[])["MULTI", "SET a 1", "ACL DELUSER bob", "SET a 2", "EXEC"]) client.Run(line);
        Assert.Equal("$1\r\n1\r\n", admin.Run("GET a"));
    }

    [Theory]
    [InlineData("SUBSCRIBE a:1", "resetchannels &b:*", true)]
    [InlineData("SSUBSCRIBE a:1", "resetchannels", true)]
    [InlineData("PSUBSCRIBE a:*", "resetchannels &a:1", true)]
    [InlineData("PSUBSCRIBE a:*", "resetchannels &a:* &b", false)]
    [InlineData("SUBSCRIBE a:1", "resetchannels &a:1", false)]
    [InlineData("SUBSCRIBE a:1", "allchannels", false)]
    [InlineData("SUBSCRIBE a:1", "-get", false)]
    public void A_subscriber_that_loses_its_channel_loses_its_connection(string subscribe, string rules, bool closed)
    {
        NetHost host = _family.Add(25085);
        NetClient admin = host.Connect(), client = host.Connect();
        admin.Run("ACL SETUSER bob on nopass +@all &a:*");
        client.Run("AUTH bob x");
        Assert.StartsWith("*3\r\n", client.Run(subscribe), StringComparison.Ordinal);
        Assert.Equal(Ok, admin.Run("ACL SETUSER bob " + rules));
        Assert.Equal(closed, client.IsClosed);
    }

    [Fact]
    public void A_user_without_a_name_keeps_it_in_the_acl_file()
    {
        NetHost host = _family.Add(25096, options => options.AclFile = "users.acl");
        host.Disk["users.acl"] = "user  on nopass +@all\nuser on off\n"u8.ToArray();
        host.Boot();
        _family.Net.Run(10);
        Assert.Equal("*3\r\n$0\r\n\r\n$7\r\ndefault\r\n$2\r\non\r\n", host.Connect().Run("ACL USERS"));
    }

    [Fact]
    public void An_acl_file_is_loaded_at_the_start_and_saved_and_loaded_again()
    {
        NetHost host = _family.Add(25086, options => options.AclFile = "users.acl");
        Assert.False(host.IsUp);
        Assert.Contains(host.Lines, line => line.Contains("Aborting Redis startup because of ACL errors", StringComparison.Ordinal));
        host.Disk["users.acl"] = "user bob on >b +@all ~*\n"u8.ToArray();
        host.Boot();
        _family.Net.Run(10);
        NetClient client = host.Connect();
        Assert.Equal(Ok, client.Run("AUTH bob b"));
        Assert.Equal(Ok, client.Run("ACL SETUSER eve on nopass"));
        Assert.Equal("", client.Run("ACL SAVE"));
        _family.Net.Run(5);
        Assert.Equal(Ok, client.Read());
        string saved = Encoding.ASCII.GetString(host.Disk["users.acl"]);
        Assert.EndsWith("user default on nopass sanitize-payload ~* &* +@all\nuser eve on nopass sanitize-payload resetchannels -@all\n",
            saved, StringComparison.Ordinal);
        host.Disk["users.acl"] = Encoding.ASCII.GetBytes(saved + "user x +nosuch\n");
        client.Run("ACL LOAD");
        _family.Net.Run(5);
        Assert.StartsWith("-ERR users.acl:4: Error in applying operation '+nosuch'", client.Read(), StringComparison.Ordinal);
        Assert.Contains("errorstat_ERR:count=1\r\n", client.Run("INFO errorstats"), StringComparison.Ordinal);
        NetClient gone = host.Connect();
        Assert.Equal(Ok, gone.Run("AUTH eve x"));
        host.Disk["users.acl"] = "user bob on >b +@all -get ~*\n"u8.ToArray();
        client.Run("ACL LOAD");
        _family.Net.Run(5);
        Assert.Equal(Ok, client.Read());
        Assert.True(gone.IsClosed);
        Assert.StartsWith("-NOPERM", client.Run("GET a"), StringComparison.Ordinal);
        Assert.Equal("*2\r\n$3\r\nbob\r\n$7\r\ndefault\r\n", host.Connect().Run("ACL USERS"));
    }

    [Fact]
    public void A_file_without_a_default_user_does_not_open_the_node()
    {
        NetHost host = _family.Add(25087, options => (options.AclFile, options.RequirePass) = ("users.acl", "secret"));
        host.Disk["users.acl"] = "user bob on >b +@all\n"u8.ToArray();
        host.Boot();
        _family.Net.Run(10);
        Assert.StartsWith("-NOAUTH", host.Connect().Run("GET a"), StringComparison.Ordinal);
        Assert.Equal(Ok, host.Connect().Run("AUTH secret"));
    }

    [Theory]
    [InlineData("default on nopass ~* &* +@all -flushall", "user default on nopass sanitize-payload ~* &* +@all -flushall\n")]
    [InlineData("default on nopass ~* &* +@all", "")]
    [InlineData("b\u00fcb off ~\"a ~'", "user \"b\\xc3\\xbcb\" off sanitize-payload \"~\\\"a\" \"~'\" resetchannels -@all\n")]
    public void Users_of_the_configuration_are_rewritten_if_requirepass_does_not_say_it_all(string line, string written)
    {
        var options = new NodeOptions { ConfigFile = "/x.conf" };
        options.Users.Add(line.Split(' '));
        var talk = new Conversation(options);
        talk.Files["/x.conf"] = "port 6379\nuser old on\n";
        Assert.Equal(Ok, talk.Call("CONFIG", "REWRITE"));
        Assert.Equal("port 6379\n" + written, talk.Files["/x.conf"]);
    }

    [Fact]
    public void Secrets_are_not_shown_to_monitors_and_in_the_slow_log()
    {
        NetHost host = _family.Add(25088, options => options.SlowlogLogSlowerThanUs = 0);
        NetClient admin = host.Connect(), monitor = host.Connect();
        monitor.Run("MONITOR");
        var rules = new string[100];
        Array.Fill(rules, ">secret");
        admin.Call(["ACL", "SETUSER", "bob", "on", .. rules]);
        admin.Run("AUTH bob secret");
        admin.Run("AUTH default secret");
        admin.Run("HELLO 2 AUTH default secret");
        Assert.DoesNotContain("secret", monitor.Read(), StringComparison.Ordinal);
        Assert.DoesNotContain("secret", admin.Run("SLOWLOG GET 100"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_login_that_is_no_valid_request_does_not_put_the_password_into_the_log()
    {
        NetHost host = _family.Add(25089);
        foreach (string request in (string[])["AUTH secret \"\r\n", "*2\r\n$4\r\nAUTH\r\n6\r\nsecret\r\n"])
        {
            NetClient client = host.Connect();
            client.Send(Encoding.ASCII.GetBytes(request));
            Assert.StartsWith("-ERR Protocol error", client.Read(), StringComparison.Ordinal);
        }

        Assert.Equal(2, host.Lines.Count(static line => line.Contains("Protocol error", StringComparison.Ordinal)));
        Assert.DoesNotContain(host.Lines, static line => line.Contains("secret", StringComparison.Ordinal));
    }

    [Fact]
    public void Generated_passwords_have_the_wanted_length()
    {
        var talk = new Conversation();
        Assert.Equal("$64\r\n" + new string('x', 64).Replace("xx", "a5", StringComparison.Ordinal) + "\r\n", talk.Call("ACL", "GENPASS"));
        Assert.Equal("$2\r\na5\r\n", talk.Call("ACL", "GENPASS", "5"));
        Assert.StartsWith("$1024\r\n", talk.Call("ACL", "GENPASS", "4096"), StringComparison.Ordinal);
        Assert.StartsWith("-ERR ACL GENPASS argument must be", talk.Call("ACL", "GENPASS", "0"), StringComparison.Ordinal);
        Assert.StartsWith("-ERR This Redis instance is not configured to use an ACL file", talk.Call("ACL", "LOAD"),
            StringComparison.Ordinal);
        Assert.Equal("-ERR Unknown category 'x'\r\n", talk.Call("ACL", "CAT", "x"));
        Assert.Contains("$4\r\nmget\r\n", talk.Call("ACL", "CAT", "string"), StringComparison.Ordinal);
    }
}
