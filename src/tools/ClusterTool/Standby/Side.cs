using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// A source or a standby, reached at one address: any node, or a load balancer. The node that answers acts for its whole cluster. Every
/// call here can be repeated, and is, through failovers and lost connections. The methods print their errors.
/// </summary>
public sealed class Side(Endpoint endpoint, ClusterRequest request, ClusterLog log) : IDisposable
{
    private const int RetryMs = 20, LongestRetryMs = 500, SilentMs = 2_000, WatchMs = 500;

    // Twice the default of cluster-call-timeout, for which the node tries by itself.
    private const int ReplyTimeoutMs = 60_000;

    // A machine that loses its power closes no connection. So another entrance is tried early, with twice the time.
    private const int FirstReplyTimeoutMs = 5_000;

    private ClusterNode? _node;
    private int _entranceIndex;
    private bool _hasAnnouncedWait;

    public Endpoint Endpoint => endpoint;

    /// <summary>The addresses that lead to this side. The next one is used when a connection has failed.</summary>
    public IReadOnlyList<Endpoint> Entrances { get; init; } = [endpoint];

    /// <summary>The name of its connections, by which a later command can close them; null for none.</summary>
    public string? ClientName { get; init; }

    /// <summary>Runs twice a second while a reply is outstanding. It must not use this side.</summary>
    public Action? WhileWaiting { get; set; }

    /// <summary>The connection; null before <see cref="Open"/>, and after a call that has lost it.</summary>
    public ClusterNode? Node => _node;

    /// <summary>Whether a call has failed because a shard of this cluster is down.</summary>
    public bool LacksShard { get; private set; }

    /// <summary>Connects, and returns the state; null after an error.</summary>
    public StandbyStatus? Open()
    {
        _node = ClusterNode.Connect(endpoint, log, request.Credentials);
        if (_node is null || !Ask(out Reply info, "INFO", "standby")) return null;
        if (InfoText.Field(info.Text, "standby_state") is not null) return Status();
        log.Bad($"[ERR] {endpoint} knows no standby. It needs Hexad, in a cluster or as a single shard.");
        return null;
    }

    /// <summary>Null after an error.</summary>
    public StandbyStatus? Status()
    {
        if (!AskStandby(out Reply reply, "STATUS")) return null;
        StandbyStatus? status = StandbyStatus.Of(name => reply.Find(name)?.Text);
        if (status is null) log.Bad($"[ERR] {endpoint} is in a state that this program does not know. Use the program of its release.");
        return status;
    }

    /// <summary>Adds the name of its stream to a state; null after an error.</summary>
    public SwitchSide? WithStream(StandbyStatus? status) =>
        status is not null && Changes() is { } changes ? new($"{this}", status, InfoText.Field(changes, "changes_stream")) : null;

    /// <summary>INFO changes; null after an error.</summary>
    public string? Changes() => Ask(out Reply info, "INFO", "changes") ? info.Text : null;

    /// <summary>A stream of changes of this side. The errors that it returns have been printed.</summary>
    public ChangeStream Stream(string name) =>
        new(name, command => Ask(out Reply reply, command) || reply.IsError ? reply : Reply.Scalar(ReplyKind.Error, "ERR no reply"));

    /// <summary>All its nodes, which also try an address. Null after an error.</summary>
    public InfoFields[]? Nodes(Endpoint? source = null) =>
        AskStandby(out Reply nodes, source is { } at ? ["NODES", at.Host, $"{at.Port}"] : ["NODES"]) ? NodesIn(nodes) : null;

    public static InfoFields[] NodesIn(Reply reply) => [.. reply.Elements.Select(static node => new InfoFields(node.Text))];

    /// <summary>Carries out an <see cref="OrderKind.Standby"/>.</summary>
    public bool Perform(Order order) => AskStandby(out _, [.. order.Arguments]);

    /// <summary>Whether the address leads to the ordinary port of a node in a sharded cluster. A primary-port hides its cluster.</summary>
    public bool IsOrdinaryPort() => _node is { IsSingleShard: false } && _node.TryRequest(out Reply info, out _, "INFO", "cluster")
        && InfoText.Field(info.Text, "cluster_enabled") == "1";

    /// <summary>What can be asked about the copies of its shards.</summary>
    public ShardFloors Floors => new(endpoint, request.Credentials);

    /// <summary>Whether it is a single shard on its way to a sharded cluster; null after an error.</summary>
    public bool? IsConverting() => Ask(out Reply info, "INFO", "cluster") ? InfoText.Number(info.Text, "cluster_converting") == 1 : null;

    /// <summary>Sends a subcommand of CLUSTER STANDBY.</summary>
    public bool AskStandby(out Reply reply, params string[] words) => Ask(out reply, ["CLUSTER", "STANDBY", .. words]);

    /// <summary>Sends a command until it has a final reply, or the patience is over.</summary>
    public bool Ask(out Reply reply, params string[] command) => Ask(out reply, () => command);

    /// <summary>
    /// The same for a command with a condition. <paramref name="prepare"/> checks that before each attempt, and returns null after an
    /// error. The connection is older than the check, so closing it stops a command that is delayed after its check.
    /// </summary>
    public bool Ask(out Reply reply, Func<string[]?> prepare)
    {
        long start = Ambient.Timestamp;
        int timeoutMs = Entrances.Count > 1 ? FirstReplyTimeoutMs : ReplyTimeoutMs;
        while (true)
        {
            (reply, string fault) = (Reply.Null(), "it does not respond");
            if (Connect() is { } node)
            {
                if (prepare() is not { } command) return false;
                long sentMs = Ambient.NowMs;
                if (node == _node && Try(node, command, timeoutMs, out reply, out fault)) return true;
                if (timeoutMs < ReplyTimeoutMs && Ambient.NowMs - sentMs >= timeoutMs)
                {
                    timeoutMs = Math.Min(2 * timeoutMs, ReplyTimeoutMs);
                    continue;
                }
            }

            TimeSpan waited = Ambient.Elapsed(start);
            bool isDown = reply.IsError && reply.StartsWith("CLUSTERDOWN"u8);
            if (!IsTransient(reply) || waited.TotalSeconds >= request.PatienceSeconds)
            {
                LacksShard = isDown;
                // The verbs in a node's error are for its own machines.
                string region = log.Commands.RegionAt($"{endpoint}") is (var name, false) ? $"In the region {name}, at " : "";
                log.Bad(!isDown ? $"[ERR] {region}{endpoint}: {fault}"
                    : $"[ERR] {endpoint} cannot reach a shard ({fault.TrimEnd('.')}). Start its nodes, or fix the network. "
                        + $"To see which: {log.Commands.Tool($"doctor {endpoint}")}");
                return false;
            }

            if (isDown || waited.TotalMilliseconds >= SilentMs) AnnounceWait();
            Ambient.Sleep((int)Math.Clamp(waited.TotalMilliseconds / 10, RetryMs, LongestRetryMs));
        }
    }

    public void Dispose() => _node?.Dispose();

    public override string ToString() => endpoint.ToString();

    private static bool IsTransient(Reply reply) =>
        !reply.IsError || reply.Text.Split(' ')[0] is "TRYAGAIN" or "CLUSTERDOWN" or "UNCOMMITTED" or "MASTERDOWN" or "LOADING" or "BUSY";

    private void AnnounceWait()
    {
        if (!_hasAnnouncedWait) log.Note($"*** Waiting for all shards of {endpoint} to respond, for about {request.PatienceSeconds} s.");
        _hasAnnouncedWait = true;
    }

    // The node itself waits long for a missing shard. Another thread takes the reply, so that this one can say so meanwhile.
    private (bool IsDone, Reply Reply, string Fault) Request(ClusterNode node, string[] command)
    {
        Task<(bool, Reply, string)> call = Ambient.Start(() => (node.TryRequest(out Reply reply, out string fault, command), reply, fault));
        for (long sentMs = Ambient.NowMs; WhileWaiting is { } watch && !Ambient.Wait(call, WatchMs); watch())
        {
            if (Ambient.NowMs - sentMs >= SilentMs) AnnounceWait();
        }

        if (!Ambient.Wait(call, SilentMs)) AnnounceWait();
        return Ambient.ResultOf(call);
    }

    private ClusterNode? Connect()
    {
        if (_node is not null) return _node;
        _node = ClusterNode.Connect(Entrances[_entranceIndex], ClusterLog.Quiet(), request.Credentials);
        if (_node is null || (ClientName is { } name && !_node.TryRequest(out _, out _, "CLIENT", "SETNAME", name))) LeaveEntrance();
        return _node;
    }

    private bool Try(ClusterNode node, string[] command, int timeoutMs, out Reply reply, out string fault)
    {
        node.SetTimeout(timeoutMs);
        (bool isDone, reply, fault) = Request(node, command);
        // A node that is cut off from the others keeps replying with errors.
        if (!isDone && (!reply.IsError || (Entrances.Count > 1 && IsTransient(reply)))) LeaveEntrance();
        return isDone;
    }

    private void LeaveEntrance()
    {
        _node?.Dispose();
        _node = null;
        _entranceIndex = (_entranceIndex + 1) % Entrances.Count;
    }
}
