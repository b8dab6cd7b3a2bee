using Hexad.Client;
using Hexad.Life;
using Xunit;

namespace Hexad.Tools.Tests.Lives;

/// <summary>The judgment of what a life's writers wait for, and of the errors that they get.</summary>
public sealed class OutageTests
{
    private const int FailoverMs = 10_000;

    private readonly Region _source = new();
    private readonly Outages _outages;
    private long _nowMs;

    public OutageTests() => _outages = new Outages(() => _nowMs);

    [Fact]
    public void Without_a_fault_there_is_no_error_and_no_long_wait()
    {
        Allow(Impact.None, 0, 60);
        Assert.Null(Judge(10, 12, error: null));
        Assert.Contains("without any fault", Judge(10, 14, error: null));
        Assert.Contains("without any fault", Judge(10, 10));
    }

    [Fact]
    public void One_fault_explains_a_failover_however_long_it_lasts()
    {
        Allow(Impact.Failover, 10, 100);
        Assert.Null(Judge(10, 19));
        Assert.Contains("11000 ms are one failover", Judge(10, 21));
        Assert.Contains("without any fault", Judge(8, 9));
        Assert.Contains("without any fault", Judge(110, 111));
    }

    [Fact]
    public void Two_faults_explain_an_outage_from_when_they_meet()
    {
        Allow(Impact.Failover, 10, 60);
        Allow(Impact.Failover, 30, 50);
        Assert.Null(Judge(30, 70));
        Assert.NotNull(Judge(10, 70));
        Assert.NotNull(Judge(30, 80));
    }

    [Fact]
    public void A_fault_of_another_cluster_explains_nothing()
    {
        _outages.Allow(Impact.Outage, new Region());
        Assert.Contains("without any fault", Judge(1, 2));
    }

    [Fact]
    public void An_allowance_ends_with_its_episode()
    {
        _outages.Allow(Impact.Outage);
        _nowMs = 60_000;
        _outages.EndAllowances();
        Assert.Null(Judge(0, 70));
        Assert.NotNull(Judge(0, 80));
    }

    [Theory]
    [InlineData("UNCOMMITTED The write may have run", nameof(WriteOutcome.InDoubt))]
    [InlineData($"{Caller.NoReply} Server closed the connection", nameof(WriteOutcome.InDoubt))]
    [InlineData($"{Caller.NotSent} Connection refused", nameof(WriteOutcome.Refused))]
    [InlineData("CLUSTERDOWN The cluster is down", nameof(WriteOutcome.Refused))]
    [InlineData("MOVED 1 10.1.0.1:6379", null)]
    [InlineData("ERR unknown command", null)]
    public void An_error_means_what_the_manual_says(string error, string? outcome) =>
        Assert.Equal(outcome, Writer.OutcomeOf(Reply.Scalar(ReplyKind.Error, error))?.ToString());

    private void Allow(Impact impact, int fromSecond, int untilSecond)
    {
        _nowMs = fromSecond * 1000L;
        using (_outages.Allow(impact, _source)) _nowMs = untilSecond * 1000L;
    }

    private string? Judge(int fromSecond, int untilSecond, string? error = "CLUSTERDOWN")
    {
        _outages.Add(new Wait(_source, fromSecond * 1000L, untilSecond * 1000L, error));
        return _outages.Judge(FailoverMs);
    }

    private sealed class Region : ICluster
    {
        public Endpoint Balancer => new("10.1.0.250", 6379);

        public object? Route => null;
    }
}
