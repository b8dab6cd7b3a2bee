using System;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Calls the nodes of this machine from any thread, and keeps a connection to each.</summary>
internal sealed class LocalNodes(MachineDirectory machine) : IDisposable
{
    private const int LinksMs = 8000, LinksPauseMs = 250, StartMs = 5000;

    private static readonly ConnectOptions WebTimeouts = new() { ConnectTimeoutMs = 3000, ReplyTimeoutMs = 10_000 };

    private readonly ConcurrentDictionary<Endpoint, NodeClient> _idle = new();

    /// <summary>The facts of the cluster, through any node that runs.</summary>
    public ClusterFacts Facts => new(command => Send(AnyNode, command));

    /// <summary>Whether a node has met another.</summary>
    public bool HaveMet => ClusterInfos().Any(static info => InfoText.Number(info, "cluster_known_nodes") > 1);

    /// <summary>Whether all nodes know a cluster with slots.</summary>
    public bool KnowSlots => ClusterInfos().All(static info => InfoText.Number(info, "cluster_slots_assigned") > 0);

    /// <summary>Whether each node answers, or is known to be damaged.</summary>
    public bool HaveAllStarted => machine.Nodes.Where((_, index) => NodeTrouble.Of(machine, index) is not { IsDamage: true }).All(Answers);

    /// <summary>Whether a node keeps the client port closed until it reaches a shard that serves.</summary>
    public bool AreIsolated =>
        machine.Nodes.Any(node => TryCall(node, "INFO", "cluster") is { } info && InfoText.Number(info.Text, ClosedPort.Field) == 1);

    private Endpoint AnyNode => machine.Nodes.OrderBy(machine.IsUnsound).FirstOrDefault(Answers) ?? machine.SoundNode;

    /// <summary>The reply of a node. An error is a <see cref="MachineException"/>.</summary>
    public Reply Call(Endpoint node, params string[] command) => Send(node, command) is var reply && reply.IsError
        ? throw new MachineException($"The node {node} refuses {command[0]}: {reply.Text}") : reply;

    /// <summary>Like <see cref="Call"/>; null if the node does not answer, or refuses.</summary>
    public Reply? TryCall(Endpoint node, params string[] command)
    {
        try
        {
            return Call(node, command);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            return null;
        }
    }

    /// <summary>A node's CLUSTER NODES; empty if it does not answer.</summary>
    public List<NodeView> ViewsOf(Endpoint node) =>
        TryCall(node, "CLUSTER", "NODES") is { } reply && NodeView.TryParse(reply.Text, out List<NodeView> views) ? views : [];

    /// <summary>Makes the running nodes use the secrets with these names, as they are in the files. The others read those.</summary>
    public void Apply(ICollection<string> changed)
    {
        bool Has(string name) => changed.Intersect([name, MachineSecrets.Next(name), MachineSecrets.Former(name)]).Any();
        var configs = new NodeConfigs(machine);
        bool endsOldBusSecret = Has(MachineSecrets.BusSecret) && machine.AcceptedSecrets(MachineSecrets.BusSecret).Length == 1;
        // Links change their secret while both are accepted. Those that cannot are closed below and opened again.
        if (endsOldBusSecret) _ = AwaitOneBusSecret();
        foreach (Endpoint node in Running())
        {
            if (Has(MachineSecrets.NodePassword) || Has(MachineSecrets.BusSecret))
                Call(node, ["CONFIG", "SET", .. configs.SecretOptions().SelectMany(static option => new[] { option.Name, option.Value })]);
            if (Has(MachineSecrets.Authority)) Call(node, "CONFIG", "SET", "tls-ca-cert-file", machine.TrustFile);
        }

        if (endsOldBusSecret && !AwaitOneBusSecret())
            throw new MachineException($"A node of {machine.Settings.Address} still has links with the old secret. Run the command again.");
        if (Has(MachineSecrets.NodePassword) && machine.AcceptedSecrets(MachineSecrets.NodePassword).Length == 1)
            new OldConnections(machine).CloseRevokedLinks();
    }

    /// <summary>Whether a node has the data of its shard and admits clients. Without a metrics port, having loaded is enough.</summary>
    public bool IsReady(int index)
    {
        if (!Answers(machine.Nodes[index])) return false;
        int port = int.TryParse(machine.AcceptedOptions(index)?.GetValueOrDefault("metrics-port"), out int edited)
            ? edited : machine.Settings.MetricsPort + index;
        if (port == 0) return HasLoaded(machine.Nodes[index]);
        try
        {
            using var web = Connection.Open(new Endpoint(machine.Settings.Address, port), WebTimeouts);
            web.Raw("GET /health/ready HTTP/1.0\r\n\r\n"u8);
            web.Flush();
            return web.ReadRaw("HTTP/1.1 200".Length).EndsWith(" 200"u8);
        }
        catch (ConnectionException e)
        {
            return e.IsAbsent;
        }
    }

    /// <summary>Whether a node loads its files or a copy of its primary, which takes as long as it takes.</summary>
    public bool IsLoading(Endpoint node) => InfoOf(node) is { } info && InfoText.Field(info, "damaged_file") is null
        && InfoText.Number(info, "loading") + InfoText.Number(info, "master_sync_in_progress") > 0;

    public bool HasLoaded(Endpoint node) => InfoOf(node) is { } info && InfoText.Number(info, "loading") == 0;

    /// <summary>What is damaged, and whether the shard serves without the node; null unless the node reports damage.</summary>
    public (string Reason, bool IsReplaceable)? DamageOf(Endpoint node)
    {
        if (InfoOf(node) is not { } info || InfoText.Field(info, "damaged_file") is not { } file) return null;
        return ($"{file}: {InfoText.Field(info, "damaged_reason")}", InfoText.Number(info, "damaged_replaceable") == 1);
    }

    /// <summary>Whether a damaged node is kept only for the changes that a backup or a standby has yet to read.</summary>
    public bool AwaitsReaders(Endpoint node) => InfoOf(node) is { } info && InfoText.Number(info, "damaged_awaits_readers") == 1;

    public void Dispose()
    {
        foreach (Endpoint node in _idle.Keys.OrderBy(static node => $"{node}", StringComparer.Ordinal)) TakeIdle(node)?.Dispose();
    }

    // A node that is starting may have read the old secrets. It soon answers, or is down again.
    public IEnumerable<Endpoint> Running() => machine.Nodes.Where((node, index) =>
    {
        for (long endMs = Ambient.NowMs + StartMs; NodeTrouble.Of(machine, index) is not { IsDown: true }; Ambient.Sleep(LinksPauseMs))
        {
            if (Answers(node) || Ambient.NowMs >= endMs) return true;
        }

        return false;
    });

    private bool AwaitOneBusSecret() => Polling.Until(() => !Running().Any(HasLinksWithOtherSecret), LinksMs, LinksPauseMs);

    private bool HasLinksWithOtherSecret(Endpoint node) =>
        InfoText.Number(Call(node, "INFO", "cluster").Text, "cluster_links_with_other_secret") > 0;

    private IEnumerable<string> ClusterInfos() => machine.Nodes.Select(node => Call(node, "CLUSTER", "INFO").Text);

    public bool Answers(Endpoint node) => InfoOf(node) is not null;

    private string? InfoOf(Endpoint node) => TryCall(node, "INFO", "persistence", "replication")?.Text;

    private Reply Send(Endpoint node, string[] command)
    {
        NodeClient client = TakeIdle(node) ?? new NodeClient([node], machine.Login, NodeSession.Timeouts);
        CallResult<Reply> result = client.Call(command);
        if (!_idle.TryAdd(node, client)) client.Dispose();
        if (result.IsOk) return result.Value;
        return result.Error.Cause is null ? Reply.Scalar(ReplyKind.Error, result.Error.Message)
            : throw new MachineException($"The node {node} does not answer: {result.Error.Message}.");
    }

    private NodeClient? TakeIdle(Endpoint node) => _idle.TryRemove(node, out NodeClient? client) ? client : null;
}
