using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>A connection to the first of some nodes that answers, with the machine's login. After a failure it is opened again.</summary>
/// <remarks>
/// The primary of slot 0 commits the cluster's facts, and each node has a copy that is about a second behind. That suits a duty, which
/// looks again. A verb must see what the last verb has done on any machine, so its session reads from that primary while it can.
/// </remarks>
internal sealed class NodeSession(MachineDirectory machine, IReadOnlyList<Endpoint> nodes) : IDisposable
{
    public static readonly CallTimeouts Timeouts = new(ConnectMs: 3000, ReplyMs: 10_000);

    private NodeClient? _client;
    private FactSource _source = FactSource.Copy;

    private enum FactSource
    {
        Copy,
        Primary,
    }

    /// <summary>Why a verb's session has fallen back to the node's copy; null if it has not.</summary>
    public string? FallbackReason { get; private set; }

    /// <summary>The node that has answered last.</summary>
    public Endpoint Node { get => field ?? nodes[0]; private set; }

    public ClusterFacts Facts => new(Call);

    /// <summary>The machine that calls, as the records that it stores name it.</summary>
    public MachineRef Caller => new(new MachineIdentity(machine).Id, machine.Settings.Address);

    /// <summary>A session that reads the committed facts, and the node's copy only without a quorum.</summary>
    public static NodeSession ForVerb(MachineDirectory machine, IReadOnlyList<Endpoint> nodes) =>
        new(machine, nodes) { _source = FactSource.Primary };

    /// <summary>As <see cref="ForVerb"/>. It prefers this machine, and goes on to the others.</summary>
    public static NodeSession ToCluster(MachineDirectory machine) => ForVerb(machine, AllNodesOf(machine));

    /// <summary>The nodes of all machines that this one knows, with its own first.</summary>
    public static List<Endpoint> AllNodesOf(MachineDirectory machine)
    {
        string own = machine.Settings.Address;
        string[] others = [.. MachineAccess.MembersOf(machine).Except([own])];
        // The records of all its nodes may be damaged.
        if (others.Length == 0) others = MemberList.Read(machine);
        return [.. others.Prepend(own).Distinct().SelectMany(machine.Settings.NodesAt)];
    }

    /// <summary>Null if the node is in no managed cluster.</summary>
    public ClusterGoal? KnownGoal() => ClusterGoal.Parse(Known(ClusterGoal.Entry));

    /// <summary>One of the <see cref="KnownEntries"/>, or null.</summary>
    public string? Known(string entry) => KnownEntries(entry).GetValueOrDefault(entry);

    /// <summary>The entries with this prefix. It needs no quorum. A committed read also brings the node's copy up to date.</summary>
    public Dictionary<string, string> KnownEntries(string prefix) => FromPrimary(_ => Facts.Read(prefix)) ?? Facts.ReadCopy(prefix);

    /// <summary>Sections of INFO, for fields that describe the whole cluster, such as its role. It needs no quorum.</summary>
    public string KnownInfo(params string[] sections)
    {
        return FromPrimary(primary => primary.IsMyself ? Ask(this) : AskOther(primary)) ?? Ask(this);

        string Ask(NodeSession session) => session.Call(["INFO", .. sections]).Text;

        string AskOther(NodeView primary)
        {
            using var session = new NodeSession(machine, [new Endpoint(primary.Host, primary.Port)]);
            return Ask(session);
        }
    }

    public void RequireCluster()
    {
        if (KnownGoal() is null) throw new MachineException("The cluster is not set up, or not managed. See 'hexad status'.");
    }

    public ManagedCluster Manage(ClusterLog log) => new(Node, machine.Login, log);

    public List<NodeView> Views() => NodeView.TryParse(Call("CLUSTER", "NODES").Text, out List<NodeView> views)
        ? views : throw new MachineException($"{Node} has sent an invalid list of nodes.");

    public bool HasUser(string name) => Call("ACL", "USERS").Elements.Any(user => user.Text == name);

    public bool IsStandby() => StandbyGuard.IsStandby(KnownInfo("standby", "facts"));

    public RegisteredReader[] Readers() => [.. RegisteredReader.AllOf(new InfoFields(Call("INFO", "facts").Text))];

    /// <summary>Finds the <see cref="Node"/> without a command.</summary>
    public void Connect() => _client ??= Open();

    /// <summary>An error reply is a <see cref="MachineException"/>.</summary>
    public Reply Call(params string[] command)
    {
        if (_client?.CheckConnection() == false) Dispose();
        CallResult<Reply> result = (_client ??= Open()).Call(command);
        if (result.IsOk) return result.Value;
        // The next call chooses its node anew.
        Dispose();
        throw result.Error.Cause is null
            ? new MachineException($"{Node} replies: {result.Error.Message}") { Refusal = result.Error.Message }
            : new MachineException($"{Node} does not answer: {result.Error.Message}", ErrorCode.Unreachable);
    }

    public void Dispose()
    {
        _client?.Dispose();
        _client = null;
    }

    // Null if the node's copy has to do. A session falls back for good, since each further attempt could cost seconds.
    private T? FromPrimary<T>(Func<NodeView, T> read)
        where T : class
    {
        if (_source == FactSource.Copy) return null;
        // If no node answers, there is no copy either.
        Connect();
        try
        {
            if (Views().Find(static view => view.Slots.Has(0)) is { IsGone: false } primary && !primary.Has("fail?")) return read(primary);
            FallbackReason = $"{Node} does not reach the primary of slot 0.";
        }
        catch (MachineException e)
        {
            FallbackReason = e.Message;
        }

        _source = FactSource.Copy;
        return null;
    }

    private NodeClient Open()
    {
        var client = new NodeClient(nodes, machine.Login, Timeouts);
        List<string> faults = [];
        HashSet<string> silentHosts = [];
        // A node with damaged data answers, but refuses most commands.
        foreach (Endpoint node in nodes.OrderBy(machine.IsUnsound).Where(node => !silentHosts.Contains(node.Host)))
        {
            client.SwitchTo(node);
            CallError? error = client.Connect().Error;
            if (error?.Code != FailureCode.Unreachable) Node = node;
            if (error is null) return client;
            faults.Add($" {node}: {error.Message.TrimEnd('.')}.");
            // Each node of a machine that is off would cost another timeout.
            if (error.Cause?.Fault == ConnectionFault.TimedOut && node.Host != machine.Settings.Address) silentHosts.Add(node.Host);
        }

        throw new MachineException($"No node answers.{string.Concat(faults)}", ErrorCode.Unreachable);
    }
}
