using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Xunit;

namespace Hexad.Engine.Tests.SingleShard;

/// <summary>The lists with workers that the default of <c>redelivery-lists</c> leaves out.</summary>
public sealed class UnmatchedListTests
{
    private readonly ShardedCluster _cluster = PortScene.Start(change: static options => options.RedeliveryWindowMs = 5000);

    [Fact]
    public void By_default_only_the_elements_of_known_queues_are_remembered()
    {
        _cluster.Talk("RPUSH {c}mutex token; BLPOP {c}mutex 0");
        Assert.Equal("0", Field("cluster_remembered_elements"));
        _cluster.Talk("RPUSH queue:{c} job; BLPOP queue:{c} 0");
        Assert.Equal("1", Field("cluster_remembered_elements"));
    }

    [Fact]
    public void A_list_has_workers_if_a_client_waits_for_it_or_asks_repeatedly()
    {
        _cluster.Talk("RPUSH {c}reply 1; BLPOP {c}reply 0; RPUSH {c}busy 1 2 3; BLPOP {c}busy 0; BLPOP {c}busy 0; BLPOP {c}busy 0");
        _cluster.Blocked("BLPOP {c}idle queue:{c} 0");
        _cluster.Blocked("BLPOP a c 0");
        Assert.Equal("%7Bc%7Dbusy,%7Bc%7Didle,c", Field("cluster_unmatched_lists"));
        _cluster.Talk("CONFIG SET redelivery-lists {c}*");
        Assert.Equal("c", Field("cluster_unmatched_lists"));
        Assert.Equal("", Field("cluster_unmatched_lists", "ACL SETUSER viewer on nopass +info; AUTH viewer any; "));
    }

    [Fact]
    public void A_queue_with_a_backlog_and_slow_jobs_has_workers()
    {
        _cluster.Talk("RPUSH c 1 2; BLPOP c 0");
        Assert.Equal("c", Field("cluster_unmatched_lists"));
    }

    [Fact]
    public void Lists_for_single_replies_leave_room_for_a_queue()
    {
        _cluster.Talk(string.Join("; ", Enumerable.Range(0, 300).Select(static i => $"RPUSH {{c}}{i} 1; BLPOP {{c}}{i} 0")));
        _cluster.Net.Run(1100);
        _cluster.Blocked("BLPOP c 0");
        Assert.Equal("c", Field("cluster_unmatched_lists"));
    }

    private string Field(string name, string login = "") =>
        Regex.Match(_cluster.Talk(_cluster[1].Connect(), $"{login}INFO cluster"), $@"{name}:(\S*)").Groups[1].Value;
}
