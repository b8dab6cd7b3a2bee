using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Life;

using Xunit;

using static Hexad.Tools.Tests.OperationFaults;

namespace Hexad.Tools.Tests;

/// <summary>An import loses its terminal, its machine or the address of that at each stage, and nobody repeats the command.</summary>
[Trait("length", "long")]
public sealed class AbandonedImportTests
{
    // A request of the copy, and one of the order that ends the import.
    private static readonly (string OfCopy, string Order, string OfEnd)[] Stages =
    [
        ("RESTORE", "--cut-over", "opening"),
        ("IMPORT", "--cut-over", "SCAN"),
        ("stage Running", "--cut-over", "closing"),
        ("PSYNC", "--cut-over", "KILL"),
        ("phase Following", "--cut-over", "stage Done"),
        ("RESTORE", "--cancel --yes", "stage Cancelled"),
    ];

    public static IEnumerable<TheoryDataRow<string, OperationLoss, int>> Cases =>
        from setup in (string[])["create", "create --sharded --replicas 1"]
        from loss in Enum.GetValues<OperationLoss>()
        from stage in Enumerable.Range(0, Stages.Length)
        select new TheoryDataRow<string, OperationLoss, int>(setup, loss, stage)
        {
            Traits = (setup, loss, stage) == ("create", OperationLoss.Machine, 0) ? [] : new() { ["stage"] = ["soak"] },
        };

    [Theory]
    [MemberData(nameof(Cases))]
    public void The_services_carry_each_order_out(string setup, OperationLoss loss, int stage) => SimulatedMachines.Play(machines =>
    {
        (string ofCopy, string order, string ofEnd) = Stages[stage];
        Form(machines, setup);
        var faults = new OperationFaults(machines);
        var source = new OldServers(machines.World, ["10.2.0.1"]);
        source.Call("MSET", "a", "1", "b", "2", "c", "3");

        int struck = faults.Strike(1, $"import {source.Url}", ofCopy, loss);
        Until(() => machines.Type(2, "status", exitCode: 1).Contains("following, 3 keys"));
        faults.Revive(struck);
        Until(() => machines.Type(1, "status", exitCode: 1).EndsWith("\n1 problem", StringComparison.Ordinal));
        source.Call("INCR", "a");

        struck = faults.Strike(1, $"import {order}", ofEnd, loss);
        int survivor = (struck % 3) + 1;
        Until(() => machines.Type(survivor, "operations") == "No operation is under way.");
        bool isCutOver = order == "--cut-over";
        Assert.Equal(isCutOver ? "2\n2\n3" : "", machines.Type(survivor, "cli mget a b c"));
        Assert.Equal("1", machines.Type(survivor, "cli incr d"));
        Assert.Equal(isCutOver, source.Refusal() is not null);
        faults.Revive(struck);
        machines.Type(struck, "status --wait 120");
    });
}
