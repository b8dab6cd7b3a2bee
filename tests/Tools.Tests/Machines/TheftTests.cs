using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Life;
using Hexad.Machines;
using Hexad.Tls;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>Machine 3 is stolen, and the operator works on machine 1.</summary>
public sealed class TheftTests
{
    private const string Listing = "rotate --stolen 10.1.0.3";

    [Fact]
    public void Names_in_the_list_reach_neither_the_shell_nor_the_terminal()
    {
        var entry = new AccessEntry("region", AccessKind.User, "a;$(b)\u001b", "on\r\u001b[2K");
        Assert.Equal("user:a%3b%24%28b%29%1b", entry.Label);
        Assert.DoesNotContain(new AccessList([entry]).Describe().TrimEnd('\n'), char.IsControl);
    }

    [Fact, Trait("stage", "soak")]
    [Trait("length", "long")]
    public void Nothing_that_a_copied_directory_has_opened_or_added_works_in_either_region() => Play(static machines =>
    {
        machines.FormWithThreeKeys();
        machines.World.Buckets.Create("backups", "operator");
        Ambient.SetVariable("AWS_ACCESS_KEY_ID", "operator");
        Ambient.SetVariable("AWS_SECRET_ACCESS_KEY", "bucket-secret");
        machines.Type(3, "backup s3://backups/shop");
        machines.Type(4, $"create --standby-of {machines.Type(1, "token")}");
        foreach (int number in (int[])[5, 6]) machines.Type(number, $"join {machines.Type(4, "token")}");
        machines.Type(1, "rotate password");
        machines.Type(1, "rotate authority");
        long beforeMs = Ambient.UnixMs;
        Ambient.Sleep(1000);
        machines.Type(1, "cli -e set b 2");
        machines.Type(1, $"restore --until {beforeMs} --pattern a --dry-run");
        Dictionary<string, string> loot = SecretsOn(machines, 3);
        string token = machines.Type(3, "token");
        machines.Type(7, $"join {token}");
        machines.Type(1, "status --wait");
        foreach (int number in (int[])[3, 4]) machines.Type(number, "cli -e acl setuser intruder on >intruder ~* &* +@all");
        string[][] logins =
        [
            ["default", loot["password"]], ["default", loot["former-password"]], ["hexad", loot["node-password"]], ["intruder", "intruder"],
        ];
        Endpoint[] ports = [new("10.1.0.2", 6379), new("10.1.0.2", 6380), new("10.1.0.5", 6379), new("10.1.0.5", 6381)];
        List<Connection> opened = [.. ports.SelectMany(port => logins.SelectMany(login => OpenEachKind(port, login)))];
        machines.Reboot(3);

        string list = machines.Type(1, Listing, exitCode: 1);
        Assert.DoesNotContain("bucket-secret", list);
        string output = machines.Type(1, $"{Thefts.AcceptingCommand(list)} --strike machine:10.1.0.7 --strike user:intruder");

        Assert.Contains("ca.crt", output.Split('\n')[0]);
        Assert.Contains("Revoke the bucket's credentials", output.Split('\n')[^1]);
        Assert.All(opened, AssertEnded);
        foreach (Endpoint port in ports) Assert.All(logins, login => Assert.StartsWith("WRONGPASS", LogIn(port, login)));
        string[] known = [.. loot.Values, .. SecretsOn(machines, 7).Values];
        foreach (int number in (int[])[1, 2, 4, 5, 6])
        {
            // The first only has the cluster's id.
            Assert.Equal(["backup-has-secrets", "bucket-login", .. number < 4 ? [] : (string[])["source-bucket-login"]],
                SecretsOn(machines, number).Where(it => known.Contains(it.Value)).Select(static it => it.Key));
        }

        machines.Type(8, $"join {token}", exitCode: 1);
        Assert.DoesNotMatch(@"10\.1\.0\.[37]", machines.Type(1, "cli -p 6380 cluster nodes"));

        machines.Join(8);
        Assert.Contains("hexad backup s3://backups/shop", machines.Type(1, "status", exitCode: 1));
        Ambient.SetVariable("AWS_SECRET_ACCESS_KEY", "new-bucket-secret");
        machines.Type(1, "backup s3://backups/shop");
        machines.AssertOkWithThreeKeys(1);
        machines.AssertOkWithThreeKeys(4);
        machines.Type(1, "cli -e set later private");
        // A restore leaves out the writes in the millisecond of the flush.
        Ambient.Sleep(1000);
        machines.Type(1, "cli -e flushall");
        string restore = machines.Type(1, "restore --before-flush --pattern later --yes");
        Assert.True(machines.Type(1, "cli get later") == "private", restore);
        machines.Type(1, $"restore --until {beforeMs} --pattern a --yes");
        Assert.Equal("1", machines.Type(1, "cli get a"));
        machines[1].Disk.Place("/stolen.key", Encoding.UTF8.GetBytes(loot["backup.key"]));
        Assert.Contains("key", machines.Type(1, "restore --before-flush --pattern later --yes --key-file /stolen.key", exitCode: 1));
    });

    [Fact, Trait("stage", "soak")]
    [Trait("length", "long")]
    public void Only_the_confirmed_list_counts_whatever_is_typed_wrongly_or_changed_afterwards() => Play(static machines =>
    {
        FormSingleShard(machines);
        var node = new Endpoint("10.1.0.2", 6380);
        machines.Type(1, "cli -e acl setuser shop on >shop >extra ~shop:* +get (~other:* +set)");
        machines.Type(1, "cli -e config set timeout 900");
        LoadLibrary(machines, "kept", "1");
        string command = Thefts.AcceptingCommand(machines.Type(1, Listing, exitCode: 1));
        Assert.Contains("No region knows", machines.Type(1, "rotate --stolen 10.1.0.33", exitCode: 1));
        Assert.Contains("has not been stolen", machines.Type(3, Listing, exitCode: 1));
        Assert.Contains("no entry", machines.Type(1, $"{command} --strike user:shpo", exitCode: 1));
        Assert.Contains("cannot revoke itself", machines.Type(1, $"{command} --strike machine:10.1.0.1", exitCode: 1));
        Assert.Contains("another list", machines.Type(2, command.Replace("10.1.0.3", "none"), exitCode: 1));
        Assert.Contains("Nothing was changed", AssertExit(1, LeavingTests.AtTerminal(machines, 1, "user:shop\nno", Listing)));

        machines.Type(3, "cli -e acl setuser shop >late +@all");
        machines.Type(3, "cli -e acl setuser default >late");
        machines.Type(3, "cli -e acl setuser late on >late +@all");
        machines.Type(3, "cli -e config set timeout 800 maxmemory-policy allkeys-lru");
        LoadLibrary(machines, "kept", "2");
        LoadLibrary(machines, "late", "3");
        machines.Type(2, "backup /var/backups/late");
        machines.Type(4, $"create --standby-of {machines.Type(3, "token")}");
        foreach (int number in (int[])[5, 6]) machines.Type(number, $"join {machines.Type(4, "token")}");
        machines.Join(7);
        machines.Type(1, $"{command} --strike password:shop/{AccessList.Digest("extra")[..16]}");

        Assert.Equal("OK", LogIn(node, ["shop", "shop"]));
        string[][] revoked = [["shop", "extra"], ["shop", "late"], ["default", "late"], ["late", "late"]];
        Assert.All(revoked, login => Assert.StartsWith("WRONGPASS", LogIn(node, login)));
        Assert.Matches(@"user shop .* -@all \+get \(~other:\* .*\+set\)", machines.Type(1, "cli acl list"));
        Assert.EndsWith("900", machines.Type(1, "cli config get timeout"));
        Assert.EndsWith("noeviction", machines.Type(1, "cli config get maxmemory-policy"));
        Assert.Equal("1", machines.Type(1, "cli fcall kept 0"));
        Assert.DoesNotMatch(@"late|reader:|10\.1\.0\.[3-7]", machines.Type(1, "rotate --stolen none", exitCode: 1));
        Assert.Empty(SecretsOn(machines, 4).Values.Intersect(SecretsOn(machines, 1).Values));
    });

    [Fact]
    [Trait("length", "long")]
    public void A_stolen_machine_that_goes_on_serving_is_cut_off_without_losing_a_write() => Play(static machines =>
    {
        machines.FormWithThreeKeys();
        machines.World.World.Network.Rejects.AddRange([new(machines[1], machines[3], 16379), new(machines[2], machines[3], 16379)]);
        using Connection client = Open(new Endpoint("10.1.0.3", 6379));
        client.Call("AUTH", SecretsOn(machines, 3)["password"]);
        VirtualTool command = LeavingTests.AtTerminal(machines, 1, "yes", Listing);
        command.AlterSent = static bytes => bytes.AsSpan().IndexOf("SHUTDOWN"u8) < 0 ? bytes : [.. "PING\r\n"u8];
        Dictionary<string, long> acknowledged = [];
        Exception? end = Record.Exception(() =>
        {
            while (!command.WaitForExit(100))
            {
                foreach (string key in (string[])["a", "b", "c"])
                    if (client.Call("INCR", key) is { IsError: false } reply) acknowledged[key] = reply.Integer;
            }
        });

        AssertExit(0, command);
        Assert.True(end is null or ConnectionException, $"{end}");
        Assert.Equal(3, acknowledged.Count);
        foreach ((string key, long count) in acknowledged)
            Assert.Contains(machines.Type(2, $"cli incr {key}"), (string[])[$"{count + 1}", $"{count + 2}"]);
        Assert.Empty(SecretsOn(machines, 3).Values.Intersect(SecretsOn(machines, 1).Values));
        Assert.Contains("join", machines.Type(1, "status", exitCode: 1));
    });

    [Fact, Trait("stage", "soak")]
    [Trait("length", "long")]
    public void An_interrupted_command_is_a_finding_until_any_machine_repeats_it() => Play(static machines =>
    {
        FormSingleShard(machines);
        foreach (string step in (string[])["1/4", "2/4", "3/4", "4/4"])
        {
            VirtualTool command = LeavingTests.AtTerminal(machines, 1, "yes", Listing);
            while (!command.Output.Contains($"{step} ")) Assert.False(command.WaitForExit(10), command.Output);
            Ambient.Sleep(100);
            command.Kill();
            Ambient.Sleep(15_000);
            string[] status = machines.Type(2, "status", exitCode: 1).Split('\n');
            Assert.Contains(Listing, Assert.Single(status, static text => text.Contains("hexad rotate")));
        }

        AssertExit(0, LeavingTests.AtTerminal(machines, 2, "yes", Listing));
        // Only an image of its disk had leaked, so the machine itself returns.
        machines[3].Disk.RenameFolder(Root, $"{Root}.old");
        machines.Join(3);
        machines.AssertOkWithThreeKeys(3);
    });

    [Fact, Trait("stage", "soak")]
    [Trait("length", "long")]
    public void A_machine_that_was_away_returns_as_the_command_says() => Play(static machines =>
    {
        FormSingleShard(machines);
        machines.Reboot(2);
        Assert.Contains("Most machines", AssertExit(1, LeavingTests.AtTerminal(machines, 1, "yes", Listing)));
        string output = AssertExit(0, LeavingTests.AtTerminal(machines, 1, "yes", "rotate --stolen none"));
        Assert.Contains("token --for 10.1.0.2", output);
        VirtualTool foreground = machines.Begin(2, "service run");
        Ambient.Sleep(10_000);
        Assert.DoesNotContain("Warning", machines.Type(2, $"mend secrets --token {machines.Type(1, "token --for 10.1.0.2")}"));
        machines.AssertOkWithThreeKeys(2);
        Assert.False(foreground.WaitForExit(1), foreground.Output);
    });

    [Fact, Trait("stage", "soak")]
    [Trait("length", "long")]
    public void A_machine_that_is_shut_out_has_joined_only_once_it_is_a_member_again() => Play(static machines =>
    {
        FormSingleShard(machines);
        AssertExit(0, LeavingTests.AtTerminal(machines, 1, "yes", Listing));
        string refusal = machines.Join(3, exitCode: 1);
        Assert.DoesNotContain("has joined", refusal);
        Assert.Contains("run 'hexad join TOKEN'", refusal);
        machines.Join(3);
        machines.AssertOkWithThreeKeys(3);
        Assert.Contains("has joined", machines.Join(3));
    }, seed: 4731913);

    [Theory]
    [Trait("length", "long")]
    [InlineData("none")]
    [InlineData("10.1.0.3", Traits = ["stage", "soak"])]
    public void A_machine_that_lost_power_as_soon_as_it_had_joined_learns_that_it_is_shut_out(string stolen) => Play(machines =>
    {
        FormSingleShard(machines);
        machines.Reboot(3);
        AssertExit(0, LeavingTests.AtTerminal(machines, 1, "yes", $"rotate --stolen {stolen}"));
        string refusal = machines.Join(3, exitCode: 1);
        Assert.DoesNotContain("has joined", refusal);
        Assert.Contains(stolen == "none" ? "token --for 10.1.0.3" : "run 'hexad join TOKEN'", refusal);
    });

    /// <summary>The source is 1 to 3, and the standby 4 to 6.</summary>
    internal static void FormRegions(SimulatedMachines machines)
    {
        FormSingleShard(machines);
        machines.Type(4, $"create --standby-of {machines.Type(1, "token")}");
        foreach (int number in (int[])[5, 6]) machines.Type(number, $"join {machines.Type(4, "token")}");
        machines.Type(4, "status --wait 60");
    }

    internal static void FormSingleShard(SimulatedMachines machines)
    {
        machines.Type(1, "create");
        machines.Join(2);
        machines.Join(3);
        machines.Type(1, "status --wait");
        machines.Type(1, "cli -e mset a 1 b 2 c 3");
    }

    private static Dictionary<string, string> SecretsOn(SimulatedMachines machines, int number) =>
        machines[number].Disk.List($"{Root}/secrets").Where(MachineSecrets.IsName)
            .ToDictionary(static name => name, name => machines.FileOn(number, $"secrets/{name}")!.TrimEnd());

    private static Connection Open(Endpoint port) => Connection.Open(port,
        new ConnectOptions { ReplyTimeoutMs = 30_000, Tls = new ClientTls(new TlsContextOptions { VerifiesServer = false }, null) });

    internal static string LogIn(Endpoint port, string[] login)
    {
        using Connection connection = Open(port);
        return connection.Call(["AUTH", .. login]).Text;
    }

    private static IEnumerable<Connection> OpenEachKind(Endpoint port, string[] login)
    {
        string[] replica = login[0] == MachineDirectory.User ? ["PSYNC ? -1", "MONITOR"] : [];
        foreach (string command in replica.Concat(["PING", "MULTI", "PSUBSCRIBE *", "XREAD BLOCK 0 STREAMS events $"]))
        {
            Connection connection = Open(port);
            Assert.Equal("OK", connection.Call(["AUTH", .. login]).Text);
            connection.Write(command.Split(' '));
            connection.Flush();
            yield return connection;
        }
    }

    private static void AssertEnded(Connection connection)
    {
        using (connection)
        {
            Assert.Throws<ConnectionException>(() =>
            {
                while (connection.WaitReadable(100)) connection.ReadRaw(int.MaxValue);
            });
        }
    }

    internal static void LoadLibrary(SimulatedMachines machines, string name, string result)
    {
        using Connection connection = Open(new Endpoint("10.1.0.1", 6379));
        connection.Call("AUTH", SecretsOn(machines, 1)["password"]);
        string code = $"#!lua name={name}\nredis.register_function('{name}', function() return {result} end)";
        Assert.Equal(name, connection.Call("FUNCTION", "LOAD", "REPLACE", code).Text);
    }
}
