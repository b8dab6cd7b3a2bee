using System;
using System.Linq;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Hexad.Engine.Tests.Cluster;
using Hexad.Web;
using Xunit;

namespace Hexad.Engine.Tests.Web;

/// <summary>What nodes report to the dashboard: their figures, their history, and the slots that move.</summary>
public sealed class ReportTests
{
    private const int EndsAt = 0, Commands = 2, Median = 3, Hits = 5, Misses = 6, MaxBytes = 8, Lag = 9;

    [Theory]
    [InlineData("CONFIG SET replica-priority 7", 1, 1)]
    [InlineData("CONFIG SET maxmemory-policy allkeys-lru", 1, 2)]
    [InlineData("ACL SETUSER former on nopass", 2, 1)]
    [InlineData("ACL SETUSER default (~a +get)", 2, 1)]
    public void A_node_with_other_users_or_shared_options_reports_other_digests(string change, int userDigests, int optionDigests)
    {
        WebScene page = WebScene.Three();
        page.Net.Hosts[1].Connect().Run(change);
        page.Watch(3);
        Assert.Equal((userDigests, optionDigests), (Count("usersDigest"), Count("optionsDigest")));

        int Count(string name) => page.Net.Hosts.DistinctBy(host => page.StatusOf(host).GetProperty("report").GetProperty(name).ToString())
            .Count();
    }

    [Fact]
    public void The_digest_of_the_users_tells_nothing_about_their_passwords()
    {
        WebScene page = WebScene.Three();
        string[] passwords = [">one", ">two >three", "nopass"];
        for (int i = 0; i < passwords.Length; i++) page.Net.Hosts[i].Connect().Run($"ACL SETUSER app on ~* +get {passwords[i]}");
        page.Watch(3);
        Assert.Single(page.Net.Hosts.DistinctBy(host => page.StatusOf(host).GetProperty("report").GetProperty("usersDigest").ToString()));
    }

    [Fact]
    public void A_page_that_is_opened_now_gets_the_last_hour_and_no_more()
    {
        (WebScene page, NetClient client) = WebScene.Standalone(static options => options.Hz = 1);
        client.Run("GET early");
        page.Net.Run(30 * 60_000);
        page.Host.TickNs = 1000;
        foreach (string command in (string[])["CONFIG SET maxmemory 100mb", "SET k v", "GET k", "GET k", "GET none"]) client.Run(command);
        page.Host.TickNs = 0;
        page.Net.Run(40 * 60_000);
        long[][] samples = History(page);
        Assert.InRange(samples.Length, 719, 721);
        Assert.All(samples, static sample => Assert.Equal(0, sample[EndsAt] % 5000));
        long[] busy = Assert.Single(samples, static sample => sample[Commands] > 0);
        Assert.Equal((4, 2, 1, 100 << 20), (busy[Commands], busy[Hits], busy[Misses], busy[MaxBytes]));
        Assert.InRange(busy[Median], 1000, 10_000);
        Assert.Equal(-1, samples[^1][Median]);
    }

    [Fact]
    public void The_history_exists_only_while_the_port_is_on_and_survives_a_reset_of_the_counters()
    {
        (WebScene page, NetClient client) = WebScene.Standalone();
        for (int i = 0; i < 10; i++) client.Run("GET k");
        page.Net.Run(10_000);
        client.Run("CONFIG RESETSTAT");
        client.Run("GET k");
        page.Net.Run(10_000);
        Assert.Equal([10, 1], History(page).Select(static sample => sample[Misses]).Where(static misses => misses != 0));
        client.Run("CONFIG SET metrics-port 0");
        page.Net.Run(10_000);
        Assert.Equal("$2\r\n{}\r\n", client.Run("CLUSTER REPORT HISTORY"));
    }

    [Fact]
    public void A_redirected_and_replicated_write_counts_once()
    {
        WebScene page = WebScene.Three();
        NetHost replica = NetScene.AddReplica(page.Net, page.Host, 7004, WebScene.Monitored);
        NetClient client = page.Host.Connect();
        page.Net.Run(10_000);
        NetClient astray = replica.Connect();
        long before = Sum(page.Host), replicaBefore = Sum(replica);
        for (int i = 0; i < 300; i++)
        {
            Assert.StartsWith("-MOVED", astray.Run($"INCR {NetScene.KeyOf(page.Host)}"));
            client.Run($"INCR {NetScene.KeyOf(page.Host)}");
            client.Run("PING");
            page.Net.Run(10);
        }

        Assert.InRange(Report(page.Host).GetProperty("clientCommandsPerSecond").GetInt32(), 90, 110);
        Assert.InRange(Report(page.Host).GetProperty("applicationCallsPerSecond").GetInt32(), 90, 110);
        Assert.Equal(0, Report(replica).GetProperty("clientCommandsPerSecond").GetInt32());
        page.Net.Run(10_000);
        Assert.Equal((300, 0), (Sum(page.Host) - before, Sum(replica) - replicaBefore));

        page.Net.Run(1000);
        Assert.All(Report(replica).GetProperty("history").EnumerateArray(), static sample => Assert.Equal(0, sample[Commands].GetInt64()));

        replica.IsFrozen = true;
        client.Run($"SET {NetScene.KeyOf(page.Host)} {new string('x', 5000)}");
        page.Net.Run(2000);
        Assert.InRange(History(page)[^1][Lag], 5000, 6000);

        long Sum(NetHost host) => History(page, $"?node={NetScene.Id(host)}").Sum(static sample => sample[Commands]);
    }

    [Fact]
    public void A_node_gives_its_whole_report_again_when_it_may()
    {
        WebScene page = WebScene.Three();
        NetHost other = page.Net.Hosts[1];
        NetClient client = other.Connect();
        NetScene.RefuseCalls(page.Net, other);
        client.Run("ACL SETUSER default -cluster|report");
        page.Watch(2);
        Assert.False(page.StatusOf(other).GetProperty("report").TryGetProperty("slow", out _));
        client.Run("ACL SETUSER default +cluster|report");
        page.Watch(7);
        Assert.True(page.StatusOf(other).GetProperty("report").TryGetProperty("slow", out _));
    }

    [Fact]
    public void The_report_of_a_silent_node_shows_its_age()
    {
        WebScene page = WebScene.Three();
        NetHost other = page.Net.Hosts[1];
        page.Watch(2);
        other.IsFrozen = true;
        page.Watch(4);
        Assert.True(page.StatusOf(other).GetProperty("ageMs").GetInt32() >= 4000);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_node_that_does_not_answer_has_the_code_silent_before_it_is_suspected(bool refusesCalls)
    {
        WebScene page = WebScene.Three();
        foreach (NetHost host in page.Net.Hosts) host.Connect().Run("CONFIG SET cluster-node-timeout 60000");
        NetHost other = page.Net.Hosts[1];
        if (refusesCalls) NetScene.RefuseCalls(page.Net, other);
        page.Watch(2);
        Assert.Equal("", page.StatusOf(other).GetProperty("faultCode").GetString());
        other.IsFrozen = true;
        page.Watch(8);
        Assert.Equal("ok", page.StatusOf(other).GetProperty("health").GetString());
        Assert.Equal("silent", page.StatusOf(other).GetProperty("faultCode").GetString());
    }

    [Fact]
    public void Events_have_kinds_and_a_report_with_others_is_refused()
    {
        WebScene page = WebScene.Three();
        page.Net.Hosts[1].IsFrozen = true;
        page.Net.Run(30_000);
        JsonElement events = Report(page.Host).GetProperty("events");
        Assert.Contains("as failing (quorum reached).\",\"kind\":\"Trouble\"", events.ToString(), StringComparison.Ordinal);
        Assert.NotNull(ReceivedReport.Read($"{{\"events\":{events}}}"));
        Assert.Null(ReceivedReport.Read("{\"events\":[5]}"));
    }

    [Fact]
    public void Slow_commands_are_shown_in_UTF_8()
    {
        (_, NetHost host, NetClient client) = NetScene.Fresh(static options => options.ClusterEnabled = false);
        client.Run("CONFIG SET slowlog-log-slower-than 0");
        client.Call("MSET", KeyBrowserTests.Bytes("größe"), "\xff a", "k", KeyBrowserTests.Bytes(new string('語', 100)));
        Assert.Equal($"MSET größe \"\\xff a\" k {new string('語', 42)}…",
            Report(host).GetProperty("slow")[0].GetProperty("call").GetString());
    }

    [Fact]
    public void A_slow_write_is_shown_for_the_primary_and_not_for_its_replica()
    {
        WebScene page = WebScene.Three();
        NetHost primary = page.Host, replica = NetScene.AddReplica(page.Net, primary, 7004, WebScene.Monitored);
        foreach (NetHost host in (NetHost[])[primary, replica]) host.Connect().Run("CONFIG SET slowlog-log-slower-than 0");
        primary.Connect().Run($"SET {NetScene.KeyOf(primary)} written");
        page.Net.Run(1000);
        Assert.Contains("written", Report(primary).GetProperty("slow").ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("written", Report(replica).GetProperty("slow").ToString(), StringComparison.Ordinal);
        Assert.Contains("written", replica.Connect().Run("SLOWLOG GET -1"), StringComparison.Ordinal);
    }

    [Fact]
    public void The_login_of_another_node_is_no_slow_command()
    {
        NodeNet net = NetScene.Three(static options =>
        {
            WebScene.Monitored(options);
            options.SlowlogLogSlowerThanUs = 0;
        });
        new WebScene(net, net.Hosts[0]).Watch(2);
        Assert.Contains("CALLS", net.Hosts[1].Connect().Run("SLOWLOG GET -1"), StringComparison.Ordinal);
        Assert.DoesNotContain("CALLS", Report(net.Hosts[1]).GetProperty("slow").ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_reshard_reports_its_progress_and_no_slow_commands()
    {
        WebScene page = WebScene.Three();
        NetHost source = page.Host, target = page.Net.Hosts[1];
        NetHost replica = NetScene.AddReplica(page.Net, target, 7004, WebScene.Monitored);
        NetClient client = source.Connect();
        for (int i = 0; i < 100; i++) client.Run($"SET {{{NetScene.KeyOf(source)}}}{i} v");
        foreach (NetHost host in page.Net.Hosts) host.Connect().Run("CONFIG SET slowlog-log-slower-than 0");
        target.Connect().Run("CLUSTER MIGRATION IMPORT 0 5000");
        Assert.True(page.Net.RunUntil(() => target.Node.State.Databases.IncomingCount == 100, 5000) >= 0);
        Assert.Equal(100, Report(source).GetProperty("moves")[0].GetProperty("keys").GetInt32());
        Assert.Equal(100, Report(target).GetProperty("moves")[0].GetProperty("received").GetInt32());
        page.Net.Run(5000);
        Assert.Equal("Completed", Report(target).GetProperty("endedMoves")[0].GetProperty("state").GetString());
        foreach (NetHost host in (NetHost[])[source, target, replica])
        {
            Assert.DoesNotMatch("RESTORE|SYNCSLOTS|REPORT|REPLCONF", Report(host).GetProperty("slow").ToString());
            Assert.DoesNotContain("RESTORE", host.Connect().Run("SLOWLOG GET -1"), StringComparison.Ordinal);
        }
    }

    private static JsonElement Report(NetHost host) =>
        JsonElement.Parse(Encoding.Latin1.GetBytes(host.Connect().Run("CLUSTER REPORT").Split("\r\n")[1]));

    private static long[][] History(WebScene page, string query = "") =>
    [
        .. page.Json("/history.json" + query).GetProperty("history").EnumerateArray()
            .Select(static sample => sample.EnumerateArray().Select(static number => number.GetInt64()).ToArray()),
    ];
}
