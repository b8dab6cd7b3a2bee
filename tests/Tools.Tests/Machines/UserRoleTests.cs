using System.Linq;
using System.Text;

using Hexad.Client;

using Xunit;

using static Hexad.Tools.Tests.OldConnectionTests;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>The roles of <c>hexad add-user</c>, and the rotation of its passwords.</summary>
[Trait("length", "long")]
public sealed class UserRoleTests
{
    [Fact]
    public void A_reader_changes_nothing_and_a_monitor_reads_no_key_or_secret() => Play(static machines =>
    {
        Form(machines);
        string[] changes =
        [
            "SET a 1", "GETDEL a", "BLPOP a 1", "FLUSHDB", "PUBLISH a b", "EVAL return(1) 0", "SCRIPT FLUSH", "FUNCTION FLUSH",
            "CONFIG SET hz 20", "CLIENT KILL ID 1", "CLIENT PAUSE 1", "SLOWLOG RESET", "ACL LIST", "MONITOR", "XCHANGES STREAMS a 0",
            "FT.CREATE i SCHEMA a TEXT", "FT.DROPINDEX i", "FT.ALIASDEL i", "CLUSTER FACTS GET a",
        ];
        using Connection reader = LogIn(3, 6379, "report", Add(machines, "report --role read-only"));
        AssertRights(reader, ["GET a", "SCAN 0", "SELECT 1", "INFO", "ROLE", "EVAL_RO return(1) 0", "SUBSCRIBE a"], changes);
        using Connection monitor = LogIn(3, 6379, "exporter", Add(machines, "exporter --role monitoring"));
        AssertRights(monitor, ["CLIENT SETNAME a", "INFO ALL", "LATENCY LATEST", "LATENCY HISTOGRAM", "SLOWLOG GET 1", "CLIENT LIST"],
            [.. changes, "GET a", "SCAN 0", "SUBSCRIBE a"]);
        string options = string.Join(' ', monitor.Call("CONFIG", "GET", "*").Elements.Select(static it => it.Text));
        Assert.Contains("maxmemory", options);
        foreach (string secret in machines[1].Disk.List($"{Root}/secrets"))
            Assert.DoesNotContain(machines.FileOn(1, $"secrets/{secret}")!.Trim(), options);
        Assert.Contains("Unknown role", machines.Type(1, "add-user other --role admin", exitCode: 1));

        string edited = $"{machines.FileOn(1, "common.conf")}hide-secrets-from-config-get no\n";
        machines[1].Disk.Place($"{Root}/common.conf", Encoding.UTF8.GetBytes(edited));
        machines.Type(1, "service restart");
        Assert.Contains("could read the cluster's secrets", machines.Type(1, "add-user other --role monitoring", exitCode: 1));
    });

    [Fact]
    public void All_passwords_log_in_until_a_rotation_is_finished_which_keeps_the_newest() => Play(static machines =>
    {
        Form(machines);
        string[] passwords = [Add(machines, "web"), .. Enumerable.Range(0, 3).Select(_ => Add(machines, "web --rotate"))];
        machines.Type(3, "service restart");
        using Connection client = LogIn(3, 6379, "web", passwords[0]);
        Assert.All(passwords, password => Assert.Equal("OK", client.Call("AUTH", "web", password).Text));
        Assert.Contains("has 4 passwords", machines.Type(3, "add-user web --rotate --finish --yes"));
        Assert.Contains("only one password", machines.Type(2, "add-user web --rotate --finish"));
        Assert.Equal(passwords[^1], Assert.Single(passwords, password => !client.Call("AUTH", "web", password).IsError));
        Assert.Equal("OK", client.Call("SET", "a", "1").Text);

        Assert.DoesNotContain("unfinished", machines.Type(1, "add-user web --rotate"));
        Assert.Contains("unfinished", machines.Type(1, "add-user web --rotate"));
        machines.Type(1, "cli -e acl setuser open on nopass");
        string[] refused = ["web --finish", "web --rotate --new-password", "web --rotate --role read-only", "x --rotate", "open --rotate"];
        foreach (string arguments in refused) machines.Type(1, $"add-user {arguments}", exitCode: 1);
    });

    private static void Form(SimulatedMachines machines)
    {
        machines.Type(1, "create");
        machines.Join(2);
        machines.Join(3);
        machines.Type(1, "status --wait");
    }

    private static string Add(SimulatedMachines machines, string arguments) =>
        machines.Type(1, $"add-user {arguments}").Split('\n').Single(static line => line.Length > 0 && line.All(char.IsAsciiHexDigit));

    private static void AssertRights(Connection client, string[] allowed, string[] denied)
    {
        Assert.All(denied, command => Assert.StartsWith("NOPERM", client.Call(command.Split(' ')).Text));
        Assert.All(allowed, command => Assert.False(client.Call(command.Split(' ')).IsError));
    }
}
