using Hexad.Durability;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Standby;
using Xunit;
using static Hexad.Engine.Tests.Standby.Region;

namespace Hexad.Engine.Tests.Facts;

/// <summary>CLUSTER FACTS.</summary>
public sealed class EntryTests
{
    private readonly Region _region = new(new NodeNet(), 7001, shards: 1, change: Scenes.Configure);

    [Fact]
    public void Entries_change_only_from_the_expected_values_and_only_with_a_majority()
    {
        const string Entry = "*2\r\n$2\r\nab\r\n$1\r\n2\r\n";
        Assert.Equal(":1\r\n", Ask(1, "AMEND SET ab 1 SET ac 1 SET x 1 IFNOT ab"));
        Assert.Equal(":0\r\n", Ask(2, "AMEND SET ad 1 IFNOT ab"));
        Assert.Equal(":0\r\n", Ask(2, "AMEND SET ad 1 IF ab 1 IF ac 2"));
        Assert.Equal(":1\r\n", Ask(0, "amend if ab 1 set ab 2 del ac"));
        _region.Lose(_region[0]);
        Assert.Equal(Entry, Ask(2, "GET a"));

        _region.Lose(_region[1]);
        Assert.StartsWith("-TRYAGAIN", Ask(2, "AMEND SET ab 3"));
        long askedMs = _region.Net.NowMs;
        Assert.StartsWith("-TRYAGAIN", Ask(2, "GET a"));
        Assert.InRange(_region.Net.NowMs - askedMs, 0, 4500);
        Assert.Equal(Entry, Ask(2, "COPY a"));
    }

    [Fact]
    public void Bad_requests_change_nothing_and_users_are_out_of_reach()
    {
        Assert.Equal(Ok, _region.Ask(_region[0], "ACL SETUSER tool on nopass +cluster"));
        Assert.Equal(Ok, _region.Ask(_region[0], "CLUSTER SETTINGS ON"));
        foreach (string bad in (string[])["AMEND", "AMEND SET a", "AMEND SET a 1 IF", "AMEND SET a 1 IF b 1 IFNOT b", "COPY a b", "PUT a"])
            Assert.StartsWith("-ERR syntax", Ask(0, bad));
        Assert.Contains("1 MB", Ask(0, "AMEND SET a " + new string('x', SharedDocument.MaxBytes)));
        Assert.Equal("*0\r\n", Ask(0, "GET"));

        NetClient tool = _region[0].Connect();
        Assert.Equal(Ok, _region.Call(tool, "AUTH", "tool", "any"));
        Assert.Equal(":1\r\n", _region.Call(tool, "CLUSTER FACTS AMEND SET manager 1".Split(' ')));
        foreach (string secret in (string[])["GET", "COPY token", "FENCE token 1", "AMEND SET token 1", "AMEND SET manager 2 IF token 1"])
            Assert.StartsWith("-NOPERM", _region.Call(tool, $"CLUSTER FACTS {secret}".Split(' ')));
    }

    [Fact]
    public void A_fenced_connection_ends_when_its_entry_loses_the_line()
    {
        NetClient former = _region[0].Connect(), next = _region[1].Connect();
        Assert.Equal(":1\r\n", Ask(0, "AMEND SET job first\nbegun"));
        Assert.Equal(":0\r\n", _region.Call(next, "CLUSTER", "FACTS", "FENCE", "job", "firs"));
        Assert.Equal(":1\r\n", _region.Call(former, "CLUSTER", "FACTS", "FENCE", "job", "first"));
        Assert.Equal(":1\r\n", Ask(0, "AMEND SET job halfway\nfirst"));
        Assert.False(former.IsClosed);

        Assert.Equal(":1\r\n", Ask(2, "AMEND SET job second"));
        Assert.Equal(":1\r\n", _region.Call(next, "CLUSTER", "FACTS", "FENCE", "job", "second"));
        Assert.Equal((true, false), (former.IsClosed, next.IsClosed));
        Assert.Equal(":1\r\n", Ask(1, "AMEND DEL job"));
        Assert.True(next.IsClosed);
        Assert.StartsWith("-ERR syntax", Ask(0, "FENCE job"));
    }

    private string Ask(int node, string line) => _region.Ask(_region[node], $"CLUSTER FACTS {line}");
}
