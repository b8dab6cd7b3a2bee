using System;
using System.Linq;
using System.Text.Json;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.Web;

/// <summary>The findings that a node serves.</summary>
public sealed class FindingPageTests
{
    [Fact]
    public void The_metrics_of_all_nodes_have_the_findings_of_the_page()
    {
        WebScene page = WebScene.Three();
        page.Watch(2);
        string[] shown = [.. Findings(page, "no-replica").Select(static found =>
            $"hexad_finding{{code=\"no-replica\",severity=\"risk\",subject=\"{found.GetProperty("subject")}\"}} 1").Order()];
        Assert.Equal(3, shown.Length);
        Assert.Equal(shown, page.Net.Hosts.SelectMany(static host => host.Node.Web.Metrics().Split('\n'))
            .Where(static line => line.Contains("no-replica", StringComparison.Ordinal)).Order());
    }

    [Fact]
    public void A_full_server_prints_a_command_with_the_login_of_the_viewer()
    {
        (WebScene page, NetClient client) = WebScene.Standalone();
        Assert.Empty(page.Json("/status.json").GetProperty("findings").EnumerateArray());
        client.Run("ACL SETUSER ops on >secret +@all");
        client.Run("SET key value");
        client.Run("CONFIG SET maxmemory 1");
        JsonElement found = Assert.Single(Findings(page with { Login = "ops:secret" }, "memory-full"));
        Assert.Matches(@"^hexad cli --user ops --pass PASSWORD -h localhost -p \d+ CONFIG SET", $"{found.GetProperty("remedy")[1]}");
    }

    [Theory]
    [InlineData("open-slots", true, "CLUSTER SETSLOT 0 IMPORTING FIRST")]
    [InlineData("stray-keys", true, "CLUSTER SETSLOT 3300 IMPORTING FIRST;ASKING;SET b 1;CLUSTER SETSLOT 3300 STABLE")]
    [InlineData("no-masterauth", true, "CONFIG SET requirepass secret;ACL SETUSER default nopass")]
    [InlineData("no-zone", false, "CONFIG SET availability-zone east")]
    public void The_page_shows_what_only_another_node_can_know(string code, bool isInItsMetrics, string commands)
    {
        WebScene page = WebScene.Three();
        page.Watch(2);
        Assert.Empty(Findings(page, code));
        NetClient client = page.Net.Hosts[1].Connect();
        foreach (string command in commands.Replace("FIRST", NetScene.Id(page.Net.Hosts[0]), StringComparison.Ordinal).Split(';'))
            Assert.Equal("+OK\r\n", NetScene.Await(page.Net, client, command));
        page.Watch(3);
        Assert.Single(Findings(page, code));
        Assert.Equal(isInItsMetrics, page.Net.Hosts[1].Node.Web.Metrics().Contains($"code=\"{code}\"", StringComparison.Ordinal));
    }

    [Fact]
    public void The_page_compares_clocks_and_the_meaning_of_rights()
    {
        WebScene page = WebScene.Three();
        foreach ((NetHost host, string rules) in page.Net.Hosts.Zip(["+@read", "+@read +get", "-set +@read"]))
            host.Connect().Run($"ACL SETUSER shop {rules}");
        page.Watch(2);
        Assert.Empty(Findings(page, "user-differs").Concat(Findings(page, "clocks-differ")));
        page.Net.Hosts[2].ClockAheadMs = 2000;
        page.Watch(2);
        Assert.Single(Findings(page, "clocks-differ"));
    }

    [Fact]
    public void A_change_of_the_key_groups_that_does_not_end_is_shown()
    {
        WebScene page = WebScene.Three();
        page.Net.Hosts[2].IsFrozen = true;
        page.Net.Hosts[0].Connect().Run("CLUSTER KEY-GROUPS ADD jobs=job:");
        page.Net.Run(200);
        Assert.Single(Findings(page, "groups-changing"));
    }

    [Fact]
    public void A_bus_port_that_cannot_be_reached_is_shown()
    {
        WebScene page = WebScene.Three();
        page.Net.Hosts[1].Connect().Run("CONFIG SET cluster-announce-bus-port 9");
        Assert.NotEqual(-1,
            page.Net.RunUntil(() => NetScene.Machine(page.Net.Hosts[0]).Nodes.All.Any(static node => node.BusPort == 9), 20_000));
        page.Net.Run(200);
        Assert.Single(Findings(page, "bus-blocked"));
    }

    private static JsonElement[] Findings(WebScene page, string code) =>
        [.. page.Json("/status.json").GetProperty("findings").EnumerateArray().Where(found => found.GetProperty("code").ValueEquals(code))];
}
