using System;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary><c>hexad import</c> on whole simulated machines. The lives interrupt it at each step.</summary>
public sealed class ManagedImportTests
{
    [Theory]
    [InlineData("--cut-over --cancel", "separate commands")]
    [InlineData("redis://:secret@10.2.0.1 --cut-over", "takes no source")]
    [InlineData("--cacert ca.crt", "needs a URL")]
    [InlineData("--no-compare", "belongs to --cut-over")]
    public void Options_that_do_not_belong_together_are_refused(string arguments, string error) =>
        Play(machines => Assert.Contains(error, machines.Type(1, $"import {arguments}", exitCode: 1)));

    [Fact, Trait("length", "long")]
    public void Another_machine_takes_over_and_the_login_is_only_with_the_secrets_until_the_end() => Play(static machines =>
    {
        var shown = new StringBuilder();
        machines.World.Journal = (_, text) => shown.Append(text);
        OldServers source = Prepare(machines);
        machines[1].Disk.Place("/password", Encoding.ASCII.GetBytes($"{OldServers.Password}\n"));
        string import = $"import redis://{source.Machines[0]} --password-file /password";
        Assert.Contains("neither a file nor a URL", machines.Type(1, "import /none.rdb", exitCode: 1));
        Assert.Contains("\"method\":\"stream\"", machines.Type(1, $"{import} --dry-run --json"));
        Assert.Contains("imports nothing", machines.Type(1, "import --cut-over", exitCode: 1));
        Assert.False(HasLogin(machines, 1));

        shown.Append(machines.Type(1, import));
        Assert.Matches("Import: .* on 10.1.0.1: following, 1 keys, lag 0 ms", machines.Type(2, "status", exitCode: 1));
        VerbDocument[] documents = [VerbDocument.Of(machines, 2, "import --dry-run"), VerbDocument.Of(machines, 2, "status", "findings")];
        Assert.All(documents, static document => Assert.Equal("following", $"{document.One("import")["state"]}"));
        shown.Append(documents[0].Root);
        VerbDocument.Of(machines, 2, "import --cancel", "not-confirmed");
        machines.Type(2, "rotate secrets");
        machines.Reboot(1);
        source.Call("SET", "b", "2");
        shown.Append(AwaitStatus(machines, 2, "following, 2 keys")).Append(machines.Type(2, "cli cluster facts get manager"));
        shown.Append(machines.Type(3, "import --cut-over"));
        Assert.Equal("3", machines.Type(2, "cli incr b"));
        Assert.Contains("NOREPLICAS", source.Refusal());
        Assert.True(HasLogin(machines, 1));
        machines.Type(1, "service start");
        Until(() => !Enumerable.Range(1, 3).Any(number => HasLogin(machines, number)));
        machines.Type(1, "status --wait 60");
        Assert.DoesNotContain(OldServers.Password, $"{shown}");
    });

    [Fact, Trait("length", "long")]
    public void The_source_stays_open_while_the_cluster_is_below_its_floor() => Play(static machines =>
    {
        OldServers source = Prepare(machines);
        machines.Type(1, $"import {source.Url}");
        foreach (int number in (int[])[2, 3])
            machines[number].Disk.Ailments.Add($"{Root}/node-1/appendonlydir/", Simulator.Virtual.Ailment.Stalled);
        source.Call("SET", "b", "2");
        Ambient.Sleep(10_000);
        Assert.Contains("no replica of 10.1.0.1:6380 is in sync", machines.Type(1, "import --cut-over", exitCode: 1));
        source.Call("INCR", "b");
        Until(() => machines.Type(1, "cli get b") == "3");
        VirtualMachine[] cluster = [.. Enumerable.Range(1, 3).Select(number => new VirtualMachine(machines[number]))];
        Action mend = machines.World.Cut([.. cluster], source.Machines);
        Assert.Contains("no replica of 10.1.0.1:6380 is in sync", machines.Type(1, "import --cut-over --accept-loss", exitCode: 1));
        mend();

        machines[2].Disk.Ailments.Clear();
        Ambient.Sleep(10_000);
        machines.Type(1, "import --cut-over");
        Assert.Equal("4", machines.Type(1, "cli -e incr b"));
    });

    [Fact, Trait("length", "long")]
    public void A_cluster_with_keys_gets_the_others_as_advised() => Play(static machines =>
    {
        OldServers source = Prepare(machines);
        source.Call("SET", "b", "2");
        source.Call("SAVE");
        machines[1].Disk.Place("/old.rdb", source.Machines[0].Read("dump.rdb"));
        Assert.DoesNotContain("--merge", machines.Type(1, "restore /old.rdb --dry-run"));
        machines.Type(1, "cli set a own");
        Assert.Matches("has keys.*--merge", machines.Type(1, "restore /old.rdb --dry-run", exitCode: 1));
        string advised = machines.Type(1, $"import {source.Url}", exitCode: 1).Split("its dump: hexad ")[1].Split('\n')[0];
        machines.Type(1, advised.Replace("FILE", "/old"));
        Assert.Equal("own\n2", machines.Type(1, "cli mget a b"));
    });

    [Fact, Trait("length", "long")]
    public void A_restarted_source_with_one_older_value_needs_consent() => Play(static machines =>
    {
        Machine source = Prepare(machines).Machines[0];
        string others = string.Join(' ', Enumerable.Range(0, 20).Select(static number => $"key:{number} 1"));
        StartWith($"MSET a new {others}");
        machines.Type(1, $"import redis://{source}");
        Action mend = machines.World.Cut([.. Enumerable.Range(1, 3).Select(number => new VirtualMachine(machines[number]))], [source]);
        StartWith($"SET a {new string('x', 5000)}", $"MSET a old {others}");
        mend();
        AwaitStatus(machines, 1, "--drop-copy");
        Assert.Equal("new", machines.Type(2, "cli get a"));

        void StartWith(params string[] writes)
        {
            source.Install("protected-mode no\nrepl-diskless-sync-delay 0\nappendonly yes\nappendfsync always");
            Ambient.Sleep(100);
            ImportScene.Ask(source.Endpoint, writes);
        }
    });

    [Fact, Trait("length", "long")]
    public void The_import_moves_to_the_machine_that_reaches_the_source_and_takes_a_new_login() => Play(static machines =>
    {
        OldServers source = Prepare(machines);
        source.Call("ACL", "SETUSER", "mover", "on", ">first", "~*", "&*", "+@all");
        machines.Type(1, $"import redis://mover:first@{source.Machines[0]}");
        Action mend = machines.World.Cut([new VirtualMachine(machines[1]), new VirtualMachine(machines[2])], source.Machines);
        AwaitStatus(machines, 1, "on 10.1.0.3: following");
        mend();
        source.Call("ACL", "DELUSER", "mover");
        Assert.Contains("another address or other credentials: hexad import URL", AwaitStatus(machines, 1, "WRONGPASS"));
        source.Call("INCR", "a");
        machines.Type(2, $"import {source.Url}");
        Until(() => machines.Type(1, "cli get a") == "2");

        // An import that the cluster tool has cancelled does not begin again.
        machines.Type(1, "cli --cluster import --cluster-cancel --cluster-yes");
        machines.Type(1, "status --wait 60");
        Assert.Equal("1", machines.Type(1, "cli incr a"));
    });

    [Fact, Trait("length", "long")]
    public void A_source_that_returns_empty_replaces_the_copy_only_with_consent_each_time() => Play(static machines =>
    {
        OldServers source = Prepare(machines);
        machines.Type(1, $"import {source.Url}");
        Assert.Contains("does not wait", machines.Type(1, "import --drop-copy", exitCode: 1));
        source.Machines[0].Disable();
        AwaitStatus(machines, 2, "does not go on");
        source.Machines[0].Enable();
        AwaitStatus(machines, 2, "may have the only copy");
        Assert.Equal("a", machines.Type(2, "cli keys *"));
        source.Call("SET", "b", "2");
        machines.Type(2, "import --drop-copy");
        Assert.Equal("b", machines.Type(2, "cli keys *"));

        source.Machines[0].Disable();
        source.Machines[0].Enable();
        Assert.Contains("hexad import --cut-over --accept-loss", AwaitStatus(machines, 2, "may have the only copy"));
        Assert.Contains("would be held up", machines.Type(2, "import --cut-over --dry-run", exitCode: 1));
        machines.Type(2, "import --cut-over --dry-run --accept-loss");
        Assert.Contains("\nhexad import --cut-over --accept-loss", machines.Type(2, "import --cut-over", exitCode: 1));
        machines.Type(2, "import --cut-over --accept-loss");
        Assert.Equal("3", machines.Type(2, "cli incr b"));
    });

    [Fact, Trait("length", "long")]
    public void A_cut_over_that_is_called_off_leaves_the_source_open_and_the_copy_following() => Play(static machines =>
    {
        OldServers source = Prepare(machines);
        string? step = null;
        bool isAtStep = false;
        machines.World.HexadStarted += tool => tool.BeforeSend = tool.Arguments is not ["service", "import", ..] ? null : (_, bytes) =>
        {
            if (step is null || bytes.AsSpan().IndexOf(Encoding.ASCII.GetBytes(step)) < 0) return;
            (step, isAtStep) = (null, true);
            Ambient.Sleep(60_000);
        };
        machines.Type(1, $"import {source.Url}");
        Assert.Contains("no order", machines.Type(2, "import --call-off", exitCode: 1));
        foreach (string next in (string[])["SCAN", "LTRIM"])
        {
            (step, isAtStep) = (next, false);
            VirtualTool order = machines.Begin(3, "import --cut-over");
            Until(() => isAtStep);
            if (next == "SCAN") Until(() => order.Output.Contains("comparing, 0 of 1 keys", StringComparison.Ordinal));
            machines.Type(2, "import --call-off");
            Assert.Null(source.Refusal());
            Until(() => order.ExitCode == 1);
            source.Call("INCR", "a");
        }

        machines.Type(2, "import --cut-over");
        Assert.Equal("4", machines.Type(1, "cli incr a"));
        Assert.Contains("is open", machines.Type(2, "import --call-off", exitCode: 1));
    });

    [Fact, Trait("length", "long")]
    public void A_source_at_a_loopback_address_stays_with_its_machine_and_its_copy_outlives_both() => Play(static machines =>
    {
        Form(machines, 1, "create");
        foreach (int number in (int[])[1, 2, 3])
        {
            new VirtualMachine(machines[number]).Install("port 7000\nbind 127.0.0.1\nprotected-mode no\nrepl-diskless-sync-delay 0");
            machines.Type(number, $"cli -h 127.0.0.1 -p 7000 --wait 5 set a {number}");
        }

        Assert.Contains("Only this machine", machines.Type(1, "import redis://127.0.0.1:7000"));
        machines[1].PowerFailure();
        Ambient.Sleep(20_000);
        Assert.Contains("hexad import --cut-over --accept-loss", AwaitStatus(machines, 2, "Only 10.1.0.1 can read"));
        machines.Type(2, "import --cut-over --accept-loss");
        Assert.Equal("2", machines.Type(2, "cli incr a"));
        Assert.All((int[])[2, 3], number => Assert.Equal($"{number + 1}", machines.Type(number, "cli -h 127.0.0.1 -p 7000 incr a")));
    });

    [Fact, Trait("length", "long")]
    public void A_file_and_a_scan_open_the_cluster_by_themselves_unless_the_source_changes() => Play(static machines =>
    {
        OldServers source = Prepare(machines);
        source.Call("SAVE");
        machines[2].Disk.Place("/old.rdb", source.Machines[0].Read("dump.rdb"));
        machines.Type(2, "import /old.rdb");
        Assert.Equal("2", machines.Type(1, "cli incr a"));
        machines.Type(2, "import /old.rdb", exitCode: 1);
        Assert.Contains("had no cut-over", machines.Type(2, "import --cut-over", exitCode: 1));
        machines.Type(1, "cli flushall");
        Assert.Contains("imports nothing", machines.Type(2, "import", exitCode: 1));

        bool isWriting = true;
        machines.World.HexadStarted += tool => tool.BeforeSend = tool.Arguments is not ["service", "import", ..] ? null : (_, bytes) =>
        {
            if (isWriting && bytes.AsSpan().IndexOf("DUMP"u8) >= 0) source.Call("INCR", "b");
        };
        Assert.Contains("copy again: hexad import", machines.Type(1, $"import {source.Url} --scan", exitCode: 1));
        Assert.Contains("import-stuck", machines.Type(3, "status --json", exitCode: 1));
        isWriting = false;
        machines.Type(3, "import");
        Assert.Equal(source.Call("GET", "b").Text, machines.Type(1, "cli getdel b"));
    });

    [Theory, Trait("length", "long")]
    [InlineData("EVAL", false)]
    [InlineData("KILL", true)]
    public void The_service_ends_a_cut_over_of_the_cluster_tool_whose_machine_is_lost(string step, bool opens) => Play(machines =>
    {
        OldServers source = Prepare(machines);
        string import = $"cli --cluster import --cluster-from {source.Url}";
        VirtualTool follower = machines.Begin(1, $"{import} --cluster-follow");
        Until(() => follower.Output.Contains("Lag:", StringComparison.Ordinal));
        bool hasClosed = false, isAtStep = false;
        machines.Begin(1, $"{import} --cluster-cut-over").BeforeSend = (_, bytes) =>
        {
            hasClosed |= bytes.AsSpan().IndexOf("1000000"u8) >= 0;
            isAtStep |= hasClosed && bytes.AsSpan().IndexOf(Encoding.ASCII.GetBytes(step)) >= 0;
            if (isAtStep) Ambient.Sleep(60_000);
        };
        Until(() => isAtStep);
        machines[1].PowerFailure();
        Assert.Contains("NOREPLICAS", source.Refusal());
        Until(() => opens ? !HasLogin(machines, 2) : source.Refusal() is null);
        Assert.StartsWith(opens ? "2" : "READONLY", machines.Type(2, "cli incr a"));
        Assert.Equal(opens, source.Refusal() is not null);
    });

    [Fact, Trait("length", "long")]
    public void The_backup_and_the_standby_follow_an_import_and_its_cancellation() => Play(static machines =>
    {
        OldServers source = Prepare(machines);
        Form(machines, 4, $"create --standby-of {machines.Type(1, "token")}");
        machines.Type(1, "backup /var/backups/hexad");
        Assert.Contains("is a standby", machines.Type(4, $"import {source.Url}", exitCode: 1));
        machines.Type(2, $"import {source.Url}");
        Until(() => machines.Type(4, "cli keys *") == "a");
        Assert.EndsWith("1 problem", machines.Type(1, "status", exitCode: 1));
        machines.Type(3, "import --cancel", exitCode: 1);
        machines.Type(3, "import --cancel --yes");
        Until(() => machines.Type(4, "cli dbsize") == "0");

        machines.Type(2, $"import {source.Url}");
        source.Call("INCR", "a");
        machines.Type(2, "import --cut-over");
        Until(() => machines.Type(4, "cli get a") == "2");
        Assert.False(HasLogin(machines, 4));
        machines.Type(1, "cli flushall");
        machines.Type(1, "restore --before-flush --yes");
        Assert.Equal("2", machines.Type(1, "cli get a"));
        machines.Type(1, "status --wait 60");
    });

    [Fact, Trait("length", "long")]
    public void A_cut_over_and_its_dry_run_name_the_reason_for_waiting() => Play(static machines =>
    {
        OldServers source = Prepare(machines);
        var replica = new OldServers(machines.World, ["10.2.0.2"]);
        replica.Call("REPLICAOF", "10.2.0.1", $"{Machine.Port}");
        Until(() => replica.Call("GET", "a").Text == "1");
        machines.Type(1, $"import {source.Url}");
        machines.Type(1, "import --cut-over --dry-run");
        replica.Call("REPLICAOF", "NO", "ONE");
        AwaitStatus(machines, 1, "are primaries");
        Assert.Contains("are primaries", machines.Type(1, "import --cut-over --dry-run", exitCode: 1));
        VirtualTool order = machines.Begin(2, "import --cut-over --no-compare");
        Until(() => order.Output.Contains("are primaries", StringComparison.Ordinal));
        replica.Machines[0].Disable();
        Until(() => order.ExitCode == 0);
    });

    [Fact, Trait("length", "long"), Trait("stage", "soak")]
    public void A_cluster_with_too_few_databases_imports_after_the_advised_change() => Play(static machines =>
    {
        Form(machines, 1, "create --sharded --replicas 1");
        var source = new OldServers(machines.World, ["10.2.0.1"], "databases 32");
        source.Call("SET", "a", "1");
        source.Call("MOVE", "a", "20");
        Assert.Matches("'cluster-databases 21' to common.conf.*service restart", machines.Type(1, $"import {source.Url}", exitCode: 1));
        foreach (int number in (int[])[1, 2, 3])
        {
            string file = $"{Root}/common.conf";
            machines[number].Disk.Place(file, [.. machines[number].Disk.Peek(file)!, .. "cluster-databases 21\n"u8]);
            machines.Type(number, "service restart");
        }

        machines.Type(1, "status --wait 60");
        machines.Type(1, $"import {source.Url}");
        Assert.Equal("1", machines.Type(2, "cli -n 20 get a"));
    });

    private static OldServers Prepare(SimulatedMachines machines)
    {
        Form(machines, 1, "create");
        var source = new OldServers(machines.World, ["10.2.0.1"]);
        source.Call("SET", "a", "1");
        return source;
    }

    private static void Form(SimulatedMachines machines, int first, string init)
    {
        machines.Type(first, init);
        for (int number = first + 1; number < first + 3; number++) machines.Type(number, $"join {machines.Type(first, "token")}");
        machines.Type(first, "status --wait 60");
    }

    private static bool HasLogin(SimulatedMachines machines, int number) => machines[number].Disk.List($"{Root}/secrets")
        .Any(name => Encoding.UTF8.GetString(machines[number].Disk.Peek($"{Root}/secrets/{name}")!).Contains(OldServers.Password));

    private static string AwaitStatus(SimulatedMachines machines, int number, string text)
    {
        string status = "";
        Assert.True(Polling.Until(() => (status = machines.Type(number, "status", exitCode: 1)).Contains(text), 60_000, 2000), status);
        return status;
    }

    private static void Until(Func<bool> holds) => Assert.True(Polling.Until(holds, 60_000, 250));
}
