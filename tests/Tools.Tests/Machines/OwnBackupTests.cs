using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Machines;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>Where the backup may go, and which readers a takeover replaces.</summary>
public sealed class OwnBackupTests
{
    private const long Wait = TakeoverWatch.LongestWaitMs;

    private readonly BackupAssignment _present = new(4, "a", "s3://backups/my shop", "30d");

    [Theory]
    [InlineData("/tmp")]
    [InlineData("/var/tmp/backup")]
    [InlineData("/run/hexad/backup")]
    [InlineData("/dev/shm/backup")]
    public void The_service_of_the_package_refuses_a_directory_that_a_restart_deletes(string path)
    {
        var machine = new MachineDirectory(MachineDirectory.PackagePath);
        Assert.Contains("is temporary", Assert.Throws<MachineException>(() => BackupTarget.CheckFolder(machine, path)).Message);
    }

    [Fact]
    public void A_takeover_keeps_the_lines_of_later_releases()
    {
        const string Later = "\nid 4f 2a\nlocked";
        var next = BackupAssignment.After(BackupAssignment.Parse(_present.Encode() + Later), "b", _present.Target);
        Assert.Equal((_present with { Number = 5, Machine = "b" }).Encode() + Later, next.Encode());
    }

    [Fact]
    public void A_living_predecessor_writes_on_until_the_bucket_has_the_new_snapshot()
    {
        BackupAssignment own = _present with { Number = 3, Machine = "b" };
        RegisteredReader[] readers = [Reader("old", "own:3"), Reader("new", "own:4") with { RestorableUntilMs = 50, UploadedAtMs = 1 }];
        Assert.Equal(own, TakeoverWatch.ToWrite("b", _present, own, readers));
        Assert.Empty(_present.ReplacedIn(readers));
        readers[1] = readers[1] with { UploadedAtMs = 50 };
        Assert.Null(TakeoverWatch.ToWrite("b", _present, own, readers));
        Assert.Equal([readers[0]], _present.ReplacedIn(readers));
    }

    [Fact]
    public void Only_predecessors_are_removed_and_only_once_the_backup_has_registered()
    {
        RegisteredReader[] others = [Reader("old", "own:3", Wait), Reader("separate", "host", Wait), Reader("successor", "own:5", Wait)];
        Assert.Empty(_present.ReplacedIn(others));
        Assert.Equal(["old", "wiped"],
            _present.ReplacedIn([.. others, Reader("wiped", "own:4", Wait), Reader("present", "own:4")]).Select(it => it.Id));
        Assert.Equal(["old"], (_present with { Target = BackupAssignment.Off }).ReplacedIn(others).Select(it => it.Id));
    }

    [Theory]
    [InlineData("")]
    [InlineData("a\nb")]
    [InlineData("gs://backups/shop")]
    [InlineData("s3://backups/shop/0123456789abcdef")]
    public void A_target_that_is_neither_a_directory_nor_a_prefix_is_refused(string target) =>
        Assert.Throws<MachineException>(() => BackupTarget.Normalize(target));

    private static RegisteredReader Reader(string id, string name, long idleMs = 0) =>
        new("backup", id, "", "", idleMs, 0, 0, $"hexad-backup:{name}");
}
