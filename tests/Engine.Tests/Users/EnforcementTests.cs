using System;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Xunit;

namespace Hexad.Engine.Tests.Users;

/// <summary>Permissions on the less common paths: from node to node, between databases, and on connections that only listen.</summary>
public sealed class EnforcementTests
{
    private const string Ok = "+OK\r\n";
    private const string NoKey = "-NOPERM No permissions to access a key\r\n";
    private const string NoDatabase = "-NOPERM No permissions to access database\r\n";

    private readonly Family _family = new();

    [Theory]
    [InlineData("COPY a b")]
    [InlineData("COPY b a")]
    [InlineData("RENAME a b")]
    [InlineData("RENAMENX b a")]
    [InlineData("SORT a STORE b")]
    [InlineData("SINTERSTORE b a")]
    [InlineData("SDIFFSTORE a a b")]
    [InlineData("ZUNIONSTORE b 1 a")]
    [InlineData("ZINTERSTORE a 2 a b")]
    [InlineData("ZRANGESTORE b a 0 -1")]
    [InlineData("GEOSEARCHSTORE a b FROMLONLAT 1 1 BYRADIUS 1 km")]
    [InlineData("GEORADIUS a 1 1 1 km STOREDIST b")]
    [InlineData("BITOP AND a a b")]
    [InlineData("PFMERGE a b")]
    [InlineData("PFCOUNT a b")]
    [InlineData("SMOVE a b x")]
    [InlineData("LMOVE b a LEFT LEFT")]
    [InlineData("BLMPOP 0 2 a b LEFT")]
    [InlineData("BRPOPLPUSH a b 0")]
    [InlineData("XREAD BLOCK 0 STREAMS a b 0 0")]
    [InlineData("XGROUP CREATE b g 0 MKSTREAM")]
    [InlineData("RESTORE b 0 x")]
    [InlineData("MIGRATE 127.0.0.1 1 b 0 1")]
    [InlineData("MIGRATE 127.0.0.1 1  0 1 KEYS a b")]
    [InlineData("OBJECT ENCODING b")]
    [InlineData("MEMORY USAGE b")]
    [InlineData("WATCH a b")]
    [InlineData("EVAL return 2 a b")]
    [InlineData("FCALL f 2 a b")]
    public void Every_key_of_a_call_needs_permission(string line)
    {
        (_, NetClient guest) = _family.AdminAndGuest(25111, "+@all ~a");
        Assert.Equal(NoKey, guest.Run(line));
    }

    [Fact]
    public void To_restore_a_key_needs_the_right_to_write_it()
    {
        (NetClient admin, NetClient guest) = _family.AdminAndGuest(25112, "+@all %R~a %W~b");
        admin.Run("SET a 1");
        string dump = guest.Run("DUMP a").Split("\r\n", 2)[1][..^2];
        Assert.Equal(NoKey, guest.Call("RESTORE", "a", "0", dump, "REPLACE"));
        Assert.Equal(Ok, guest.Call("RESTORE", "b", "0", dump));
        Assert.Equal(NoKey, guest.Run("DUMP b"));
    }

    [Fact]
    public void Migrate_can_do_at_the_target_what_its_user_may_do_there()
    {
        NetHost from = _family.Add(25113), to = _family.Add(25114, options => options.RequirePass = "top");
        _family.Run(to, "AUTH top");
        _family.Run(to, "ACL SETUSER mover on >m +restore +select ~a*");
        _family.Run(from, "MSET a 1 b 2");
        const string Refused = "-ERR Target instance replied with error: ";
        string Migrate(string key, string login) => _family.Run(from, $"MIGRATE 127.0.0.1 25114 {key} 0 1000 {login}");
        Assert.StartsWith(Refused + "NOAUTH", Migrate("a", "COPY"), StringComparison.Ordinal);
        Assert.StartsWith(Refused + "WRONGPASS", Migrate("a", "AUTH m"), StringComparison.Ordinal);
        Assert.StartsWith(Refused + "WRONGPASS", Migrate("a", "AUTH2 mover top"), StringComparison.Ordinal);
        Assert.Equal(Refused + NoKey[1..], Migrate("b", "AUTH2 mover m"));
        Assert.Equal(Ok, Migrate("a", "AUTH2 mover m"));
        Assert.Equal(Ok, Migrate("b", "AUTH top"));
        Assert.Equal(":0\r\n", _family.Run(from, "DBSIZE"));
        Assert.Equal("*2\r\n$1\r\n1\r\n$1\r\n2\r\n", _family.Run(to, "MGET a b"));
    }

    [Fact]
    public void A_replica_logs_in_as_masteruser_and_its_own_users_do_not_stop_the_stream()
    {
        NetHost primary = _family.Add(25115), replica = _family.Add(25116, options =>
        {
            (options.MasterUser, options.MasterAuth) = ("link", "secret");
            options.Users.Add(["default", "on", "nopass", "-@all", "+info", "+replicaof", "+get", "~*"]);
        });
        _family.Run(primary, "ACL SETUSER link on >secret +psync +replconf +ping");
        _family.Run(primary, "SET a 1");
        _family.Follow(replica, primary);
        _family.Run(primary, "SET a 2");
        _family.AwaitSame(replica, primary);
        Assert.Equal("$1\r\n2\r\n", _family.Run(replica, "GET a"));
        Assert.StartsWith("-NOPERM", _family.Run(replica, "SET a 3"), StringComparison.Ordinal);
    }

    // As Redis describes these commands, the right to write would be enough to read.
    [Theory]
    [InlineData("XCLAIM x g other 0 1-1")]
    [InlineData("XAUTOCLAIM x g other 0 0")]
    [InlineData("ZADD z INCR 0 m")]
    [InlineData("DELIFEQ s secret")]
    public void Who_may_only_write_does_not_get_to_know_values(string call)
    {
        (NetClient admin, NetClient guest) = _family.AdminAndGuest(25123, "+@all %W~*");
        foreach (string line in (string[])["SET s secret", "ZADD z 5 m", "XADD x 1-1 f secret", "XGROUP CREATE x g 0",
            "XREADGROUP GROUP g c STREAMS x >"]) admin.Run(line);
        Assert.Equal(NoKey, guest.Run(call));
        Assert.Equal(":0\r\n", guest.Run("ZADD z 6 m"));
        Assert.NotEqual('-', admin.Run(call)[0]);
    }

    [Fact]
    public void Databases_can_be_allowed_one_by_one()
    {
        (NetClient admin, NetClient guest) = _family.AdminAndGuest(25117, "+@all ~* &* db=1,0,1");
        Assert.Equal(Ok, guest.Run("SET a 1"));
        Assert.Equal(NoDatabase, guest.Run("SELECT 2"));
        Assert.Equal(NoDatabase, guest.Run("COPY a a DB 2"));
        Assert.Equal(NoDatabase, guest.Run("MOVE a 2"));
        Assert.Equal(NoDatabase, guest.Run("SWAPDB 0 2"));
        Assert.Equal(NoDatabase, guest.Run("FLUSHALL"));
        Assert.Equal(":1\r\n", guest.Run("COPY a a DB 1"));
        Assert.StartsWith("-ERR ACL failure in script: No permissions to access database",
            guest.Call("EVAL", "redis.call('SELECT', 2)", "0"), StringComparison.Ordinal);
        Assert.Contains(" ~* &* db=0,1 +@all\r\n", admin.Run("ACL LIST"), StringComparison.Ordinal);
        Assert.Contains("$9\r\ndatabases\r\n$6\r\ndb=0,1\r\n", admin.Run("ACL GETUSER guest"), StringComparison.Ordinal);
        admin.Run("ACL SETUSER guest db=1");
        Assert.Equal(NoDatabase, guest.Run("GET a"));
        Assert.Equal(NoDatabase, guest.Run("DBSIZE"));
        Assert.Equal("+PONG\r\n", guest.Run("PING"));
        foreach (string line in (string[])["MULTI", "SELECT 1", "GET a"]) guest.Run(line);
        Assert.Equal("*2\r\n+OK\r\n$1\r\n1\r\n", guest.Run("EXEC"));
        Assert.Equal("$47\r\nUser guest has no permissions to access database 0\r\n"[5..], admin.Run("ACL DRYRUN guest GET a")[5..]);
        Assert.Contains("$6\r\nreason\r\n$8\r\ndatabase\r\n", admin.Run("ACL LOG"), StringComparison.Ordinal);
        admin.Run("ACL SETUSER guest resetdbs");
        Assert.Equal(NoDatabase, guest.Run("GET a"));
        admin.Run("ACL SETUSER guest alldbs");
        Assert.Equal(Ok, guest.Run("SELECT 2"));
        Assert.DoesNotContain("databases", admin.Run("ACL GETUSER guest"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("db=", "Syntax error")]
    [InlineData("db=0,", "Syntax error")]
    [InlineData("db=x", "Syntax error")]
    [InlineData("db=-1", "The provided database ID is out of range")]
    [InlineData("db=2147483648", "The provided database ID is out of range")]
    public void A_wrong_list_of_databases_is_refused(string rule, string reason)
    {
        (NetClient admin, _) = _family.AdminAndGuest(25118, "+@all");
        Assert.Equal($"-ERR Error in ACL SETUSER modifier '{rule}': {reason}\r\n", admin.Run("ACL SETUSER guest " + rule));
    }

    [Fact]
    public void A_monitor_ends_with_the_right_to_it()
    {
        (NetClient admin, NetClient guest) = _family.AdminAndGuest(25119, "+@all");
        Assert.Equal(Ok, guest.Run("MONITOR"));
        admin.Run("ACL SETUSER guest -get");
        Assert.False(guest.IsClosed);
        admin.Run("ACL SETUSER guest -monitor");
        Assert.True(guest.IsClosed);
    }

    [Fact]
    public void Connections_can_be_closed_by_their_user()
    {
        (NetClient admin, NetClient guest) = _family.AdminAndGuest(25120, "+@all");
        Assert.Equal("-ERR No such user 'nobody'\r\n", admin.Run("CLIENT KILL USER nobody"));
        Assert.Equal(":1\r\n", admin.Run("CLIENT KILL USER guest"));
        Assert.True(guest.IsClosed);
        Assert.False(admin.IsClosed);
    }

    [Theory]
    [InlineData("AUTH default my secret")]
    [InlineData("HELLO 9 AUTH default secret")]
    [InlineData("HELLO 2 what AUTH default secret")]
    [InlineData("CONFIG SET masterauth secret save")]
    [InlineData("CONFIG SET primaryauth secret")]
    [InlineData("CONFIG SET tls-key-file-pass secret")]
    [InlineData("MIGRATE 127.0.0.1 1 a 0 1 what AUTH secret")]
    [InlineData("ACL SETUSER what +nosuch >secret")]
    [InlineData("ACL DELUSER secret")]
    [InlineData("ACL GETUSER secret")]
    [InlineData("ACL DRYRUN default AUTH secret")]
    [InlineData("COMMAND GETKEYS MIGRATE host 1 a 0 1 AUTH secret")]
    [InlineData("CONFIG SET maxmemory 0 requirepas secret")]
    [InlineData("CONFIG SET masteruser secret maxmemory")]
    public void Secrets_of_a_call_with_an_error_are_hidden_too(string line)
    {
        NetHost host = _family.Add(25121, options => options.SlowlogLogSlowerThanUs = 0);
        NetClient admin = host.Connect(), monitor = host.Connect();
        monitor.Run("MONITOR");
        admin.Run(line);
        string log = admin.Run("SLOWLOG GET 1");
        Assert.Contains("(redacted)", log, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", log + monitor.Read(), StringComparison.Ordinal);
    }

    [Fact]
    public void The_slow_log_names_the_client_of_a_script()
    {
        NetHost host = _family.Add(25122, options => options.SlowlogLogSlowerThanUs = 0);
        NetClient admin = host.Connect();
        admin.Run("CLIENT SETNAME me");
        admin.Call("EVAL", "return redis.call('PING')", "0");
        string log = admin.Run("SLOWLOG GET 2");
        Assert.Equal(3, log.Split("$2\r\nme\r\n").Length);
        Assert.Contains("$4\r\nPING\r\n", log, StringComparison.Ordinal);
    }
}
