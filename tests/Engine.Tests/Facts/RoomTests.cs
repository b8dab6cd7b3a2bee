using Hexad.Control;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Standby;
using Xunit;
using static Hexad.Engine.Tests.Standby.Region;

namespace Hexad.Engine.Tests.Facts;

/// <summary>What still fits into a shared document that users have filled to the last byte.</summary>
public sealed class RoomTests
{
    private static readonly string[] OwnEntries =
    [
        ClusterGoal.Entry, ManagerStatus.Entry, Roster.Entry, Operation.EntryPrefix + "1", OperationNote.Entry, KeyLoss.Entry,
        ClusterOperations.ImportEntry, Resize.MemoryEntry, "region-roles", "region:other",
    ];

    private readonly Region _region = new(new NodeNet(), 7001, shards: 1, change: Scenes.Configure);

    [Theory]
    [InlineData("ACL SETUSER tenant{0} ~{1}")]
    [InlineData("CLUSTER FACTS AMEND SET note{0} {1}")]
    public void The_cluster_stores_its_own_entries_and_settings_after_users_have_reached_their_limit(string filling)
    {
        Assert.Equal(Ok, Ask("CLUSTER SETTINGS ON"));
        Fill(filling);
        foreach (string entry in OwnEntries) Assert.Equal(":1\r\n", Ask($"CLUSTER FACTS AMEND SET {entry} {new string('x', 200)}"));
        Assert.Equal(Ok, Ask("CONFIG SET maxmemory 1000000000 repl-backlog-size 30000000"));
        Assert.Equal(Ok, Ask("ACL SETUSER hexad on >first >second"));
        Assert.Contains("1 MB", Ask(Filled(filling, "more", 100)));
        Assert.Contains("1 MB", Ask("CLUSTER FACTS AMEND SET manager " + new string('x', 1 << 20)));
    }

    private static string Filled(string filling, string name, int length) =>
        filling.Replace("{0}", name).Replace("{1}", new string('x', length));

    private void Fill(string filling)
    {
        for (int power = 19; power >= 0; power--) Ask(Filled(filling, $"{power}", 1 << power));
        Assert.Contains("1 MB", Ask(Filled(filling, "more", 100)));
    }

    private string Ask(string line) => _region.Ask(_region[1], line);
}
