using System;
using System.Diagnostics;
using System.IO;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>The cluster tool with key groups.</summary>
public sealed class KeyGroupToolTests : TransferScene
{
    private const string Group = "q=q:";

    [Fact]
    public void A_change_whose_tool_is_killed_can_be_repeated_and_keys_in_its_way_come_back_from_a_backup()
    {
        ServerProcess[] nodes = StartCluster(3);
        (string first, string backup) = (nodes[0].Address, Path.Combine(Folder, "backup"));
        Call(nodes, 1, "SET", "q:1", "job");
        Call(nodes, 0, ["MSET", .. Enumerable.Range(0, 1000).SelectMany(static i => (string[])[$"{{a}}{i}", "v"])]);
        Succeed("backup", first, backup);
        Assert.Contains("Change the groups first", Tool("restore", first, backup, "--cluster-only-regrouped").ToString());

        // The last node needs minutes for its dump, until the delay is taken back.
        Call([nodes[2]], 0, "SAVE");
        Call([nodes[2]], 0, "CONFIG", "SET", "rdb-key-save-delay", "100000");
        string[] change = ["key-groups", first, "add", Group, "--cluster-delete-keys"];
        using (Process tool = Shell.Start(SourceTree.Hexad, ["cli", "--cluster", .. change, "--cluster-yes"]))
        {
            Patience.Until(() => nodes[0].Field("cluster_key_groups_stage", "INFO") == "clean", "the change waits for the last node");
            tool.Kill();
            tool.WaitForExit();
        }

        Assert.Contains("has not ended", Tool("doctor", first).Output);
        Call([nodes[2]], 0, "CONFIG", "SET", "rdb-key-save-delay", "0");
        Succeed(change);
        Succeed("restore", first, backup, "--cluster-only-regrouped");
        Succeed(change);
        Assert.All(nodes, static node => Assert.Equal(Group, node.Field("cluster_key_groups", "INFO")));
        Assert.Equal("job", Call([OwnerOfGroup(nodes)], 1, "GET", "q:1").Text);
        Assert.Equal(1000, Call([nodes[2]], 0, "DBSIZE").Integer);
    }

    [Fact]
    public void Scale_adds_groups_and_ends_with_equal_shards_although_rebalance_weighs_a_group_by_its_bytes()
    {
        ServerProcess[] nodes = StartCluster(3);
        string[] scale = ["scale", .. nodes.Select(static node => node.Address), "--cluster-key-group", Group];
        Succeed(scale);
        ServerProcess owner = OwnerOfGroup(nodes);
        FillList([owner], "q:backlog", megabytes: 24);
        int SlotCount() => owner.Call("CLUSTER", "SLOTS").Elements.Where(range => range.Elements[2].Elements[1].Integer == owner.Port)
            .Sum(static range => (int)(range.Elements[1].Integer - range.Elements[0].Integer + 1));
        Succeed("rebalance", owner.Address);
        // The group counts as about 24 MB / 64 KB slots, of which the other two shards take two thirds.
        Assert.InRange(5461 - SlotCount(), 240, 340);
        Succeed(scale);
        Assert.InRange(SlotCount(), 5400, 5520);
    }

    private static ServerProcess OwnerOfGroup(ServerProcess[] nodes) => nodes[nodes[0].Call("CLUSTER", "KEYSLOT", "q:").Integer / 5462];
}
