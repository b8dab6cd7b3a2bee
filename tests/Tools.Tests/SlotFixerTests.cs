using System;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>Slots without an owner get one.</summary>
public sealed class SlotFixerTests
{
    /// <summary>A node saves its configuration at each change, so 5461 changes would take a minute, in which no client is served.</summary>
    [Fact]
    public void The_slots_of_a_lost_master_get_their_new_owners_in_one_step_each()
    {
        ScriptedNode a = new('a', "0-99"), b = new('b', "100-16381"), lost = new('c', "16382");
        using var cluster = new ScriptedCluster(a, b, lost);
        lost.Server.Dispose();
        b.Keys[16383] = ["left over"];
        (int code, string output) = ScriptedCluster.Run("fix", a.Address, "--cluster-fix-with-unreachable-masters", "--cluster-yes");
        Assert.True(code == 0, output);
        Assert.Equal(["CLUSTER DELSLOTS 16382", "CLUSTER ADDSLOTS 16382", "CLUSTER BUMPEPOCH"], a.Changes);
        Assert.Equal(["CLUSTER ADDSLOTS 16383", "CLUSTER BUMPEPOCH"], b.Changes);
    }

    [Fact]
    public void A_reply_that_comes_after_its_timeout_is_not_taken_for_that_of_the_next_command()
    {
        ScriptedNode source = new('a', $"0-99 [5->-{new string('b', 40)}]"), target = new('b', $"100-16383 [5-<-{new string('a', 40)}]");
        using var cluster = new ScriptedCluster(source, target);
        source.Keys[5] = ["k"];
        source.MigrateError = "ERR Target instance replied with error: BUSYKEY Target key name already exists.";
        source.Replies["DEBUG DIGEST-VALUE k"] = "";
        source.Replies["ASKING"] = $"*1\r\n+{new string('1', 40)}\r\n+OK\r\n";
        (int code, string output) = ScriptedCluster.Run("fix", source.Address, "--cluster-yes", "--cluster-timeout", "2000");
        Assert.True(code == 1, output);
        Assert.Contains("Lost the connection to node", output, StringComparison.Ordinal);
        Assert.DoesNotContain("ASKING", source.Server.Asked);
        Assert.DoesNotContain(source.Changes, static command => command.Contains("REPLACE", StringComparison.Ordinal));
    }

    [Fact]
    public void Slots_are_distributed_over_the_masters()
    {
        ScriptedNode a = new('a', "0-9999"), b = new('b', "10000-16379");
        using var cluster = new ScriptedCluster(a, b);
        Assert.Equal(0, ScriptedCluster.Run("fix", a.Address, "--cluster-yes").Code);
        Assert.Equal(["CLUSTER ADDSLOTS 16380 16381", "CLUSTER BUMPEPOCH"], a.Changes);
        Assert.Equal(["CLUSTER ADDSLOTS 16382 16383", "CLUSTER BUMPEPOCH"], b.Changes);
    }
}
