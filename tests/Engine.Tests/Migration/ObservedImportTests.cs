using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.Migration;

/// <summary>Slots arrive in hidden databases, whose numbers mean nothing to a client.</summary>
public sealed class ObservedImportTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_replica_of_the_target_shows_arriving_keys_in_the_database_that_they_will_have(int database)
    {
        var cluster = new ShardedCluster(replicas: 1, change: static options => options.ClusterDatabases = 4);
        (NetHost target, NetHost replica) = (cluster[1], cluster[4]);
        string key = ShardedCluster.Key(0);
        NetClient writer = cluster[0].Connect(), monitor = replica.Connect();
        Assert.Equal(ShardedCluster.Ok, cluster.Ask(writer, $"SELECT {database}"));
        Assert.Equal(ShardedCluster.Ok, cluster.Ask(writer, $"SET {key} 1"));
        Assert.Equal(ShardedCluster.Ok, cluster.Ask(monitor, "MONITOR"));
        cluster.Move(ShardedCluster.SlotOf(key), target);
        cluster.Net.Run(1_000);
        string[] lines = [.. monitor.ReadAll().Split("\r\n").Where(line => line.Contains($"\"{key}\""))];
        Assert.NotEmpty(lines);
        Assert.All(lines, line => Assert.Equal($"{database}", Regex.Match(line, @"\[(\d+) ").Groups[1].Value));
    }
}
