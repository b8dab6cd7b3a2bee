using System;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.Migration;

/// <summary>
/// A replica gets what Redis 8.8 and Valkey 9.1 propagate during their atomic migrations. The key "a" is in slot 15495, of another shard.
/// </summary>
public sealed class ForeignImportTests
{
    private const string RedisBegins = "CONF ASM-TASK t:s:d:import:connecting:15495-15495";
    private const string ValkeyBegins = "ESTABLISH SOURCE s NAME t SLOTSRANGE 15000 15001 15495 15495";
    private readonly NodeNet _net = NetScene.Three();
    private readonly NetHost _replica;

    public ForeignImportTests() => _replica = NetScene.AddReplica(_net, _net.Hosts[0], 7004);

    [Theory]
    [InlineData(RedisBegins, "CONF SLOT-INFO 15495:1:0", 0)]
    [InlineData(RedisBegins, "CONF ASM-TASK t:s:d:import:completed:15495-15495", 1)]
    [InlineData(ValkeyBegins, "SNAPSHOT-EOF", 0)]
    [InlineData(ValkeyBegins, "FINISH STATE SUCCESS NAME t MESSAGE ", 1)]
    public void After_an_election_it_drops_the_keys_of_an_import_that_has_not_ended(string first, string last, int keyCount)
    {
        Propagate("CLUSTER SYNCSLOTS " + first, "SET a 1", "CLUSTER SYNCSLOTS " + last);
        Assert.Equal(1, _replica.Node.State.Databases.KeyCount);
        _net.Hosts[0].Kill();
        Assert.True(_net.RunUntil(() => NetScene.Machine(_replica).Myself.IsPrimary, 20_000) >= 0);
        Assert.Equal(keyCount, _replica.Node.State.Databases.KeyCount);
    }

    [Fact]
    public void A_payload_without_a_checksum_is_accepted_from_the_primary_alone_and_TRIMSLOTS_removes_it()
    {
        const string Payload = "\0\u0001v\u000e\0\0\0\0\0\0\0\0\0";
        Propagate($"RESTORE a 0 {Payload} ABSTTL");
        Assert.Equal(1, _replica.Node.State.Databases.KeyCount);
        Propagate("TRIMSLOTS RANGES 2 15000 15001 15495 15495");
        Assert.Equal(0, _replica.Node.State.Databases.KeyCount);
        Assert.Contains("checksum", _net.Hosts[2].Connect().Call("RESTORE", "a", "0", Payload), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("RANGES 1 0 1", "-ERR the slot 0 is served by this node")]
    [InlineData("RANGES 2 9000 9001", "-ERR invalid number of ranges")]
    [InlineData("SLOTS 1 9000 9001", "-ERR missing ranges argument")]
    [InlineData("RANGES 1 9000 9001", "+OK")]
    public void A_client_may_trim_slots_of_other_nodes(string arguments, string reply) =>
        Assert.Equal(reply + "\r\n", _net.Hosts[0].Connect().Run("TRIMSLOTS " + arguments));

    private void Propagate(params string[] commands)
    {
        foreach (string[] words in commands.Select(static command => command.Split(' ')))
        {
            string request = $"*{words.Length}\r\n" + string.Concat(words.Select(static word => $"${word.Length}\r\n{word}\r\n"));
            _net.Hosts[0].Step(() => _net.Hosts[0].Node.Replication.Append(Encoding.Latin1.GetBytes(request)));
        }

        _net.Run(50);
        Assert.Equal(0, _replica.Node.State.Statistics.UnexpectedErrorReplies);
    }
}
