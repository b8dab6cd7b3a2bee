using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// The replies of all nodes of a cluster at one time. Unlike <see cref="ClusterMap"/>, it has the nodes that count as failed, and those
/// that only other nodes know: in a bad state, they may have the most recent data.
/// </summary>
internal sealed class ClusterPoll
{
    private const int TimeoutMs = 3000;

    private readonly Dictionary<string, Answer> _answers = [];

    private ClusterPoll()
    {
    }

    /// <summary>The nodes that respond, the first node first.</summary>
    public List<ObservedNode> Nodes { get; } = [];

    /// <summary>The addresses of the nodes that run a long script.</summary>
    public IEnumerable<string> Busy =>
        _answers.Where(static answer => NodeFindings.IsBusy(answer.Value.Fault)).Select(static answer => answer.Key);

    /// <summary>The known nodes at whose addresses an unknown one has answered.</summary>
    public List<NodeView> Replaced { get; } = [];

    /// <summary>Why the first node has given no replies; null if it has.</summary>
    public string? Fault { get; private set; }

    /// <summary>Whether that is an error with which it has replied.</summary>
    public bool IsFirstRunning { get; private set; }

    /// <summary>Asks a node, then all that it knows, and so on.</summary>
    public static ClusterPoll Take(Endpoint first, Credentials credentials)
    {
        var poll = new ClusterPoll();
        HashSet<string> known = [];
        List<Answer> strangers = [];
        Answer start = AskDirectly(credentials.Machine?.NodeBehind(first) ?? first, credentials);
        for (Answer[] answers = [start]; answers.Length > 0;)
        {
            List<NodeView> heardOf = [];
            foreach (Answer answer in answers)
            {
                poll._answers[AddressOf(answer.Endpoint)] = answer;
                // A new node, or one of another cluster, may have the address of a lost one.
                bool isKnown = answer == start || (answer.Self is { } self && known.Contains(self.Id));
                if (answer.Node is null) continue;
                if (!isKnown)
                {
                    strangers.Add(answer);
                    continue;
                }

                // The first node answers again at its own address, if the operator has named another.
                if (poll.Nodes.Exists(node => node.Id == answer.Node.Id)) continue;
                poll.Nodes.Add(answer.Node);
                heardOf.AddRange(answer.Views.Where(static view => !view.IsMyself));
            }

            known.UnionWith(heardOf.Select(static view => view.Id));
            // Each dead machine costs a timeout, so all are asked at once.
            Task<Answer>[] asked = [.. heardOf.Where(static view => view.Host.Length > 0 && view.Port > 0)
                .Select(static view => new Endpoint(view.Host, view.Port)).Distinct().Where(e => !poll._answers.ContainsKey(AddressOf(e)))
                .Select(endpoint => Ambient.Start(() => Ask(endpoint, credentials)))];
            // A node that has just joined may be named only by one that has replied after it.
            Answer[] named = [.. strangers.Where(stranger => known.Contains(stranger.Self!.Id))];
            strangers.RemoveAll(named.Contains);
            answers = [.. named, .. asked.Select(Ambient.ResultOf)];
        }

        (poll.Fault, poll.IsFirstRunning) = (start.Fault, start.IsRunning);
        HashSet<string> present = [.. poll._answers.Values.Select(static answer => answer.Self?.Id ?? "")];
        poll.Replaced.AddRange(start.Views.Where(view => !present.Contains(view.Id)
            && poll._answers.GetValueOrDefault($"{view.Host}:{view.Port}")?.Self is { } other && !known.Contains(other.Id)));
        return poll;
    }

    private static Answer AskDirectly(Endpoint endpoint, Credentials credentials)
    {
        Answer answer = Ask(endpoint, credentials);
        if ((answer.IsOneServer ? answer.Self!.OrdinaryPort(endpoint) : answer.Self?.BehindRelay(endpoint)) is not { } own) return answer;
        Answer direct = Ask(own, credentials);
        if (direct.Self?.Id == answer.Self!.Id) return direct;
        return !answer.IsOneServer ? answer
            : new Answer(endpoint, $"This is a primary-port, and its node is not reached at {AddressOf(own)}") { IsRunning = true };
    }

    public Endpoint EndpointOf(string address) => _answers[address].Endpoint;

    /// <summary>The error with which a node has replied, which proves that it runs; null if it has not.</summary>
    public string? ErrorOf(string address) => _answers.GetValueOrDefault(address) is { IsRunning: true } answer ? answer.Fault : null;

    private static string AddressOf(Endpoint endpoint) => endpoint.SocketPath ?? $"{endpoint.Host}:{endpoint.Port}";

    private static Answer Ask(Endpoint endpoint, Credentials credentials, bool isRetry = false)
    {
        CallResult<Connection> opened = NodeClient.Open(endpoint, credentials, new CallTimeouts(TimeoutMs));
        if (!opened.IsOk) return new Answer(endpoint, opened.Error.Message) { IsRunning = opened.Error.Code == FailureCode.LoginRefused };
        try
        {
            using Connection connection = opened.Value;
            Reply nodes = connection.CallAsOperator(["CLUSTER", "NODES"], out bool wasHidden), state = connection.Call("CLUSTER", "INFO");
            Reply info = connection.Call("INFO", "everything");
            if (nodes.IsError || info.IsError) return new Answer(endpoint, (nodes.IsError ? nodes : info).Text) { IsRunning = true };
            if (ObservedNode.Of(AddressOf(endpoint), $"{info.Text}\n{state.Text}", nodes.Text) is not { } node)
                return new Answer(endpoint, "Invalid reply to CLUSTER NODES") { IsRunning = true };
            Reply open = OpenTransactions.AnyOld(info.Text) ? connection.Call("CLUSTER", "TRANSACTIONS", "LIST") : Reply.Null();
            return new Answer(endpoint, null)
            {
                Node = node with { OldRecords = OpenTransactions.OldOf(open) },
                IsOneServer = wasHidden && InfoText.Number(info.Text, "cluster_single_shard") != 1,
            };
        }
        catch (ConnectionException e)
        {
            // A node disconnects its clients when its role has changed, and runs all the same.
            bool wasDisconnected = e.Fault is ConnectionFault.Closed or ConnectionFault.Broken;
            return wasDisconnected && !isRetry ? Ask(endpoint, credentials, isRetry: true) : new Answer(endpoint, e.Message);
        }
    }

    private sealed record Answer(Endpoint Endpoint, string? Fault)
    {
        public ObservedNode? Node { get; init; }

        public IReadOnlyList<NodeView> Views => Node?.Views ?? [];

        public NodeView? Self => Node?.Self;

        /// <summary>Whether this is the <c>primary-port</c> of a sharded cluster, whose INFO is not that of a node.</summary>
        public bool IsOneServer { get; init; }

        public bool IsRunning { get; init; }
    }
}
