using System;

using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Life;

using Xunit;

using static Hexad.Tools.Tests.OperationFaults;
using static Hexad.Tools.Tests.SimulatedMachines;

using Operation = Hexad.Control.Operation;

namespace Hexad.Tools.Tests;

/// <summary>A verb fails to read the operations while a restore runs, for which it has to wait.</summary>
[Trait("length", "long")]
public sealed class UnreadOperationTests
{
    [Fact]
    public void A_verb_repeats_the_read_and_changes_nothing_without_it() => Play(static machines =>
    {
        var scene = new OperationScene(machines);
        var source = new OldServers(machines.World, ["10.2.0.1"]);
        scene.Submit(1, OperationKind.Restore, "/dump", static _ => Polling.Until(static () => false, 900_000, 1000) ? 0 : 1);
        Until(() => machines.Type(2, "operations").Contains("running"));
        foreach (string command in (string[])["key-groups add shop=cart:", "export /data.rdb"])
        {
            VirtualTool verb = FailingReads(machines.Begin(2, command), static read => read == 0);
            Until(() => verb.ExitCode is not null || verb.Output.Contains("Waiting until"));
            Assert.Contains("Waiting until the restore", verb.Output);
            verb.Kill();
        }

        Assert.Contains("cannot be read", AssertExit(1, FailingReads(machines.Begin(2, "key-groups add shop=cart:"), static _ => true)));

        // The first read of an import only looks for a reason to refuse.
        VirtualTool import = FailingReads(machines.Begin(2, $"import {source.Url}"), static read => read > 0);
        Assert.Contains("cannot be read", AssertExit(1, import));
    });

    [Fact]
    public void Work_that_needs_no_record_does_not_overtake_that_of_a_service() => Play(static machines =>
    {
        var scene = new OperationScene(machines);
        scene.Store(new Operation("far", OperationKind.Restore) { Place = OperationPlace.OneMachine, Owner = "10.1.0.6" });
        Until(() => machines.Type(2, "cli -p 6380 cluster facts copy operation:").Contains("far"));
        VirtualTool rival = FailingReads(scene.Submit(2, OperationKind.Switch, "east", static _ => 0), static _ => true);
        Assert.Contains("The restore far on 10.1.0.6 goes on", AssertExit(1, rival));
    });

    // The node refuses the chosen ones of the committed reads, which are counted from 0.
    private static VirtualTool FailingReads(VirtualTool verb, Func<int, bool> fails)
    {
        int readCount = 0;
        verb.AlterSent = bytes =>
            bytes.AsSpan().IndexOf("\nGET\r\n$9\r\noperation\r"u8) >= 0 && fails(readCount++) ? [.. "CLUSTER FACTS NONE\r\n"u8] : bytes;
        return verb;
    }
}
