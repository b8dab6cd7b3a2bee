using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.Json;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>A source and its standby as processes. Each reaches the other through a load balancer.</summary>
public abstract class RegionScene : IDisposable
{
    private readonly List<Region> _regions = [];

    public void Dispose()
    {
        foreach (Region region in _regions) region.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected Region Start(int shards, int replicas, params string[] options)
    {
        _regions.Add(new Region(SourceTree.Hexad, shards, replicas, options));
        return _regions[^1];
    }

    private protected Region StartSource(int shards, int replicas, params string[] options)
    {
        Region source = Start(shards, replicas, options);
        source.Succeed("changes", source.Address, "on");
        return source;
    }

    private protected static string Follow(Region standby, Region source, params string[] options) =>
        standby.Succeed(["standby", standby.Address, source.Balancer.Address, .. options]);

    private protected static string[] Switch(Region from, Region to) => ["switch", from.Balancer.Address, to.Balancer.Address];

    /// <summary>Sends a command through the load balancer.</summary>
    private protected static Reply Call(Region region, params string[] command)
    {
        using var connection = Connection.Open(new Endpoint("127.0.0.1", region.Balancer.Port));
        return connection.CallAsOperator(command, out _);
    }

    /// <summary>A field of CLUSTER STANDBY STATUS; empty while there is none.</summary>
    private protected static string Status(Region region, string field) =>
        Call(region, "CLUSTER", "STANDBY", "STATUS").Find(field)?.Text ?? "";

    /// <summary>The results of a run of the tool with <c>--cluster-json</c>.</summary>
    private protected static JsonElement[] Results(Region region, params string[] arguments) =>
        [.. JsonElement.Parse(region.Succeed([.. arguments, "--cluster-json"])).GetProperty("result").EnumerateArray()];

    /// <summary>Waits until the standby has all that the source has now.</summary>
    private protected static void AwaitStep(Region standby)
    {
        long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        Patience.Until(() => standby.Primaries.Select(static node => node.Field("standby_applied_stamp", "INFO", "standby"))
                .Where(static stamp => stamp.Length > 0).ToArray() is [_, ..] stamps && stamps.All(stamp => CNumber.Integer(stamp) > now)
                && CNumber.Integer(Status(standby, "stamp")) > now,
            "the standby has caught up", explanation: () => $"{standby.Tool("lag", standby.Address)}");
    }

    /// <summary>Waits until each node of a source knows its standby. Each learns that by itself, and the balancer leads to any.</summary>
    private protected static void AwaitKnownStandby(Region source)
    {
        foreach (ServerProcess node in source.Nodes)
        {
            Patience.Until(() => source.Tool("lag", node.Address).Code == 0, $"{node.Address} knows its standby",
                explanation: () => $"{source.Tool("lag", node.Address)}");
        }
    }

    /// <summary>Runs the tool, which must fail and say this.</summary>
    private protected static void Refuses(Region region, string text, params string[] arguments)
    {
        Outcome outcome = region.Tool(arguments);
        Assert.True(outcome.Code == 1 && $"{outcome}".Contains(text, StringComparison.Ordinal), $"{arguments[0]}: {outcome}");
    }

    /// <summary>Waits until <c>lag</c> fails and says this.</summary>
    private protected static void AwaitComplaint(Region region, string text) => Patience.Until(
        () => region.Tool("lag", region.Address) is { Code: 1 } outcome && outcome.Output.Contains(text, StringComparison.Ordinal),
        $"lag says '{text}'", explanation: () => $"{region.Tool("lag", region.Address)}");
}
