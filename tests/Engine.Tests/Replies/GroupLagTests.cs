using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Xunit;

namespace Hexad.Engine.Tests.Replies;

/// <summary>The counters of streams and their groups when entries are removed, on a primary and on its replica.</summary>
public sealed class GroupLagTests
{
    private const string ReadOne = "XREADGROUP GROUP g c COUNT 1 STREAMS s >", ReadAll = "XREADGROUP GROUP g c STREAMS s >";
    private readonly Family _family = new();
    private readonly NetHost _primary, _replica;

    public GroupLagTests()
    {
        (_primary, _replica) = (_family.Add(7001), _family.Add(7002));
        _family.Follow(_replica, _primary);
        Run("XADD s 1 f v; XADD s 2 f v; XADD s 3 f v; XADD s 4 f v; XGROUP CREATE s g 0");
    }

    [Theory]
    [InlineData($"{ReadOne}; XDEL s 2; {ReadAll}", ":4", ":0")]
    [InlineData($"{ReadOne}; XDEL s 2; {ReadOne}", "$-1", "$-1")]
    [InlineData($"{ReadOne}; XDEL s 3; {ReadAll}; XADD s 5 f v", ":4", ":1")]
    [InlineData($"{ReadOne}; XTRIM s MAXLEN 1", ":1", ":1")]
    [InlineData($"{ReadOne}; XTRIM s MAXLEN 2; {ReadOne}", ":3", ":1")]
    [InlineData($"{ReadOne}; XTRIM s MAXLEN 0", ":1", ":0")]
    [InlineData($"{ReadOne}; XDEL s 1 2 3 4", ":1", ":0")]
    public void The_lag_counts_the_entries_that_a_group_can_still_read(string calls, string entriesRead, string lag)
    {
        Run(calls);
        Assert.All([_primary, _replica], host =>
            Assert.EndsWith($"entries-read\r\n{entriesRead}\r\n$3\r\nlag\r\n{lag}\r\n", _family.Run(host, "XINFO GROUPS s")));
    }

    [Theory]
    [InlineData("XACK s g 1 2; XTRIM s MAXLEN 0 ACKED", 2, "0-0")]
    [InlineData("XACK s g 2 3; XTRIM s MAXLEN 0 ACKED", 2, "0-0")]
    [InlineData("XACK s g 1 3; XADD s ACKED MINID 9 5 f v", 3, "0-0")]
    [InlineData("XDEL s 1; XACK s g 3; XTRIM s MAXLEN 0 ACKED", 2, "1-0")]
    public void A_trim_of_acknowledged_entries_is_no_deletion(string calls, int length, string maxDeleted)
    {
        Run($"{ReadAll}; {calls}");
        string info = _family.Run(_primary, "XINFO STREAM s");
        Assert.Contains($"length\r\n:{length}\r\n", info);
        Assert.Contains($"max-deleted-entry-id\r\n$3\r\n{maxDeleted}\r\n", info);
        Assert.Equal(info, _family.Run(_replica, "XINFO STREAM s"));
    }

    private void Run(string calls)
    {
        foreach (string call in calls.Split("; ")) Assert.NotEqual('-', _family.Run(_primary, call)[0]);
        Assert.NotEqual(-1, _family.Net.RunUntil(() => _replica.Node.Replication.Offset == _primary.Node.Replication.Offset, 20_000));
    }
}
