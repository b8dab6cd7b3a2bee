using System.Text;

using Hexad.Engine.Tests.Cluster;
using Hexad.Scripting;

using Xunit;

namespace Hexad.Engine.Tests.Replication;

/// <summary>What a full copy contains, and when WAIT may count its replica.</summary>
public sealed class FullCopyTests
{
    private readonly Family _family = new();

    [Fact]
    public void A_snapshot_does_not_begin_in_the_middle_of_a_script()
    {
        NetHost primary = _family.Add(6379, static options => options.DisklessSyncDelaySeconds = 0);
        NetClient replica = primary.Connect(), client = primary.Connect();
        replica.Run("REPLCONF capa eof");
        (primary.TickNs, primary.PumpMs) = (100_000, 20);
        const string Script = "EVAL \"redis.call('incr', 'n') for i = 1, 5e6 do end\" 0\r\n";
        // Both arrive in one iteration.
        primary.Step(() =>
        {
            replica.Deliver("PSYNC ? -1\r\n"u8.ToArray());
            client.Deliver(Encoding.ASCII.GetBytes(Script));
        });
        _family.Net.Run(100);

        // The snapshot has the write, so the stream after it must not.
        Assert.Contains($"+FULLRESYNC {primary.Node.Replication.History.Id} {primary.Node.Replication.Offset}\r\n", replica.ReadAll());
        Assert.NotEqual(0, primary.Node.Replication.Offset.Value);
    }

    [Fact]
    public void Wait_does_not_count_a_replica_that_has_only_been_sent_the_snapshot()
    {
        NetHost primary = _family.Add(6379, static options => options.DisklessSyncDelaySeconds = 0);
        NetClient replica = primary.Connect(), client = primary.Connect();
        client.Run("SET a 1");
        replica.Run("PSYNC ? -1");
        for (int i = 0; i < 20; i++)
        {
            _family.Net.Run(10);
            replica.ReadAll();
        }

        Assert.Contains("state=online", client.Run("INFO replication"));
        Assert.Equal("", client.Run("WAIT 1 0"));
        replica.Run("REPLCONF ACK 0");
        Assert.Equal(":1\r\n", client.Read());
    }
}
