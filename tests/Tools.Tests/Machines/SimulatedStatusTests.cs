using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

[Trait("length", "long")]
public sealed class SimulatedStatusTests
{
    [Fact]
    public void Keys_that_arrive_while_status_runs_are_not_stray() => Play(static machines =>
    {
        machines.Form();
        machines.Type(1, $"cli MSET {string.Join(' ', Enumerable.Range(0, 100).Select(static number => $"k{number} v"))}");
        machines.Join(4);
        bool hasMoved = false;
        VirtualTool[] looks = [machines.Begin(1, "status --json"), machines.Begin(2, "status --json")];
        foreach (VirtualTool look in looks)
        {
            // By then, it has read the owners of the slots.
            look.BeforeSend = (_, request) =>
            {
                if (request.AsSpan().IndexOf("INFO\r\n$3\r\nall"u8) >= 0) Ambient.Host!.Wait(() => hasMoved, -1);
            };
        }

        machines.Type(3, "status --wait");
        hasMoved = true;
        Assert.All(looks, static look => Assert.Contains("machine-joining", AssertExit(1, look)));
        Assert.All(looks, static look => Assert.DoesNotContain("stray-keys", look.Output));
    });

    [Fact]
    public void Each_setting_that_breaks_or_weakens_the_promise_is_named_and_its_remedy_works() => Play(static machines =>
    {
        machines.Form();
        machines.Type(1, "cli -e config set cluster-durable-commit all");
        Assert.Equal(FindingCode.NoBackup, Assert.Single(StrictRisksOn(1)).Code);
        machines.Type(1, "backup /var/lib/hexad/backup");
        (string Command, FindingCode Code)[] changes =
        [
            ("CONFIG SET maxmemory 3gb", FindingCode.MemoryOvercommitted),
            ("CONFIG SET min-replicas-to-write 2", FindingCode.WritesRefused),
            ("CLIENT PAUSE 600000 WRITE", FindingCode.WritesWait),
            ("CONFIG SET appendfsync everysec maxmemory 0 maxmemory-policy allkeys-lru min-replicas-to-write 1", FindingCode.WeakSetting),
            ("CONFIG SET primary-port-order relaxed redelivery-window 0", FindingCode.WeakSetting),
            ("CONFIG SET import-mode yes", FindingCode.WeakSetting),
        ];
        foreach ((string change, FindingCode code) in changes)
        {
            Assert.Equal("OK", machines.Type(1, $"cli {change}"));
            machines.Type(2, "status", code == FindingCode.WeakSetting ? 0 : 1);
            PrintedFinding[] findings = StrictRisksOn(2);
            Assert.Equal([code], findings.Select(static found => found.Code).Distinct());
            foreach (PrintedCommand command in findings.SelectMany(static found => found.Commands))
                Assert.Equal("OK", machines.Type(2, string.Join(' ', command.Fill(static _ => null)!)));
            machines.Type(3, "status --strict --wait 20");
        }

        Assert.Equal("0", machines.Type(1, "cli DBSIZE"));

        PrintedFinding[] StrictRisksOn(int number) =>
            Array.FindAll(PrintedFinding.AllIn(machines.Type(number, "status --strict --json", 1)),
                static found => found.Code != FindingCode.TwoCopies);
    });

    [Fact]
    public void It_names_a_nearly_full_disk_and_folds_an_outage() => Play(static machines =>
    {
        machines.Form();
        machines[2].Disk.CapacityBytes = machines[2].Disk.UsedBytes + 600_000;
        Assert.Contains("The disk of 10.1.0.2 has only", machines.Type(1, "status", 1));

        machines[2].PowerFailure();
        machines[3].PowerFailure();
        Ambient.Sleep(20_000);
        string output = machines.Type(1, "status", 1);
        Assert.Matches("(?s)\n\nFault: The machine 10.1.0.2 does not respond.*hexad recover", output);
        Assert.True(output.EndsWith("\n2 problems", StringComparison.Ordinal), output);
        Assert.Contains(PrintedFinding.AllIn(machines.Type(1, "status --json", 1)),
            static it => it is { Code: FindingCode.FewCopies, IsFolded: true });
    });
}
