using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Xunit;
using static Hexad.Engine.Tests.Searching.SearchReplies;

namespace Hexad.Engine.Tests.Searching;

public sealed class BacklogTests
{
    [Fact]
    public void A_large_document_is_indexed_in_the_background_without_a_query()
    {
        var family = new Family();
        NetHost host = family.Add(7001);
        family.Run(host, "FT.CREATE i SCHEMA t TEXT");
        family.Run(host, $"HSET k t red{new string('.', 300_000)}fox");
        Assert.True(host.Node.Search.Indexes["i"].Index.HasBacklog);
        family.Net.Run(300);
        Assert.False(host.Node.Search.Indexes["i"].Index.HasBacklog);
        Assert.Equal("1 k", Flat(family.Run(host, "FT.SEARCH i fox NOCONTENT")));
    }

    [Fact]
    public void A_large_document_leaves_an_index_whose_build_waits_for_memory()
    {
        var family = new Family();
        NetHost host = family.Add(7001);
        for (int i = 0; i < 500; i++) family.Run(host, $"HSET d{i} t red");
        host.InterruptsAtEachChance = true;
        string[] lines = [Create, $"HSET dx t red{new string('.', 300_000)}fox", "CONFIG SET maxmemory 1", "DEL dx"];
        foreach (string line in lines) family.Run(host, line);
        family.Net.Run(300);
        Assert.True(host.Node.Search.Indexes["i"] is { IsNewBuild: true, Index.HasBacklog: false });
    }
}
