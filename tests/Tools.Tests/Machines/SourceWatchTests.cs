using System;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>The source of an import cannot store that the cut-over has closed it, and restarts.</summary>
[Trait("length", "long")]
public sealed class SourceWatchTests
{
    private const string Entry = "manager-closed-servers";
    private const int ManyLooksMs = 12_000;

    [Theory]
    [InlineData("create", true)]
    [InlineData("create --sharded --replicas 1", false)]
    public void It_is_closed_after_each_restart_with_its_data_until_the_rollback(string setup, bool keepsHistory) => Play(machines =>
    {
        OldServers old = CutOver(machines, setup);
        if (keepsHistory) machines.Type(1, "cli del a b c");
        else old.Call("DEBUG", "CHANGE-REPL-ID");
        Assert.Contains("is kept closed", machines.Type(1, "export /copy.rdb"));
        Restart(old, "SAVE");
        Until(() => old.Refusal() is not null);
        machines[1].PowerFailure();
        Ambient.Sleep(20_000);
        Restart(old, "SAVE");
        Until(() => old.Refusal() is not null);

        machines.Type(2, "cli -e set new 1");
        old.Call("CONFIG", "SET", "min-replicas-to-write", "0");
        machines.Type(2, $"export {old.Url} --exact --yes");
        Restart(old, "SAVE");
        AssertReleased(machines, old);
        Assert.Equal("1", old.Call("GET", "new").Text);
    });

    [Theory]
    [InlineData("reopened")]
    [InlineData("restarted and reopened")]
    [InlineData("empty")]
    [InlineData("other data")]
    [InlineData("a day later")]
    [InlineData("exported to")]
    [InlineData("in use for long", Traits = ["stage", "soak"])]
    public void It_stays_open_if_it_is(string state) => Play(machines =>
    {
        OldServers old = CutOver(machines, "create");
        VirtualMachine[] cluster = [.. Enumerable.Range(1, 3).Select(number => new VirtualMachine(machines[number]))];
        if (state == "exported to") machines.Type(2, $"export /dump.rdb --for {old.Url}");
        if (state == "a day later")
        {
            string[] lines = machines.Type(2, $"cli cluster facts get {Entry}").Split('\n')[1..];
            Assert.InRange(CNumber.Integer(lines[0]["until ".Length..]) - Ambient.UnixMs, 23 * 3_600_000, 24 * 3_600_000);
            string[] ended = ["cli", "-e", "cluster", "facts", "amend", "set", Entry, $"until {Ambient.UnixMs}\n{lines[1]}"];
            AssertExit(0, machines.World.StartHexad(machines[2], ended, Stream.Null));
            Ambient.Sleep(2000);
        }

        Action mend = machines.World.Cut([.. cluster], old.Machines);
        if (state != "reopened") Restart(old, state is "empty" or "other data" ? "NOSAVE" : "SAVE");
        if (state == "other data") old.Call("MSET", "a", "1", "v", "1", "w", "1", "x", "1", "y", "1", "z", "1");
        if (state.EndsWith("reopened", StringComparison.Ordinal)) old.Call("CONFIG", "SET", "min-replicas-to-write", "0");
        if (state == "in use for long") Ambient.Sleep(11 * 60_000);
        mend();
        AssertReleased(machines, old);
    });

    private static OldServers CutOver(SimulatedMachines machines, string setup)
    {
        OperationFaults.Form(machines, setup);
        var old = new OldServers(machines.World, ["10.2.0.1"], "enable-debug-command yes");
        old.Call("MSET", "a", "1", "b", "2", "c", "3");
        old.Call("ACL", "SETUSER", "default", "-config|rewrite");
        machines.Type(1, $"import {old.Url}");
        machines.Type(1, "import --cut-over");
        Ambient.Sleep(ManyLooksMs);
        return old;
    }

    private static void Restart(OldServers old, string saving)
    {
        string run = RunOf(old)!;
        old.Call("SHUTDOWN", saving, "NOW");
        Until(() =>
        {
            old.Machines[0].Start();
            return RunOf(old) is { } now && now != run;
        });
    }

    private static string? RunOf(OldServers old) => InfoText.Field(old.Call("INFO").Text, "run_id");

    private static void AssertReleased(SimulatedMachines machines, OldServers old)
    {
        Ambient.Sleep(ManyLooksMs);
        Assert.Null(old.Refusal());
        Until(() => !machines[2].Disk.List($"{Root}/secrets").Any(static name => name.StartsWith("import-", StringComparison.Ordinal)));
    }

    private static void Until(Func<bool> holds) => Assert.True(Polling.Until(holds, 30_000, 250));
}
