using System.Linq;
using Hexad.Client;
using Hexad.Life;
using Hexad.Machines;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

public sealed class SetAsideTests
{
    private const string Folder = $"{Root}/node-1";

    private static readonly string[] Contents = ["appendonlydir/base", "dump.rdb", "nodes.conf"];

    private static SetAside Aside => new(new MachineDirectory(Root));

    [Fact]
    public void After_a_power_failure_at_any_sync_all_files_have_moved_or_none()
    {
        bool hasEnded = false;
        for (int syncCount = 0; !hasEnded; syncCount++)
        {
            for (int variant = 0; variant < 8; variant++)
                Play(machines => hasEnded = MoveWithPowerFailure(machines, syncCount), seed: (ulong)((8 * syncCount) + variant));
        }
    }

    [Theory]
    [InlineData(Folder)]
    [InlineData("/mnt/other")]
    public void Discard_deletes_only_what_is_set_aside(string folder) => Play(machines =>
    {
        LogIn(machines, folder);
        AsideFolder first = Aside.Move(folder, ["dump.rdb"], "One."), second = Aside.Move(folder, ["appendonlydir"], "Two.");
        foreach (string other in (string[])[folder, $"{first.Path}/..", "."]) machines.Type(1, $"discard {other}", exitCode: 1);
        Assert.Equal([first, second], Aside.List());

        Assert.Contains("(1 KB)", machines.Type(1, $"discard {first.Path}"));
        Assert.Equal([second], Aside.List());
        Assert.Equal(4, second.CountBytes() - "Two.\n".Length);
        Assert.True(Files.Exists($"{folder}/nodes.conf"));
    });

    private static void LogIn(SimulatedMachines machines, string folder)
    {
        machines[1].Disk.MakeFolder(Root);
        machines[1].Disk.MakeFolder($"{folder}/appendonlydir");
        foreach (string name in Contents) machines[1].Disk.Place($"{folder}/{name}", "data"u8);
        ((VirtualTool)Ambient.Host!).Machine = machines[1];
    }

    private static bool MoveWithPowerFailure(SimulatedMachines machines, int syncCount)
    {
        LogIn(machines, Folder);
        machines[1].Disk.Reorders = true;
        var mover = new VirtualTool(machines.World, static _ =>
        {
            Aside.Move(Folder, ["appendonlydir", "dump.rdb", "missing", "nodes.conf"], "Damaged.");
            return 0;
        });
        mover.Machine = machines[1];
        mover.BeforeSync = _ =>
        {
            if (syncCount-- == 0) mover.Abort();
        };
        mover.WaitForExit(-1);
        machines[1].Disk.PowerFailure();

        Aside.Finish();
        AsideFolder? moved = Aside.List().SingleOrDefault();
        Assert.All(Contents, name => Assert.Equal("data", Files.ReadAllText($"{moved?.Path ?? Folder}/{name}")));
        Assert.All(Contents, name => Assert.Equal(moved is null, Files.Exists($"{Folder}/{name}")));
        if (mover.ExitCode == 0) Assert.Equal("Damaged.", moved?.Reason);
        return mover.ExitCode == 0;
    }
}
