using System;
using System.IO;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>Values above <c>proto-max-bulk-len</c> in restore and import.</summary>
public sealed class LargeValueTransferTests : TransferScene
{
    private const string Key = "large";

    private string Backup => Path.Combine(Folder, "backup");

    [Theory]
    [InlineData("--cluster-copy", 1)]
    [InlineData("--cluster-yes", 0)]
    public void A_large_value_of_Redis_is_imported_in_parts_and_replaces_no_other(string option, int leftCount)
    {
        string version = OtherVersions.All.First();
        Assert.SkipUnless(OtherVersions.IsInstalled(version), OtherVersions.HowToInstall);
        ServerProcess[] cluster = StartCluster(1), redis = [Start([Path.Combine(OtherVersions.Programs(version), "redis-server")])];
        FillList(redis, Key, megabytes: 3);
        string last = Call(redis, 0, "LINDEX", Key, "-1").Text;
        Call(cluster, 0, "SET", Key, "newer");
        string[] import = ["import", cluster[0].Address, "--cluster-from", redis[0].Address, option];
        Assert.Contains("The cluster has this key already", Tool(import).Output, StringComparison.Ordinal);
        Assert.Equal(("newer", 48), (Call(cluster, 0, "GET", Key).Text, Call(redis, 0, "LLEN", Key).Integer));
        Succeed([.. import, "--cluster-replace"]);
        Assert.Equal((48, last), (Call(cluster, 0, "LLEN", Key).Integer, Call(cluster, 0, "LINDEX", Key, "-1").Text));
        Assert.Equal(leftCount, Call(redis, 0, "DBSIZE").Integer);
    }

    [Fact]
    public void A_node_that_takes_no_parts_gets_the_value_after_its_limit_is_raised_as_advised()
    {
        ServerProcess[] cluster = BackUpAndFlush(megabytes: 2);
        Call(cluster, 0, "ACL", "SETUSER", "default", "-restore-part");
        Assert.Contains("Raise proto-max-bulk-len", Tool("restore", cluster[0].Address, Backup).Output, StringComparison.Ordinal);
        Call(cluster, 0, "CONFIG", "SET", "proto-max-bulk-len", "3mb");
        Succeed("restore", cluster[0].Address, Backup);
        Assert.Equal(32, Call(cluster, 0, "LLEN", Key).Integer);
    }

    // The nodes take arguments of up to 1 MB. HEXAD_LIST_MB=2100 also exceeds the limit of DUMP, and takes minutes.
    [Fact]
    public void A_list_above_the_limit_of_an_argument_is_restored()
    {
        int megabytes = int.TryParse(Environment.GetEnvironmentVariable("HEXAD_LIST_MB"), out int chosen) ? chosen : 20;
        ServerProcess[] cluster = BackUpAndFlush(megabytes);
        Assert.Contains("[OK] Restored 2 keys", Succeed("restore", cluster[0].Address, Backup), StringComparison.Ordinal);
        Assert.Equal((16 * megabytes, Call(cluster, 0, "GET", "last").Text),
            (Call(cluster, 0, "LLEN", Key).Integer, Call(cluster, 0, "LINDEX", Key, "-1").Text));
    }

    private ServerProcess[] BackUpAndFlush(int megabytes)
    {
        ServerProcess[] cluster = StartCluster(1, static () => ["--rdbcompression", "no"]);
        FillList(cluster, Key, megabytes);
        Call(cluster, 0, "SET", "last", Call(cluster, 0, "LINDEX", Key, "-1").Text);
        Succeed("backup", cluster[0].Address, Backup);
        Call(cluster, 0, "FLUSHALL");
        return cluster;
    }
}
