using System;
using System.IO;
using System.Linq;
using System.Net;
using System.Text.RegularExpressions;
using System.Threading.Tasks;

using Hexad.Processes;

using StackExchange.Redis;

using Xunit;

namespace Hexad.Embedded.Tests;

/// <summary>StackExchange.Redis uses one of several primary ports, and ignores a failure while it is choosing that one.</summary>
public sealed partial class PortChoiceTests
{
    [Fact]
    [Trait("length", "long")]
    public async Task The_client_leaves_a_node_that_dies_while_it_waits_for_another()
    {
        await using HexadCluster cluster = await HexadCluster.StartAsync(shards: 1, replicasPerShard: 2,
            static options => options.SingleShard = true);
        await using ConnectionMultiplexer redis = await Clients.ConnectAsync($"{cluster.Configuration},tiebreaker=");
        IDatabase database = redis.GetDatabase();
        var chosen = (IPEndPoint)(await database.IdentifyEndpointAsync("a"))!;
        HexadNode late = cluster.Nodes.Last(node => node.PrimaryPort != chosen.Port);
        var hasFailed = new TaskCompletionSource();
        redis.ConnectionFailed += (_, _) => hasFailed.TrySetResult();

        await late.PauseAsync();
        Task choice = redis.ReconfigureAsync("a test");
        await redis.GetServer(chosen).PingAsync();
        await cluster.Nodes.Single(node => node.PrimaryPort == chosen.Port).KillAsync();
        await hasFailed.Task.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        await choice;
        await late.ResumeAsync();

        await cluster.WaitUntilHealthyAsync();
        Assert.True(await Clients.RetryAsync(() => database.StringSetAsync("a", 1)));
    }

    [Fact]
    public void Connect_prints_the_handler_that_is_tested() =>
        Assert.Equal(HandlerIn("tests/Embedded.Tests/Clients.cs"), HandlerIn("src/tools/Machines/Verbs/Clients/LibrarySettings.cs"));

    private static string[] HandlerIn(string file) =>
        Assert.Single(Handler().Matches(File.ReadAllText(SourceTree.PathTo(file)))).Value.Split('\n', StringSplitOptions.TrimEntries);

    [GeneratedRegex(@"connection\.ConnectionFailed \+=.*?\}\);", RegexOptions.Singleline)]
    private static partial Regex Handler();
}
