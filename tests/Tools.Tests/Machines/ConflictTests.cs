using System;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Life;
using Hexad.Machines;

using Xunit;

using static Hexad.Tools.Tests.OperationFaults;
using static Hexad.Tools.Tests.SimulatedMachines;

using Operation = Hexad.Control.Operation;

namespace Hexad.Tools.Tests;

public sealed class ConflictTests
{
    private static readonly OperationKind[] Kinds = Enum.GetValues<OperationKind>();

    [Fact]
    public void Each_kind_has_a_row_and_only_these_refuse()
    {
        const string Sizes = "MemoryGrowth ReplicaChange Reshard Shrink";
        string[] expected =
        [
            "Succession: Join Drain Division", "MemoryGrowth: Division", "ReplicaChange: Join Drain Division",
            "Reshard: Join Drain Division StandbyCopy Import", "Shrink: Join Drain Division Rebalance SlotHold StandbyCopy Import",
            $"Division: Drain {Sizes} Division Import", $"Rebalance: Join Drain {Sizes} Division Rebalance SlotHold ManualChange",
            "Import: Reshard Division",
        ];
        Assert.Equal(expected,
            from wanted in Kinds
            from running in Kinds
            where Conflicts.Between(running, wanted) == Conflict.Refuse
            group running by wanted into row
            select $"{row.Key}: {string.Join(' ', row)}");
    }

    [Theory]
    [InlineData(OperationKind.Recovery)]
    [InlineData(OperationKind.Promotion)]
    [InlineData(OperationKind.Theft)]
    [InlineData(OperationKind.Join)]
    public void Nothing_holds_up_an_emergency(OperationKind wanted) =>
        Assert.All(Kinds, running => Assert.Equal(Conflict.None, Conflicts.Between(running, wanted)));

    [Fact, Trait("length", "long")]
    [Tries(LossCode.OperationDisturbed)]
    public void Every_ordered_pair_of_kinds_goes_on_asks_waits_or_is_refused_as_the_table_says() => Play(static machines =>
    {
        var scene = new OperationScene(machines);
        foreach (OperationKind running in Kinds)
        {
            var first = new Operation("first", running) { Place = OperationPlace.Terminal, RenewedUnixMs = Ambient.UnixMs };
            scene.Store(first);
            VirtualTool[] seconds = [.. Kinds.Select(wanted => Pass(scene, wanted))];
            Until(() => seconds.All(static tool => tool.ExitCode is not null || tool.Output.Contains("Waiting until")));
            Assert.Equal(Kinds.Select(wanted => (running, wanted, Conflicts.Between(running, wanted))),
                Kinds.Zip(seconds, (wanted, tool) => (running, wanted, ConductOf(tool))));

            var waiting = Kinds.Zip(seconds).Where(static it => it.Second.ExitCode is null).ToArray();
            scene.Store(first with { State = OperationState.Failed });
            foreach ((OperationKind wanted, VirtualTool tool) in waiting)
            {
                // A restore is the way to the data of a catch-up that has failed.
                if (wanted == OperationKind.Restore && running is OperationKind.Recovery or OperationKind.Promotion) AssertExit(0, tool);
                else Assert.Contains("does not go on by itself", AssertExit(1, tool));
            }
        }

        scene.Store(new Operation("first", OperationKind.Unknown) { Place = OperationPlace.Terminal, RenewedUnixMs = Ambient.UnixMs });
        Assert.Contains("Nothing was changed", AssertExit(1, Pass(scene, OperationKind.Switch, answer: "no\n")));
        AssertExit(0, Pass(scene, OperationKind.Switch, answer: "yes\n"));
        string? old = Secret();
        new LossTrial(machines, 2, "rotate secrets", LossCode.OperationDisturbed) { IsUnchanged = () => Assert.Equal(old, Secret()) }
            .RefuseAndFollow();
        Assert.NotEqual(old, Secret());

        string? Secret() => machines.FileOn(2, $"secrets/{MachineSecrets.NodePassword}");
    });

    [Fact, Trait("length", "long"), Trait("stage", "soak")]
    public void A_drain_that_is_overtaken_after_its_check_waits_for_the_rotation() => Play(static machines =>
    {
        var scene = new OperationScene(machines);
        machines.Join(4);
        machines.Type(1, "status --wait 60");
        bool hasBegun = false, mayEnd = false;
        VirtualTool drain = machines.Begin(1, "drain 10.1.0.4");
        drain.BeforeSend = (_, bytes) =>
        {
            if (hasBegun || bytes.AsSpan().IndexOf("Draining"u8) < 0) return;
            scene.Submit(2, OperationKind.Rotation, "secrets", _ =>
            {
                hasBegun = true;
                Until(() => mayEnd);
                return 0;
            });
            Until(() => hasBegun);
        };
        Until(() => drain.Output.Contains("Waiting until the rotation"));
        Assert.DoesNotContain("drain", machines.Type(3, "operations"));
        mayEnd = true;
        Assert.Contains("is out of the cluster", AssertExit(0, drain));
    });

    private static VirtualTool Pass(OperationScene scene, OperationKind wanted, string? answer = null) =>
        scene.Begin(2, (line, node) => new OperationGate(line, node, wanted).TryPass() is null ? 2 : 0, answer);

    private static Conflict ConductOf(VirtualTool tool) => tool.ExitCode switch
    {
        null => Conflict.Wait,
        0 => Conflict.None,
        _ when tool.Output.Contains("is under way") && tool.Output.Contains("--yes") => Conflict.Warn,
        _ => tool.Output.Contains("is busy") ? Conflict.Refuse : throw new InvalidOperationException(tool.Output),
    };
}
