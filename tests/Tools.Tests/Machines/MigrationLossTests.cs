using System.Text;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>Each state in which an import or an export would lose data. It goes on by the printed command, or at a terminal.</summary>
[Trait("length", "long")]
public sealed class MigrationLossTests
{
    private const string Url = "redis://10.2.0.1 --password-file /password";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Tries(LossCode.TargetOverwritten, LossCode.TargetKeepsKeys, LossCode.TargetLacksData,
        LossCode.WritesNotExported, LossCode.TargetEvicts)]
    public void An_export_changes_no_target_without_consent(bool answers) => Play(machines =>
    {
        OldServers old = Prepare(machines, "databases 2");
        machines.Type(1, "cli set a new");
        Accept($"export {Url}", LossCode.TargetOverwritten, "--replace");
        old.Call("RPUSH", "payments", "finished");
        Accept($"export {Url} --replace", LossCode.TargetKeepsKeys, "--keep-other-keys");
        old.Call("ACL", "SETUSER", "default", "-scan");
        Accept($"export {Url} --replace", LossCode.TargetKeepsKeys, "--keep-other-keys");
        old.Call("ACL", "SETUSER", "default", "+scan");
        Assert.Equal(1, old.Call("EXISTS", "payments").Integer);
        Assert.Contains("add --exact instead", machines.Type(1, $"export {Url} --replace", exitCode: 1));
        machines.Type(1, $"export {Url} --replace --exact --yes");
        Assert.Equal(0, old.Call("EXISTS", "payments").Integer);

        machines.Type(1, "cli -n 5 set far 1");
        Accept($"export {Url} --replace", LossCode.TargetLacksData, "--accept-loss");
        machines.Type(1, "cli -n 5 del far");
        VirtualTool writer = machines.Begin(2, "cli -r -1 -i 0.001 incr count");
        Ambient.Sleep(500);
        Accept($"export {Url} --replace", LossCode.WritesNotExported, "--snapshot");
        machines.Type(1, "export /dump.rdb");
        writer.Kill();

        byte[] dump = machines[1].Disk.Peek("/dump.rdb")!;
        machines.Type(1, "cli set b 1");
        GoOn(new(machines, 1, "export /dump.rdb", LossCode.TargetOverwritten, "--replace")
        {
            IsUnchanged = () => Assert.Equal(dump, machines[1].Disk.Peek("/dump.rdb")),
        }, answers);
        Assert.NotEqual(dump, machines[1].Disk.Peek("/dump.rdb"));

        machines.Type(1, "cli -e setrange large 4000000 x");
        old.Call("CONFIG", "SET", "maxmemory", $"{InfoText.Number(old.Call("INFO").Text, "used_memory") + 2_000_000}");
        old.Call("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
        GoOn(new(machines, 1, $"export {Url} --replace", LossCode.TargetEvicts, "--allow-eviction")
        {
            IsUnchanged = () => Assert.Equal(0, old.Call("EXISTS", "b").Integer),
        }, answers);

        void Accept(string command, LossCode code, string option)
        {
            old.Call("SET", "a", "old");
            GoOn(new(machines, 1, command, code, option) { IsUnchanged = () => Assert.Equal("old", old.Call("GET", "a").Text) }, answers);
            Assert.Equal("new", old.Call("GET", "a").Text);
        }
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Tries(LossCode.ImportObstacle, LossCode.SourceNotFollowed, LossCode.SourceWrites)]
    public void An_import_begins_no_lossy_copy_without_consent(bool answers) => Play(machines =>
    {
        OldServers old = Prepare(machines, "");
        machines.Type(1, "cli ft.create own schema title text");
        GoOn(new(machines, 1, $"import {Url} --scan", LossCode.ImportObstacle, "--force")
        {
            IsUnchanged = () => Assert.Equal("own", machines.Type(1, "cli ft._list")),
        }, answers);
        machines.Type(1, "cli -e flushall");

        old.Call("ACL", "SETUSER", "default", "-psync");
        Accept($"import {Url}", LossCode.SourceNotFollowed, "--scan");
        bool isWriting = true;
        Task writer = Ambient.Spawn(() =>
        {
            for (; isWriting; Ambient.Sleep(2)) old.Call("INCR", "count");
        });
        Accept($"import {Url} --scan", LossCode.SourceWrites, "--accept-loss");
        isWriting = false;
        Ambient.Wait(writer);

        void Accept(string command, LossCode code, string option)
        {
            GoOn(new(machines, 1, command, code, option) { IsUnchanged = () => Assert.Equal("0", machines.Type(1, "cli del a")) }, answers);
            Assert.Equal("2", machines.Type(1, "cli incr a"));
            machines.Type(1, "cli -e flushall");
        }
    });

    [Fact]
    [Tries(LossCode.ImportObstacle)]
    public void An_import_leaves_no_function_and_no_compaction_rule_behind_without_consent() => Play(static machines =>
    {
        OldServers old = Prepare(machines, "", "create --sharded");
        old.Call("FUNCTION", "LOAD", "#!lua name=one\nredis.register_function('f', function() return 1 end)");
        old.Call("ACL", "SETUSER", "default", "-function|list");
        Assert.Contains("1 function libraries", Trial().RefuseAndFollow());
        machines.Type(1, "cli -e flushall");

        old.Call("FUNCTION", "FLUSH");
        foreach (string series in (string[])["raw", "hourly"]) old.Call("TS.CREATE", series);
        old.Call("TS.CREATERULE", "raw", "hourly", "AGGREGATION", "avg", "3600000");
        Assert.Contains("compaction rule", Trial().RefuseAndFollow());

        LossTrial Trial() => new(machines, 1, $"import {Url} --scan", LossCode.ImportObstacle, "--force")
        {
            IsUnchanged = () => Assert.Equal("0", machines.Type(1, "cli dbsize")),
        };
    });

    [Fact]
    public void The_definitions_that_a_rehearsal_has_left_need_no_consent() => Play(static machines =>
    {
        OldServers old = Prepare(machines, "");
        old.Call("FUNCTION", "LOAD", "#!lua name=one\nredis.register_function('f', function() return 1 end)");
        old.Call("FT.CREATE", "docs", "SCHEMA", "title", "TEXT");
        machines.Type(1, $"import {Url} --scan");
        machines.Type(1, "export /dump.rdb");
        machines.Type(1, "cli -e del a");
        foreach (string source in (string[])[Url, "/dump.rdb"])
            Assert.Contains("the index docs, the library one", machines.Type(1, $"import {source} --dry-run"));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Tries(LossCode.SourceStaysOpen, LossCode.OnlyCopy, LossCode.SourceLost)]
    public void An_import_ends_in_no_loss_without_consent(bool answers) => Play(machines =>
    {
        OldServers old = Prepare(machines, "");
        machines.Type(1, $"import {Url}");
        old.Call("ACL", "SETUSER", "default", "-config|set");
        Accept("import --cut-over", LossCode.SourceStaysOpen, "2");

        machines.Type(1, "cli -e flushall");
        ImportAndLoseSource();
        // The worker then only waits for its source.
        old.Machines[0].Disable();
        Ambient.Sleep(30_000);
        Assert.Contains("--accept-loss", machines.Type(2, "import --cancel --yes", exitCode: 1));
        old.Machines[0].Enable();
        Ambient.Sleep(10_000);
        Accept("import --cancel", LossCode.OnlyCopy, "1");

        machines.Type(1, "cli -e flushall");
        ImportAndLoseSource();
        Accept("import --cut-over", LossCode.SourceLost, "2");

        void ImportAndLoseSource()
        {
            old.Call("SET", "a", "1");
            machines.Type(1, $"import {Url}");
            old.Machines[0].Disable();
            old.Machines[0].Enable();
            Assert.True(Polling.Until(() => machines.Type(1, "status", exitCode: 1).Contains("may have the only copy"), 60_000, 2000));
        }

        void Accept(string command, LossCode code, string count)
        {
            GoOn(new(machines, 2, command, code, "--accept-loss")
            {
                IsUnchanged = () => Assert.Equal(("1", true), (machines.Type(1, "cli get a"), machines.Type(1, "cli del a") is ['R', ..])),
            }, answers);
            Assert.Equal(count, machines.Type(1, "cli incr a"));
        }
    });

    [Theory]
    [InlineData("")]
    [InlineData(" --scan")]
    public void The_listeners_of_the_source_and_of_the_cluster_get_their_events_after_an_import(string flag) => Play(machines =>
    {
        OldServers old = Prepare(machines, "notify-keyspace-events Ex");
        machines.Type(1, "cli -e config set notify-keyspace-events Kl");
        machines.Type(1, $"import {Url}{flag}");
        if (flag == "") machines.Type(1, "import --cut-over");
        VirtualTool listener = machines.Begin(2, "cli subscribe __keyevent@0__:expired __keyspace@0__:jobs");
        Ambient.Sleep(500);
        machines.Type(1, "cli -e set session 1 px 10");
        machines.Type(1, "cli -e rpush jobs 1");
        Assert.True(Polling.Until(() => listener.Output.Contains("session") && listener.Output.Contains("rpush"), 5000), listener.Output);
        Assert.Equal("xE", old.Call("CONFIG", "GET", "notify-keyspace-events").Elements[1].Text);
    });

    [Fact, Trait("stage", "soak")]
    public void A_region_of_several_shards_whose_standby_has_taken_over_is_exported_to_a_file_without_an_option() => Play(static machines =>
    {
        machines.Form();
        machines.Type(1, "cli -e mset a 1 b 2 c 3");
        machines.Type(4, $"create --standby-of {machines.Type(1, "token")}");
        for (int number = 5; number <= 6; number++) machines.Type(number, $"join {machines.Type(4, "token")}");
        machines.Type(4, "status --wait 120");
        machines.Type(4, "promote --yes");
        Ambient.Sleep(15_000);
        machines.Type(1, "cli -e del none", exitCode: 1);
        Assert.Contains("Exported 3 keys", machines.Type(1, "export /dump.rdb"));
    });

    private static void GoOn(LossTrial trial, bool answers) =>
        Assert.DoesNotContain("[ERR]", answers ? trial.RefuseAndAnswer() : trial.RefuseAndFollow());

    private static OldServers Prepare(SimulatedMachines machines, string options, string setup = "create")
    {
        OperationFaults.Form(machines, setup);
        machines[1].Disk.Place("/password", Encoding.ASCII.GetBytes(OldServers.Password));
        var old = new OldServers(machines.World, ["10.2.0.1"], options);
        old.Call("SET", "a", "1");
        return old;
    }
}
