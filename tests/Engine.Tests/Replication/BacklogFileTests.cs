using System;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.Replication;

/// <summary>A planned restart of a primary whose replica is behind.</summary>
public sealed class BacklogFileTests
{
    private const string File = "dump.rdb.backlog";
    private readonly Family _family = new();

    [Theory]
    [InlineData(false, 10)]
    [InlineData(false, 900_000)]
    [InlineData(true, 10)]
    public void A_replica_that_was_away_continues_after_a_restart_of_its_primary(bool appendOnly, int valueBytes)
    {
        (NetHost primary, NetHost replica) = Pair(appendOnly);
        WriteWithout(replica, primary, valueBytes);
        _family.Reboot(primary, orderly: true);
        _family.Net.Run(100);
        Assert.DoesNotContain(File, primary.Disk.Keys);
        Assert.Equal((0, 1), Return(replica, primary));
    }

    [Theory]
    [InlineData("damaged")]
    [InlineData("of other data")]
    [InlineData("cut")]
    [InlineData("empty")]
    public void A_file_that_does_not_belong_to_the_data_is_not_used(string flaw)
    {
        (NetHost primary, NetHost replica) = Pair(appendOnly: false);
        WriteWithout(replica, primary, 1000);
        _family.Client(primary).Run("SHUTDOWN");
        _family.Net.RunUntil(() => !primary.IsUp, 20_000);
        byte[] file = primary.Disk[File];
        switch (flaw)
        {
            case "damaged":
                file[^500] ^= 1;
                break;
            case "of other data":
                int offset = Array.IndexOf(file, (byte)':') + 1;
                file[offset] = file[offset] == '1' ? (byte)'2' : (byte)'1';
                break;
            default:
                primary.Disk[File] = flaw == "cut" ? file[..^500] : [];
                break;
        }

        primary.Boot();
        _family.Net.Run(100);
        Assert.DoesNotContain(File, primary.Disk.Keys);
        Assert.Equal((1, 0), Return(replica, primary));
    }

    [Fact]
    public void A_shutdown_without_saving_leaves_no_file()
    {
        (NetHost primary, NetHost replica) = Pair(appendOnly: false);
        WriteWithout(replica, primary, 10);
        _family.Client(primary).Run("SHUTDOWN NOSAVE");
        _family.Net.RunUntil(() => !primary.IsUp, 20_000);
        Assert.DoesNotContain(File, primary.Disk.Keys);
    }

    private (NetHost Primary, NetHost Replica) Pair(bool appendOnly)
    {
        NetHost primary = _family.Add(6379, options => options.AppendOnly = appendOnly), replica = _family.Add(6380);
        _family.Net.Run(100);
        _family.Run(primary, "SET k 0");
        _family.Follow(replica, primary);
        return (primary, replica);
    }

    private void WriteWithout(NetHost replica, NetHost primary, int valueBytes)
    {
        Assert.Equal("+OK\r\n", _family.Run(replica, "SAVE"));
        replica.Kill();
        _family.Net.Run(100);
        _family.Run(primary, "SELECT 3");
        Assert.Equal("+OK\r\n", _family.Run(primary, $"SET k {new string('x', valueBytes)}"));
        Assert.Equal("+OK\r\n", _family.Run(primary, "SET last 1"));
    }

    private (long FullSyncs, long PartialSyncs) Return(NetHost replica, NetHost primary)
    {
        _family.Reboot(replica, orderly: false);
        _family.Follow(replica, primary);
        _family.Run(primary, "SET later 1");
        _family.AwaitSame(replica, primary);
        return (primary.Node.State.Statistics.FullSyncs, primary.Node.State.Statistics.PartialSyncs);
    }
}
