using System.Collections.Generic;
using Hexad.Engine.Tests.Cluster;
using Hexad.Web;
using Xunit;

namespace Hexad.Engine.Tests.Web;

/// <summary>Whatever is added to a page of metrics, Prometheus can read it.</summary>
public sealed class ExpositionTests
{
    private readonly Exposition _page = new();

    [Fact]
    public void Names_are_made_valid_and_label_values_are_escaped()
    {
        _page.Add("auth-req.sent_total", "1", ("__a-b", "\\\"\n\ud800"), ("1", ""));
        Assert.Equal("# TYPE auth_req_sent_total counter\nauth_req_sent_total{a_b=\"\\\\\\\"\\n\ufffd\",_1=\"\"} 1\n", _page.ToString());
    }

    [Fact]
    public void The_state_of_a_durable_shard_is_numbers_without_ids()
    {
        (string, string)[] lines = [("mode", "on"), ("state", "in-sync"), ("shard", "123"), ("term", "4"), ("voters", "1,2,3"),
            ("commit_lag_ms", "25"), ("removals", "2"), ("storage", "full"), ("storage_error", "no space"), ("cannot_store", "123"),
            ("warnings", "few-machines,one-copy,below-floor,cannot-store")];
        foreach ((string field, string value) in lines) DurabilityMetrics.Add(_page, field, value);
        string[] samples = _page.ToString().Replace("hexad_durability_", "", System.StringComparison.Ordinal).Split('\n');
        Assert.Equal(
            [
                "on 1", "state{state=\"in-sync\"} 1", "term 4", "voters 3", "commit_lag_seconds 0.025", "removals_total 2",
                "storage{state=\"full\"} 1", "warning{kind=\"one-copy\"} 1", "warning{kind=\"below-floor\"} 1",
                "warning{kind=\"few-machines\"} 1", "warning{kind=\"cannot-store\"} 1",
            ],
            System.Array.FindAll(samples, static sample => sample is not ([] or ['#', ..] or [.., ' ', '0'])));
    }

    [Fact]
    public void A_series_exists_once_however_it_is_written()
    {
        _page.Add("a_b", "1", ("x", "\ud800"), ("y", "2"), ("x", "3"));
        _page.Add("a-b", "2", ("y", "2"), ("x", "\udc00"), ("z", ""));
        Assert.Equal("# TYPE a_b gauge\na_b{x=\"\ufffd\",y=\"2\"} 1\n", _page.ToString());
    }

    [Fact]
    public void A_name_belongs_to_one_family()
    {
        _page.AddSummary("a", ("cmd", "get"), new Dictionary<string, string> { ["50"] = "1", ["x"] = "2" }, "3", "4");
        _page.Add("a", "5");
        _page.Add("a_sum", "6");
        Assert.Equal("# TYPE a summary\na{cmd=\"get\",quantile=\"50\"} 1\na_sum{cmd=\"get\"} 3\na_count{cmd=\"get\"} 4\n",
            _page.ToString());
    }

    [Theory]
    [InlineData("")]
    [InlineData("12e999")]
    [InlineData("\u221e")]
    [InlineData("1\n")]
    [InlineData("1.2.3")]
    [InlineData("-")]
    public void What_is_no_number_is_left_out(string value)
    {
        _page.Add("a", value);
        Assert.Equal("", _page.ToString());
    }

    [Fact]
    public void A_node_without_percentiles_has_metrics()
    {
        (_, NetHost host, NetClient client) = NetScene.Fresh();
        Assert.Equal("+OK\r\n", client.Call("CONFIG", "SET", "latency-tracking-info-percentiles", ""));
        Assert.Contains("redis_latency_percentiles_usec_count{cmd=\"config|set\"} 1\n", host.Node.Web.Metrics());
    }
}
