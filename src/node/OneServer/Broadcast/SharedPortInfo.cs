using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>
/// The nodes that share a port are one server to its clients, which compare the <c>run_id</c> of their connections, and take a counter that
/// falls for a restart. So the first node that answers, by address and port, speaks for all. Only their connections are added up.
/// </summary>
internal sealed class SharedPortInfo
{
    private const int PatienceMs = 1_000;

    private static readonly string[] Summed =
        ["maxclients", "connected_clients", "blocked_clients", "pubsub_clients", "tracking_clients", "watching_clients"];

    private readonly NodeState _node;
    private readonly BroadcastRunner _runner;

    // A node with another port does not know the topic.
    private readonly string _topic;

    public SharedPortInfo(NodeState node, BroadcastRunner runner)
    {
        (_node, _runner) = (node, runner);
        _topic = $"port.shared {node.Options.PrimaryPortBind}:{node.Options.PrimaryPort}";
        if (node.Options.PrimaryPortShared)
            runner.Calls.Handle(_topic, call => runner.Run(call, reply => call.RespondAtOnce(reply)), passesScripts: true);
    }

    /// <summary>Gets the lines of INFO that describe the server at the client's address, given the reply of this node.</summary>
    public void Describe(BroadcastCommand info, RpcResponse own, Action<string[]> done)
    {
        // A tool that sees the cluster combines INFO with other replies of the same node.
        bool isShared = _node.Options.PrimaryPortShared && (info.Client!.Flags & SessionFlags.SeesCluster) == 0;
        RpcRequest request = info.For(_topic, isRepeatable: true) with { TimeoutMs = PatienceMs };
        _runner.AskEach(isShared ? _runner.Members.Where(MayShare) : [], request, others => done(Combine([.. others.Append(own)
            .Where(static response => response.Error is null && !BroadcastCommand.IsError(response.Body))
            .OrderBy(static response => response.Node!.AddressForTool, StringComparer.Ordinal)
            .Select(ClusterInfo.LinesOf)])));
    }

    private static string[] Combine(string[][] replies) => replies is [var only] ? only : Array.ConvertAll(replies[0], line =>
        line.Split(':')[0] is var name && Summed.Contains(name) ? $"{name}:{Sum(replies.SelectMany(static lines => lines), name)}" : line);

    private static long Sum(IEnumerable<string> lines, string name) => lines.Sum(line =>
        line.Split(':') is [var found, var value] && found == name && int.TryParse(value, CultureInfo.InvariantCulture, out int count)
            ? count : 0L);

    private bool MayShare(ClusterNode other)
    {
        if (other is not { IsMyself: false, IsMissing: false, Link.Up: true }) return false;
        ClusterNode myself = _runner.Calls.Myself;
        bool isOnMachine = other.Machine == myself.Machine || other.Address.StartsWith("127.", StringComparison.Ordinal);
        return other.Address == myself.Address || (isOnMachine && !string.IsNullOrEmpty(_node.Options.PrimaryPortBind));
    }
}
