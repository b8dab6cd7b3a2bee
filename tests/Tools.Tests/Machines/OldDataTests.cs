using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>Data that a node no longer uses, in a directory that its operator has chosen.</summary>
public sealed class OldDataTests
{
    private const string Elsewhere = "/mnt/data", KeptLog = $"{Elsewhere}/appendonlydir/kept-17", KeptDump = $"{Elsewhere}/kept-17.rdb";

    [Fact]
    public void Discard_deletes_what_a_node_has_kept_but_nothing_that_it_uses() => Play(static machines =>
    {
        Disk disk = Prepare(machines);
        Assert.Contains($"discard {KeptLog}", machines.Type(1, "status", exitCode: 1));
        machines.Type(1, $"discard {Elsewhere}/appendonlydir", exitCode: 1);
        disk.Place($"{Elsewhere}/appendonlydir/appendonly.aof.manifest", "file appendonly.aof.1.incr.aof seq 1 type h kept kept-17\n"u8);
        machines.Type(1, $"discard {KeptLog}", exitCode: 1);
        disk.Place($"{Elsewhere}/appendonlydir/appendonly.aof.manifest", []);
        machines.Type(1, $"discard {KeptLog}");
        Assert.Equal(KeptDump, $"{VerbDocument.Of(machines, 1, "discard", "usage").One("set-aside")["path"]}");
        machines.Type(1, $"discard {KeptDump}");
        Assert.False(disk.HasFolder(KeptLog));
        Assert.Null(disk.Find(KeptDump));
    });

    [Fact]
    public void A_join_sets_it_aside_and_leaves_other_files_alone() => Play(static machines =>
    {
        Disk disk = Prepare(machines);
        disk.Place($"{Elsewhere}/notes.txt", "mine"u8);
        foreach (string mark in (string[])["retired", "machine.incomplete"]) disk.Place($"{Root}/{mark}", []);
        disk.Delete($"{Root}/machine.conf");
        machines.Type(2, "create --sharded --replicas 1");

        string output = machines.Type(1, $"join {machines.Type(2, "token")}");
        Assert.Contains($"--dir {Elsewhere}/set-aside/", output);
        Assert.Contains("kept-17.rdb", output);
        Assert.All([KeptDump, $"{Elsewhere}/nodes.conf"], file => Assert.Null(disk.Find(file)));
        machines.Type(1, $"discard {Elsewhere}/set-aside/{Assert.Single(disk.ListFolders($"{Elsewhere}/set-aside"))}");
        Assert.NotNull(disk.Find($"{Elsewhere}/notes.txt"));
    });

    [Fact]
    public void A_power_failure_repeats_no_move_whose_process_has_died_at_its_end() => Play(static machines =>
    {
        Disk disk = machines[1].Disk;
        machines.Type(1, "create --sharded --replicas 1");
        machines.Type(1, "service stop");
        disk.Reorders = true;
        for (int number = 0; number < 8; number++)
        {
            disk.MakeFolder($"{Root}/set-aside/{number}");
            disk.Place($"{Root}/set-aside/{number}/ca.crt", "old"u8);
            disk.Place($"{Root}/set-aside/{number}/moving", "ca.crt\n"u8);
        }

        for (int number = 0; number < 8; number++) disk.Delete($"{Root}/set-aside/{number}/moving");
        machines.Type(1, "service start");
        machines.Reboot(1);
        for (int number = 0; number < 8; number++) Assert.Null(disk.Find($"{Root}/set-aside/{number}/moving"));
        machines.Type(1, "service start");
    });

    private static Disk Prepare(SimulatedMachines machines)
    {
        Disk disk = machines[1].Disk;
        machines.Type(1, "create --sharded --replicas 1");
        machines.Type(1, "service stop");
        disk.MakeFolder("/mnt");
        disk.RenameFolder($"{Root}/node-1", Elsewhere);
        disk.MakeFolder($"{Root}/node-1");
        disk.Place($"{Root}/node-1/node.conf", [.. disk.Peek($"{Elsewhere}/node.conf")!, .. "dir /mnt/data\n"u8]);
        machines.Type(1, "service start");
        machines.Type(1, "service stop");
        disk.MakeFolder(KeptLog);
        foreach (string file in (string[])[KeptDump, $"{KeptLog}/appendonly.aof.1.base.rdb"]) disk.Place(file, "data"u8);
        return disk;
    }
}
