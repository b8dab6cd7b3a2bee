using System;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>The tool's commands for shared settings and registered readers, on real processes.</summary>
public sealed class FactsToolTests : TransferScene
{
    [Fact]
    public void Shared_settings_give_all_nodes_the_users_of_the_named_one_and_later_changes()
    {
        ServerProcess[] nodes = StartCluster(3);
        Call([nodes[1]], 0, "ACL", "SETUSER", "kept", "on", ">p");
        Call([nodes[2]], 0, "ACL", "SETUSER", "stray", "on", ">p");
        Assert.Contains("need durable shards", Tool("shared-settings", nodes[1].Address, "on").ToString());
        Succeed("durability", nodes[0].Address, "on");
        Assert.Contains("stray", Succeed("shared-settings", nodes[1].Address, "on"));
        Call([nodes[2]], 0, "CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
        Assert.DoesNotContain("Change", Succeed("copy-config", nodes[0].Address));
        Assert.Equal("OK", nodes[2].Ask("AUTH", "kept", "p"));
        Succeed("shared-settings", nodes[0].Address, "off");
        Assert.Equal("0", nodes[2].Field("facts_shared_settings", "INFO", "facts"));
    }

    [Fact, Trait("stage", "soak")]
    [Trait("length", "long")]
    public void Shrink_refuses_to_end_history_that_a_backup_needs_and_each_way_on_that_it_names_works()
    {
        ServerProcess[] nodes = StartCluster(6, static () => ["--appendonly", "yes"]);
        string[] addresses = [.. nodes.Select(static node => node.Address)];
        Succeed("durability", addresses[0], "on");
        Succeed("changes", addresses[0], "on");
        string stream = nodes[1].Field("facts_stream", "INFO", "facts");
        Call([nodes[1]], 0, "XCHANGES", "STORED", "b1", stream, $"{DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()}-0", "0", "0");
        Assert.Contains($"backup b1: has stored {stream}", Succeed("readers", addresses[1]));
        Succeed(["shrink", .. addresses[..5], "--cluster-accept-gap"]);
        Succeed(["shrink", .. addresses[..4], "--cluster-accept-gap"]);

        Outcome refused = Tool(["shrink", .. addresses[..3]]);
        Assert.Equal(1, refused.Code);
        Assert.Matches("(?s)backup b1.*readers .* remove ID.*--cluster-accept-gap", refused.ToString());
        Assert.Equal("1", nodes[3].Field("changes_enabled", "INFO", "changes"));
        Succeed("readers", addresses[0], "remove", "b1");
        Succeed(["shrink", .. addresses[..3]]);
    }
}
