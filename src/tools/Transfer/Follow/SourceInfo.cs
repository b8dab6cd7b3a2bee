using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Transfer;

/// <summary>The reply of a server to INFO, and what it knows of its cluster.</summary>
internal sealed record SourceInfo(Endpoint Address, string Text)
{
    /// <summary>Its reply to CLUSTER NODES, with the hosts that clients use. Empty without a cluster.</summary>
    public IReadOnlyList<NodeView> Nodes { get; init; } = [];

    /// <summary>Whether it takes part in a migration of slots, of either kind.</summary>
    public bool MovesSlots { get; init; }

    public NodeView? Myself => Nodes.FirstOrDefault(static node => node.IsMyself);

    /// <summary>It changes with each start of the process.</summary>
    public string RunId => InfoText.Field(Text, "run_id") ?? $"{Address}";

    public string? ReplicationId => InfoText.Field(Text, "master_replid");

    /// <summary>The stream that it had before its promotion or restart, or null.</summary>
    public string? FormerId => InfoText.Field(Text, "master_replid2") is { } id && id.AsSpan().ContainsAnyExcept('0') ? id : null;

    public long Offset => InfoText.Number(Text, "master_repl_offset");

    /// <summary>How much it has of the stream <see cref="FormerId"/>.</summary>
    public long FormerOffset => InfoText.Number(Text, "second_repl_offset") - 1;

    public long KeyCount => InfoText.Databases(Text).Sum(database => InfoText.KeyCount(Text, database, "keys"));

    /// <summary>Whether it has paused its writers, and waits for its replicas before it exits.</summary>
    public bool IsShuttingDown => InfoText.Field(Text, "shutdown_in_milliseconds") is not null;

    /// <summary>Whether its scripts ignore min-replicas-to-write.</summary>
    public bool LetsScriptsPassFence =>
        Version.TryParse(InfoText.Field(Text, "redis_version"), out Version? version) && version < new Version(6, 2, 7);

    public bool IsSentinel => InfoText.Field(Text, "sentinel_masters") is not null;

    public bool IsValkey => InfoText.Field(Text, "valkey_version") is not null;

    public bool HasKeyGroups => !new GroupState(new(Text)).Groups.IsEmpty;

    public bool IsPrimary => !IsSentinel && Primary is null;

    /// <summary>Null unless the server is a replica.</summary>
    public Endpoint? Primary =>
        InfoText.Field(Text, "master_host") is { } host ? new(host, (int)InfoText.Number(Text, "master_port")) : null;

    /// <summary>Those that listen on a port, unlike this tool.</summary>
    public IEnumerable<Endpoint> Replicas => Lines("connected_slaves", "slave")
        .Select(static line => new Endpoint(ValueIn(line, "ip"), CNumber.Int32(ValueIn(line, "port")))).Where(static it => it.Port > 0);

    /// <summary>The primaries that a sentinel watches.</summary>
    public IEnumerable<Endpoint> Watched => Lines("sentinel_masters", "master")
        .Select(static line => Endpoint.TryParse(ValueIn(line, "address"), out Endpoint address) ? address : null).OfType<Endpoint>();

    /// <inheritdoc cref="ImportOrder.JsonVersion"/>
    public int JsonVersion { get; } = InfoText.Field(Text, "hexad_version") is not null ? 0
        : Module(Text, "json") is not null ? ImportOrder.ValkeyJson : CNumber.Int32(ValueIn(Module(Text, "ReJSON"), "ver"));

    /// <summary>Whether its stream is the one with this id, or continues that after a failover.</summary>
    public bool Continues(string? id) => id is not null && (ReplicationId == id || FormerId == id);

    public bool SharesHistoryWith(SourceInfo other) => Continues(other.ReplicationId) || Continues(other.FormerId);

    private static string ValueIn(string? line, string name) =>
        line?.Split(',').Select(static pair => pair.Split('=')).FirstOrDefault(pair => pair[0] == name)?[^1] ?? "";

    private IEnumerable<string?> Lines(string count, string prefix) =>
        Enumerable.Range(0, (int)InfoText.Number(Text, count)).Select(index => InfoText.Field(Text, $"{prefix}{index}"));

    private static string? Module(string text, string name) => Array.Find(text.Split('\n'), line => ValueIn(line, "module:name") == name);
}
