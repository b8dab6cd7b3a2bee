using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary><c>hexad scale --shards</c> on the single shard of the machines 1 to 5.</summary>
[Trait("length", "long")]
public sealed class DivisionTests
{
    private const string Init = "create --lost-after 10s", Divide = "scale --shards 2 --replicas 1 --force --yes";
    private const string Undeclared = "cli -e eval return(redis.call('incr','ticket:'..redis.call('incr',KEYS[1]))) 1 ticket:next";
    private const string Folder = "/var/lib/hexad/history", Url = "s3://backups/shop";

    [Fact, Trait("stage", "soak")]
    public void Clients_the_standby_and_the_backup_go_on_and_new_machines_get_the_new_shape() => Play(static machines =>
    {
        Form(machines);
        machines.World.Buckets.Create("backups", "operator");
        Ambient.SetVariable("AWS_ACCESS_KEY_ID", "operator");
        Ambient.SetVariable("AWS_SECRET_ACCESS_KEY", "secret");
        machines.Type(1, $"backup {Url}");
        FormThree(machines, 6, $"create --standby-of {machines.Type(1, "token")}");
        machines.Type(1, "cli -e mset price 10 stock 3");
        Ambient.Sleep(1000);
        long earlierMs = Ambient.UnixMs - 500;
        string undividedMemory = machines.Type(1, "cli -e config get maxmemory");
        machines.Type(1, "cli -e flushall");
        machines.Type(1, Undeclared);

        VirtualTool scale = machines.Begin(4, Divide);
        (List<string> acknowledged, long longestWaitMs) = WriteUntil(machines, () => scale.HasEnded);
        Assert.Matches("(?s)From step 3 on.*can outgrow the standby.*Shards: 2 of 2", AssertExit(0, scale));
        machines.Type(1, Undeclared);
        Assert.InRange(longestWaitMs, 0, 3000);
        Assert.Contains("Shards: 2, spares: 1", machines.Type(1, "status --wait"));
        Assert.Contains("Shards: 1, spares: 0", machines.Type(6, "status --wait"));
        string jobs = machines.Type(2, "cli -e -n 15 lrange jobs 0 -1");
        Assert.Equal(acknowledged, jobs.Split('\n').Distinct());
        Assert.Equal(jobs, machines.Type(7, "cli -e -n 15 lrange jobs 0 -1"));
        Assert.Contains("ticket:", machines.Type(7, "cli -e -p 6380 info cluster"));
        Assert.Equal("1\n1", machines.Type(7, "cli -e mget ticket:1 ticket:2"));
        Assert.Single(Regex.Matches(machines.Type(1, "backup --list"), @"\n  from \S+ to "));
        machines.Type(1, $"restore --until {earlierMs} --only-missing");
        Assert.Equal("10\n3", machines.Type(3, "cli -e mget price stock"));

        // A container repeats its command at each start.
        machines.Type(1, Init);
        Assert.DoesNotContain("single shard", machines.Join(9));
        Assert.Contains("26379", machines.Type(9, "connect"));
        machines.Type(1, "cli -e config set maxmemory 1gb");
        Ambient.Sleep(15_000);
        byte[] key = Encoding.UTF8.GetBytes(machines.FileOn(1, "secrets/backup.key")!);
        PlaceKey(10);
        foreach (int number in Enumerable.Range(1, 9)) machines[number].PowerFailure();
        FormThree(machines, 10, $"create --from-backup {Url} --key-file /keys/backup.key");
        Assert.Equal(jobs, machines.Type(11, "cli -e -n 15 lrange jobs 0 -1"));
        Assert.False(IsSingleShard(machines, 11));
        Assert.Contains("26379", machines.Type(11, "cli -p 6380 config get sentinel-port"));

        // The data of that time lacks the key groups.
        PlaceKey(13);
        FormThree(machines, 13, $"create --from-backup {Url} --key-file /keys/backup.key --until {earlierMs}");
        Assert.Equal(undividedMemory, machines.Type(13, "cli -e config get maxmemory"));
        Assert.True(IsSingleShard(machines, 13));

        void PlaceKey(int number)
        {
            machines[number].Disk.MakeFolder("/keys");
            machines[number].Disk.Place("/keys/backup.key", key);
        }
    });

    [Fact, Trait("stage", "soak")]
    public void It_is_undone_on_request_or_after_a_loss_until_its_last_restart() => Play(static machines =>
    {
        Form(machines);
        machines.Type(1, $"backup {Folder}");
        machines.Type(1, "cli -e mset a 1 b 2");
        VirtualTool scale = machines.Begin(1, Divide);
        AwaitRestarts(machines, 2);
        string status = machines.Type(1, "status", exitCode: 1);
        Assert.Matches("(?s)Division: step 2 of 4.*scale --cancel", status);
        Assert.DoesNotContain("The option", status);
        machines.Type(2, "scale --cancel");
        Assert.Contains("the operator has canceled it", AssertExit(1, scale));
        machines.Type(1, "cli --cluster key-groups 10.1.0.1:6380 add mail=mail:");

        scale = machines.Begin(1, Divide);
        int away = AwaitRestarts(machines, 1).Single();
        machines.Reboot(away);
        Assert.Contains($"10.1.0.{away}:6380 was lost", AssertExit(1, scale));
        Assert.Contains($"10.1.0.{away} does not respond", machines.Type(1, Divide, exitCode: 1));
        machines.Type(away, "service start");
        machines.Type(1, "status --wait");
        Assert.All(Enumerable.Range(1, 5), number => Assert.True(IsSingleShard(machines, number)));
        Assert.DoesNotContain("cluster_converting", machines.Type(away, "cli -e -p 6380 info cluster"));

        scale = machines.Begin(1, Divide);
        AwaitRestarts(machines, 5);
        scale.Kill();
        Assert.Contains("cannot be called off", machines.Type(4, "scale --cancel", exitCode: 1));
        Assert.Contains("Shards: 2 of 2", machines.Type(5, Divide));

        // A machine that has lost its note of the shape learns it from the others.
        machines.Type(3, "service stop");
        machines[3].Disk.Delete($"{Root}/divided");
        machines.Begin(3, "service start");
        machines.Type(1, "status --wait");
        Assert.Equal("1\n2", machines.Type(3, "cli -e mget a b"));
        AssertRestoreWithoutEachNewDump(machines);
    });

    [Fact, Trait("stage", "soak")]
    public void A_key_group_that_is_added_after_the_plan_stays_and_calls_it_off() => Play(static machines =>
    {
        Form(machines);
        machines.Type(1, "status --wait");
        var machine = new MachineDirectory(Root);
        AssertExit(0, new VirtualTool(machines.World, _ => HoldSlots() ? 0 : 1) { Machine = machines[1] });
        VirtualTool scale = machines.Begin(1, Divide);
        Assert.True(Polling.Until(() => scale.Output.Contains("slots stay in place"), 60_000), scale.Output);
        machines.Type(1, "cli --cluster key-groups 10.1.0.1:6380 add mail=mail:");
        machines.Type(1, "cli --cluster manage 10.1.0.1:6380 resume");
        Assert.Contains("the key groups were changed", AssertExit(1, scale));
        Assert.Contains("mail=mail:", machines.Type(1, "cli -e -p 6380 info cluster"));

        bool HoldSlots() => new ManagedCluster(machine.Nodes[0], machine.Login, ClusterLog.Quiet())
            .Amend(static goal => goal with { SlotHolds = [SlotLease.Beginning(1, Ambient.UnixMs)] });
    });

    [Fact]
    public void It_is_refused_on_a_standby_and_while_that_is_unreachable() => Play(static machines =>
    {
        FormThree(machines, 1, Init);
        FormThree(machines, 4, $"create --standby-of {machines.Type(1, "token")}");
        Assert.Contains("converted with its source", machines.Type(4, Divide, exitCode: 1));
        foreach (int number in Enumerable.Range(4, 3)) machines.Reboot(number);
        Assert.Contains("region-absent", machines.Type(1, $"{Divide} --json", exitCode: 1));
        Assert.DoesNotContain("division", machines.Type(1, "cli cluster facts get manager:goal"));
    });

    // The dump of the single shard stands in, and a change of slot 0 has written the keys of both shards.
    private static void AssertRestoreWithoutEachNewDump(SimulatedMachines machines)
    {
        machines.Type(1, "backup --now");
        Ambient.Sleep(1000);
        (long untilMs, var disk) = (Ambient.UnixMs - 500, machines[1].Disk);
        string snapshot = $"{Folder}/{disk.ListFolders(Folder).Where(static name => name.Contains("snapshot-")).Max()}";
        string[] dumps = [.. disk.List(snapshot).Where(static name => name.EndsWith(".rdb", StringComparison.Ordinal))];
        Assert.Equal(2, dumps.Length);
        // This waits until the backup has that time. Once it notices the damage, it begins anew.
        machines.Type(1, $"restore --until {untilMs} --only-missing --dry-run");
        foreach (string dump in dumps.Select(name => $"{snapshot}/{name}"))
        {
            byte[] bytes = disk.Peek(dump)!;
            disk.Delete(dump);
            machines.Type(1, "cli -e del a b");
            machines.Type(1, $"restore --until {untilMs} --only-missing");
            Assert.Equal("1\n2", machines.Type(3, "cli -e mget a b"));
            disk.Place(dump, bytes);
        }
    }

    internal static void FormThree(SimulatedMachines machines, int first, string init)
    {
        machines.Type(first, init);
        for (int number = first + 1; number < first + 3; number++) machines.Type(number, $"join {machines.Type(first, "token")}");
        machines.Type(first, "status --wait");
    }

    internal static void Form(SimulatedMachines machines)
    {
        FormThree(machines, 1, Init);
        machines.Join(4);
        machines.Join(5);
    }

    internal static bool IsSingleShard(SimulatedMachines machines, int number) =>
        machines.Type(number, "cli -e -p 6380 info cluster").Contains("cluster_single_shard:1");

    private static int[] AwaitRestarts(SimulatedMachines machines, int count)
    {
        int[] Restarted() => [.. Enumerable.Range(1, 5).Where(number => machines.FileOn(number, "divided") is not null)];
        Assert.True(Polling.Until(() => Restarted().Length >= count, 120_000));
        return Restarted();
    }

    // As a client with Sentinel settings, which repeats a write on a new connection. The waits are in simulated time.
    private static (List<string> Acknowledged, long LongestWaitMs) WriteUntil(SimulatedMachines machines, Func<bool> isOver)
    {
        string password = machines.FileOn(1, "secrets/password")!.Trim();
        List<string> acknowledged = [];
        Connection? client = null;
        (long sinceMs, long longestMs, int attempt) = (Ambient.NowMs, 0, 0);
        for (long endMs = Ambient.NowMs + 300_000; !isOver() && Ambient.NowMs < endMs; Ambient.Sleep(200))
        {
            try
            {
                client ??= Connect($"10.1.0.{1 + (attempt++ % 3)}", password);
                if (client is null) continue;
                Reply reply = client.Call("RPUSH", "jobs", $"{acknowledged.Count}");
                Assert.False(reply.IsError, reply.Text);
                acknowledged.Add($"{acknowledged.Count}");
                (longestMs, sinceMs) = (Math.Max(longestMs, Ambient.NowMs - sinceMs), Ambient.NowMs);
            }
            catch (ConnectionException)
            {
                client?.Dispose();
                client = null;
            }
        }

        client?.Dispose();
        return (acknowledged, Math.Max(longestMs, Ambient.NowMs - sinceMs));
    }

    private static Connection? Connect(string host, string password)
    {
        var options = new ConnectOptions { Tls = new ClientTls(new() { VerifiesServer = false }, null) };
        using var sentinel = Connection.Open(new Endpoint(host, 26379), options);
        sentinel.Call("AUTH", password);
        if (sentinel.Call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster").Elements is not [var address, var port]) return null;
        var client = Connection.Open(new Endpoint(address.Text, int.Parse(port.Text)), options);
        Assert.Equal(("OK", "OK"), (client.Call("AUTH", password).Text, client.Call("SELECT", "15").Text));
        return client;
    }
}
