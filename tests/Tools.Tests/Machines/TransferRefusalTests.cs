using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

using Operation = Hexad.Control.Operation;

namespace Hexad.Tools.Tests;

/// <summary>The verbs import and export leave no definition, setting or open server behind without consent.</summary>
[Trait("length", "long")]
public sealed class TransferRefusalTests
{
    private const string Url = "redis://10.2.0.1 --password-file /password";

    [Fact]
    public void An_export_leaves_no_stale_definition_at_its_target() => Play(static machines =>
    {
        OperationFaults.Form(machines, "create");
        OldServers old = AddServer(machines);
        machines.Type(1, "cli set a 1");
        old.Call("FT.CREATE", "docs", "SCHEMA", "n", "NUMERIC");
        Accept(LossCode.TargetKeepsKeys, "--keep-other-keys");
        machines.Type(1, "cli ft.create docs schema title text");
        Accept(LossCode.TargetOverwritten, "--replace");
        old.Call("FUNCTION", "LOAD", "#!lua name=one\nredis.register_function('f', function() return 1 end)");
        Accept(LossCode.TargetKeepsKeys, "--keep-other-keys");

        void Accept(LossCode code, string option)
        {
            new LossTrial(machines, 1, $"export {Url}", code, option) { IsUnchanged = () => Assert.Equal(0, old.Call("DBSIZE").Integer) }
                .RefuseAndAnswer();
            Assert.Equal(1, old.Call("DEL", "a").Integer);
        }
    });

    [Fact]
    public void An_export_waits_for_a_restore_and_does_not_pass_a_failed_one() => Play(static machines =>
    {
        var scene = new OperationScene(machines);
        var restore = new Operation("half", OperationKind.Restore) { Place = OperationPlace.Terminal, RenewedUnixMs = Ambient.UnixMs };
        scene.Store(restore);
        VirtualTool export = machines.Begin(1, "export /dump.rdb");
        OperationFaults.Until(() => export.ExitCode is not null || export.Output.Contains("Waiting until", StringComparison.Ordinal));
        scene.Store(restore with { State = OperationState.Failed, Stage = "keys" });
        Assert.Contains("operations half --dismiss", AssertExit(1, export));
        Assert.Contains("operations half --dismiss", machines.Type(1, "cli --cluster export 10.1.0.1:6380 /dump.rdb", exitCode: 1));
        Assert.Null(machines[1].Disk.Peek("/dump.rdb"));
        machines.Type(1, "operations half --dismiss --yes");

        export = machines.Begin(1, "export /dump.rdb");
        export.BeforeSend = (_, request) =>
        {
            if (request.AsSpan().IndexOf("SYNC"u8) < 0) return;
            export.BeforeSend = null;
            scene.Store(restore with { RenewedUnixMs = Ambient.UnixMs });
        };
        Assert.Contains("is under way", AssertExit(1, export));
        scene.Store(restore with { State = OperationState.Done });
        machines.Type(1, "export /dump.rdb");
    });

    [Fact]
    public void An_import_does_not_begin_without_the_settings_that_it_was_asked_for() => Play(static machines =>
    {
        OperationFaults.Form(machines, "create");
        OldServers old = AddServer(machines);
        old.Call("SET", "a", "1");
        old.Call("ACL", "SETUSER", "default", "-acl|list");
        new LossTrial(machines, 1, $"import {Url} --with-settings", LossCode.ImportObstacle, "--force")
        {
            IsUnchanged = () => Assert.Equal("0", machines.Type(1, "cli del a")),
        }.RefuseAndFollow();
    });

    [Fact]
    public void Nor_does_a_running_one_go_on_without_them() => Play(static machines =>
    {
        OperationFaults.Form(machines, "create");
        AddServer(machines).Call("ACL", "SETUSER", "default", "-acl|list");
        machines.Type(1, $"import {Url}");
        Assert.Contains("--force", machines.Type(1, $"import {Url} --with-settings", exitCode: 1));
        machines.Type(1, $"import {Url} --with-settings --force");
    });

    [Theory]
    [InlineData("ACL SETUSER default -config|set")]
    [InlineData("CONFIG SET requirepass other")]
    [InlineData("CONFIG SET replica-read-only no")]
    public void A_cut_over_leaves_no_replica_of_the_source_open(string cause) => Play(machines =>
    {
        (OldServers old, OldServers replica) = ImportWithReplica(machines);
        replica.Call(cause.Split(' '));
        new LossTrial(machines, 2, "import --cut-over", LossCode.SourceStaysOpen, "--accept-loss")
        {
            IsUnchanged = () => Assert.Null(old.Refusal()),
        }.RefuseAndFollow();
        Assert.Equal("2", machines.Type(1, "cli incr a"));
    });

    [Fact]
    public void A_replica_that_becomes_unclosable_in_the_pause_gives_the_same_refusal() => Play(static machines =>
    {
        var worker = new WorkerHooks(machines);
        (OldServers old, OldServers replica) = ImportWithReplica(machines);
        worker.Before("closing ", _ => replica.Call("ACL", "SETUSER", "default", "-config|set"));
        Assert.EndsWith("\nhexad import --cut-over --accept-loss", machines.Type(2, "import --cut-over", exitCode: 1));
        Assert.Null(old.Refusal());
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replica_that_stays_open_after_the_opening_is_reported_until_that_is_accepted(bool killsWorker) => Play(machines =>
    {
        var worker = new WorkerHooks(machines);
        (_, OldServers replica) = ImportWithReplica(machines);
        worker.Before("opening ", _ => replica.Call("CLIENT", "KILL", "TYPE", "normal"));
        if (killsWorker) worker.Before("stage done", static tool => tool.Kill());
        string output = machines.Type(2, "import --cut-over", exitCode: 1);
        Assert.Contains("10.2.0.2:6379 may still accept writes", output);
        if (!killsWorker) Assert.Matches("(?s)CONFIG SET min-replicas-to-write 0.*Give the clients its address", output);
        Assert.Equal("2", machines.Type(1, "cli incr a"));
        Assert.Contains("is open, but 10.2.0.2:6379", machines.Type(2, "import --cut-over", exitCode: 1));

        machines.Type(3, "status --wait 60");
        machines.Type(3, "import --accept-loss --dry-run");
        Assert.Contains("hexad import --accept-loss", machines.Type(3, "status", exitCode: 1));
        machines.Type(3, "import --accept-loss");
        machines.Type(3, "status");
        machines.Type(2, "import --cut-over");
    });

    [Theory]
    [InlineData("SUBSCRIBE")]
    [InlineData("PSUBSCRIBE")]
    public void A_source_that_hides_its_notifications_is_refused_if_it_has_had_subscribers(string command) => Play(machines =>
    {
        OperationFaults.Form(machines, "create");
        OldServers old = AddServer(machines);
        old.Call("SET", "a", "1");
        old.Call("ACL", "SETUSER", "default", "-config|get");
        machines.Type(1, $"import {Url} --scan --dry-run");
        old.Call(command, "__keyevent@0__:expired");
        Assert.Contains("CONFIG SET notify-keyspace-events", machines.Type(1, $"import {Url} --scan", exitCode: 1));
        machines.Type(1, "cli -e config set notify-keyspace-events Ex");
        machines.Type(1, $"import {Url} --scan");
    });

    [Fact]
    public void A_scan_does_not_take_hidden_indexes_for_none() => Play(static machines =>
    {
        OperationFaults.Form(machines, "create");
        OldServers old = AddServer(machines);
        old.Call("ACL", "SETUSER", "default", "-ft._list", "-ft._definitions");
        machines.Type(1, $"import {Url} --scan --dry-run");
        old.Call("FT.CREATE", "docs", "SCHEMA", "n", "NUMERIC");
        Assert.Matches("(?s)No search index is copied.*--force", machines.Type(1, $"import {Url} --scan", exitCode: 1));
    });

    [Theory]
    [InlineData("-ft._list", "FT.CREATE", "docs", "SCHEMA", "n", "NUMERIC")]
    [InlineData("-function|list", "FUNCTION", "LOAD", "#!lua name=one\nredis.register_function('f', function() return 1 end)")]
    public void An_export_does_not_take_hidden_definitions_for_none(string rule, params string[] definition) => Play(machines =>
    {
        OperationFaults.Form(machines, "create");
        OldServers old = AddServer(machines);
        old.Call("ACL", "SETUSER", "default", rule);
        machines.Type(1, $"export {Url}");
        Assert.False(old.Call(definition).IsError);
        machines.Type(1, "cli set a 1");
        new LossTrial(machines, 1, $"export {Url}", LossCode.TargetKeepsKeys, "--keep-other-keys")
        {
            IsUnchanged = () => Assert.Equal(0, old.Call("DBSIZE").Integer),
        }.RefuseAndFollow();
    });

    private static (OldServers Primary, OldServers Replica) ImportWithReplica(SimulatedMachines machines)
    {
        OperationFaults.Form(machines, "create");
        OldServers old = AddServer(machines), replica = new(machines.World, ["10.2.0.2"]);
        old.Call("SET", "a", "1");
        replica.Call("REPLICAOF", "10.2.0.1", $"{Machine.Port}");
        OperationFaults.Until(() => replica.Call("GET", "a").Text == "1");
        machines.Type(1, $"import {Url}");
        return (old, replica);
    }

    private static OldServers AddServer(SimulatedMachines machines)
    {
        machines[1].Disk.Place("/password", Encoding.ASCII.GetBytes(OldServers.Password));
        return new OldServers(machines.World, ["10.2.0.1"]);
    }

    // Acts once, before a worker of the import sends a request with a text.
    private sealed class WorkerHooks
    {
        private readonly Dictionary<string, Action<VirtualTool>> _actions = [];

        public WorkerHooks(SimulatedMachines machines) => machines.World.HexadStarted += tool =>
        {
            if (tool.Arguments is ["service", "import", ..]) tool.BeforeSend = (_, bytes) => Act(tool, Encoding.Latin1.GetString(bytes));
        };

        public void Before(string text, Action<VirtualTool> action) => _actions[text] = action;

        private void Act(VirtualTool tool, string request)
        {
            if (_actions.Keys.FirstOrDefault(request.Contains) is { } text && _actions.Remove(text, out var action)) action(tool);
        }
    }
}
