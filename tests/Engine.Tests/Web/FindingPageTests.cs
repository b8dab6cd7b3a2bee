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

    private static JsonElement[] Findings(WebScene page, string code) =>
        [.. page.Json("/status.json").GetProperty("findings").EnumerateArray().Where(found => found.GetProperty("code").ValueEquals(code))];
}
