using System;
using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.ClusterTool;

/// <summary>
/// A connection to a node, with what the node knows about itself and the cluster. The methods return whether they succeeded, and
/// <see cref="TakeError"/> returns why not. A node with a log also prints its errors.
/// </summary>
public sealed class ClusterNode : IDisposable
{
    private const int ConnectTimeoutMs = 5000;
    private const int LoadingPatienceMs = 10_000;
    private const int LoadingPauseMs = 50;
    private const int BatchSize = 500;
    private readonly Credentials _credentials;
    private readonly Dictionary<string, string[]> _categories = [];
    private ClusterLog? _log;
    private Connection? _connection, _lostConnection;
    private CallError? _dialFailure;
    private ClusterError? _error;
    private int _databases;

    private ClusterNode(Endpoint endpoint, ClusterLog? log, Credentials credentials)
    {
        Endpoint = endpoint;
        _log = log;
        _credentials = credentials;
    }

    /// <summary>The address of the node.</summary>
    public Endpoint Endpoint { get; }

    /// <summary>host:port.</summary>
    public string Address => Endpoint.SocketPath ?? $"{Endpoint.Host}:{Endpoint.Port}";

    /// <summary>Its own line in CLUSTER NODES. Set by <see cref="LoadView"/>.</summary>
    public NodeView View { get; private set; } = null!;

    /// <summary>The lines of the other nodes in CLUSTER NODES. Set by <see cref="LoadView"/>.</summary>
    public IReadOnlyList<NodeView> Others { get; private set; } = [];

    /// <summary>Its id.</summary>
    public string Id => View.Id;

    /// <summary>Whether it is a replica.</summary>
    public bool IsReplica => View.IsSlave;

    /// <summary>The slots that it serves, updated when the tool moves slots.</summary>
    public SlotSet Slots => View.Slots;

    /// <summary>Whether it has <c>cluster-single-shard yes</c>. Set by <see cref="LoadView"/>.</summary>
    public bool IsSingleShard { get; private set; }

    /// <summary>Whether applications are kept from slots that have lost their keys. Set by <see cref="NodeLoader"/>.</summary>
    public bool HasClosedSlots { get; private set; }

    /// <summary>Whether applications wait for a restore, so that the data may be partial. See <see cref="ReadPause"/>.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>Whether that is a restore of the cluster tool.</summary>
    public bool IsPausedForRestore { get; private set; }

    /// <summary>Unlike an empty primary of a sharded cluster, such a node refuses all commands that use data.</summary>
    public bool IsSpareOfSingleShard => IsSingleShard && !IsReplica && Slots.Count == 0 && Others.Any(static view => view.Slots.Count > 0);

    /// <summary>The number of its replicas.</summary>
    public int ReplicaCount { get; set; }

    /// <summary>
    /// Why a command has got no real answer: the connection has failed, or the node was busy or loading. Null if all have got one. What
    /// has been concluded from a missing answer, such as the default of an option, must not decide anything.
    /// </summary>
    public string? MissingAnswer { get; private set; }

    /// <summary>Whether its connection has failed, or a command has been refused as during a failover.</summary>
    public bool IsInterrupted { get => field || IsLost || MissingAnswer is not null; private set; }

    /// <summary>Whether it has refused the password, or has asked for one.</summary>
    public bool RefusesLogin { get; private set; }

    /// <summary>The connection, for anything but commands and replies.</summary>
    public Connection Connection => _connection ?? throw new InvalidOperationException("The node is not connected");

    /// <summary>Connects and authenticates; null after an error.</summary>
    public static ClusterNode? Connect(Endpoint endpoint, ClusterLog? log, Credentials credentials) =>
        Dial(endpoint, log, credentials) is var node && node.CheckDial() ? node : null;

    /// <summary>Tries to connect and authenticate. It prints nothing, so any thread may call it. <see cref="CheckDial"/> follows.</summary>
    internal static ClusterNode Dial(Endpoint endpoint, ClusterLog? log, Credentials credentials)
    {
        CallResult<Connection> opened = NodeClient.Open(endpoint, credentials, new CallTimeouts(ConnectTimeoutMs));
        return new ClusterNode(endpoint, log, credentials)
        {
            _connection = opened.Value,
            _dialFailure = opened.Error,
            RefusesLogin = opened.Error?.Code == FailureCode.LoginRefused,
        };
    }

    /// <summary>Connects, and loads what the node knows; null after an error, or if it is not in cluster mode.</summary>
    public static ClusterNode? Load(Endpoint endpoint, ClusterLog log, Credentials credentials) => Load(endpoint, log, credentials, out _);

    /// <summary>The same; <paramref name="isAbsent"/> is <see cref="ConnectionException.IsAbsent"/>.</summary>
    public static ClusterNode? Load(Endpoint endpoint, ClusterLog log, Credentials credentials, out bool isAbsent)
    {
        ClusterNode? node = NodeLoader.Load(endpoint, credentials, out ClusterError? error);
        isAbsent = error is { IsAbsent: true };
        error?.PrintTo(log);
        node?.ReportTo(log);
        return node;
    }

    /// <summary>The same for any node of a cluster: the <c>primary-port</c> of a sharded one leads to the node behind it.</summary>
    public static ClusterNode? LoadAny(Endpoint endpoint, ClusterLog log, Credentials credentials)
    {
        ClusterNode? node = NodeLoader.LoadAny(endpoint, credentials, out ClusterError? error);
        error?.PrintTo(log);
        node?.ReportTo(log);
        return node;
    }

    /// <summary>The id of the node that answers at <c>host:port</c>; null if none does, or with a refusal. Prints nothing.</summary>
    internal static string? IdAt(string address, Credentials credentials, out string? refusal)
    {
        using ClusterNode? node = Endpoint.TryParse(address, out Endpoint at) ? NodeLoader.Load(at, credentials, out _) : null;
        refusal = node?.WhyNotNamedBy(at, credentials)?.Text;
        return refusal is null ? node?.Id : null;
    }

    /// <summary>Its own address, followed by those of the nodes that it knows.</summary>
    public Endpoint[] AllEndpoints() => [Endpoint, .. Others.Select(static view => new Endpoint(view.Host, view.Port))];

    /// <summary>Returns the last error, and forgets it; null if there is none.</summary>
    public ClusterError? TakeError()
    {
        ClusterError? error = _error;
        _error = null;
        return error;
    }

    /// <summary>Prints later errors to another log.</summary>
    public void ReportTo(ClusterLog log) => _log = log;

    /// <summary>Sends a command and returns the reply; false after an error.</summary>
    public bool Ask(out Reply reply, params string[] command)
    {
        if (!TryRequest(out reply, out string fault, command))
        {
            Complain(reply, fault);
            return false;
        }

        return true;
    }

    /// <summary>Asks for INFO, CLUSTER INFO and these options, or all for <c>*</c>. The view is the loaded one. Prints nothing.</summary>
    public ObservedNode Observe(params string[] options)
    {
        string? failure = null, refusal = null;
        MissingAnswer = null;
        string info = Text("INFO", "all") + "\n" + Text("CLUSTER", "INFO");
        Dictionary<string, string> values = [];
        foreach (string name in options.Append("availability-zone"))
        {
            if (!TryRequest(out Reply reply, out string fault, "CONFIG", "GET", name)) refusal = fault;
            else if (name != "*" && reply.Elements is [_, var value]) values[name] = value.Text;
            else foreach (Reply[] pair in reply.Elements.Chunk(2)) values[pair[0].Text] = pair[^1].Text;
        }

        return new ObservedNode(Address, View, Others, info)
        {
            Location = Location,
            IsSingleShard = IsSingleShard,
            Options = values,
            OptionRefusal = refusal,
            MissingAnswer = failure ?? MissingAnswer,
        };

        string Text(params string[] command)
        {
            if (TryRequest(out Reply reply, out string fault, command)) return reply.Text;
            failure ??= fault;
            return "";
        }
    }

    /// <summary>The same with a new view. A node that does not answer keeps its last one.</summary>
    public ObservedNode ObserveAgain()
    {
        if (RequestViews() is not { } views || views.FirstOrDefault(static view => view.IsMyself) is not { } self)
            return new ObservedNode(Address, View, Others, "") { HasReported = false, MissingAnswer = "no reply to CLUSTER NODES" };
        (View, Others) = (self, [.. views.Where(static view => !view.IsMyself)]);
        return Observe();
    }

    /// <summary>Asks for INFO durability; false after an error, which is printed.</summary>
    public bool TryAskDurability(out DurabilityStatus? status)
    {
        bool hasReplied = Ask(out Reply info, "INFO", "durability");
        status = hasReplied ? DurabilityStatus.Of(new InfoFields(info.Text)) : null;
        return hasReplied;
    }

    /// <summary>
    /// Asks for its copy of the entries with a prefix; false after an error, which is printed. A server without the command has none.
    /// </summary>
    public bool TryAskFacts(string prefix, out Dictionary<string, string> entries)
    {
        bool hasReplied = TryRequest(out Reply facts, out string fault, "CLUSTER", "FACTS", "COPY", prefix);
        entries = hasReplied ? new ClusterFacts(_ => facts).ReadCopy() : [];
        if (hasReplied || ForeignText.ErrorOf(fault) is KnownError.UnknownCommand or KnownError.UnknownSubcommand) return true;
        Complain(facts, fault);
        return false;
    }

    /// <summary>Sends a command; false after an error.</summary>
    public bool Do(params string[] command) => Ask(out _, command);

    /// <summary>
    /// Sends a command; false after an error, which is returned instead of printed. While the node is loading, as new replicas do, the
    /// command is repeated for some seconds.
    /// </summary>
    public bool TryRequest(out Reply reply, out string fault, params string[] command)
    {
        long start = Ambient.Timestamp;
        while (true)
        {
            try
            {
                reply = Connection.CallAsOperator(command, out bool wasHidden);
                IsSingleShard |= wasHidden;
            }
            catch (ConnectionException e)
            {
                (reply, fault) = (Reply.Null(), GiveUp(e));
                MissingAnswer = fault;
                return false;
            }

            fault = reply.IsError ? reply.Text : "";
            RefusesLogin |= reply.IsError && reply.StartsWith("NOAUTH "u8);
            bool loading = reply.IsError && reply.StartsWith("LOADING "u8);
            if (!loading || Ambient.Elapsed(start).TotalMilliseconds > LoadingPatienceMs)
            {
                if (loading || (reply.IsError && reply.StartsWith("BUSY "u8))) MissingAnswer = fault;
                return !reply.IsError;
            }

            Ambient.Sleep(LoadingPauseMs);
        }
    }

    /// <summary>Sends a command whose reply <see cref="TryReceive"/> reads; false after an error, which is printed.</summary>
    public bool TrySend(string[] command)
    {
        try
        {
            Connection.Write(command);
            Connection.Flush();
            return true;
        }
        catch (ConnectionException e)
        {
            ReportLoss(GiveUp(e));
            return false;
        }
    }

    /// <summary>Reads the reply to the command that was sent; false after an error, which is returned instead of printed.</summary>
    public bool TryReceive(out string fault)
    {
        try
        {
            Reply reply = Connection.Read();
            fault = reply.IsError ? reply.Text : "";
            return !reply.IsError;
        }
        catch (ConnectionException e)
        {
            fault = GiveUp(e);
            return false;
        }
    }

    /// <summary>Sets the timeout for replies, since MIGRATE may take longer than other commands.</summary>
    public void SetTimeout(int timeoutMs) => Connection.ReplyTimeoutMs = timeoutMs;

    /// <summary>Sends a command and returns the reply, which may be an error; null if the connection failed.</summary>
    public Reply? Call(params byte[][] command)
    {
        try
        {
            Reply reply = Connection.Call(command);
            IsInterrupted |= CallError.IsTransient(reply);
            return reply;
        }
        catch (ConnectionException e)
        {
            ReportLoss(GiveUp(e));
            return null;
        }
    }

    /// <summary>Sends commands in batches, without waiting for each reply; null after an error, which is printed.</summary>
    /// <param name="commands">The commands.</param>
    /// <param name="isAccepted">Whether an error reply is no reason to fail; null: all are.</param>
    public List<Reply>? CallAll(IReadOnlyList<byte[][]> commands, Func<Reply, bool>? isAccepted = null) => Exchange(isAccepted, replies =>
    {
        foreach (byte[][][] batch in commands.Chunk(BatchSize))
        {
            foreach (byte[][] command in batch) Connection.Write(command);
            for (int i = 0; i < batch.Length; i++) replies.Add(Connection.Read());
        }
    });

    /// <summary>The same if no error reply is a reason to fail.</summary>
    public List<Reply>? CallEach(IEnumerable<byte[][]> commands) => CallAll([.. commands], static _ => true);

    /// <summary>Sends a RESTORE of any size, and returns its reply; null after an error that is not accepted, which is printed.</summary>
    public Reply? Restore(byte[][] restore, Func<Reply, bool> isAccepted) =>
        ValueParts.Restore(restore, CallEach) is { } reply ? Exchange(isAccepted, replies => replies.Add(reply))?[0] : null;

    /// <summary>Reads the replies to commands that have been sent; null after an error, which is printed.</summary>
    public List<Reply>? ReceiveAll(int count, Func<Reply, bool>? isAccepted = null) =>
        Exchange(isAccepted, replies => replies.AddRange(Enumerable.Range(0, count).Select(_ => Connection.Read())));

    private List<Reply>? Exchange(Func<Reply, bool>? isAccepted, Action<List<Reply>> talk)
    {
        List<Reply> replies = [];
        try
        {
            talk(replies);
        }
        catch (ConnectionException e)
        {
            ReportLoss(GiveUp(e));
            return null;
        }

        IsInterrupted |= replies.Exists(CallError.IsTransient);
        if (replies.Find(reply => reply.IsError && isAccepted?.Invoke(reply) != true) is not { } error) return replies;
        Fail(Refusal(error.Text));
        return null;
    }

    /// <summary>Returns the current reply to CLUSTER NODES; null if there is none. Reconnects if necessary, and prints nothing.</summary>
    public IReadOnlyList<NodeView>? RequestViews()
    {
        if (TryRequest(out Reply reply, out _, "CLUSTER", "NODES"))
            return NodeView.TryParse(reply.Text, out List<NodeView> views) ? views : null;
        // After a failure, calls fail as on any lost connection, and the next one of these tries again.
        _connection?.Abort();
        var opened = NodeClient.Open(Endpoint, _credentials, new CallTimeouts(ConnectMs: 1000, ConnectTimeoutMs));
        RefusesLogin = opened.Error?.Code == FailureCode.LoginRefused;
        if (opened.Value is not { } fresh) return null;
        _connection?.Dispose();
        _connection = fresh;
        return null;
    }

    /// <summary>Loads the reply to CLUSTER NODES; false after an error.</summary>
    public bool LoadView()
    {
        if (!Ask(out Reply reply, "CLUSTER", "NODES")) return false;
        if (!NodeView.TryParse(reply.Text, out List<NodeView> views) || views.Find(v => v.IsMyself) is not { } me)
        {
            Fail(new ClusterError("Error: invalid CLUSTER NODES reply", Style: ErrorStyle.StandardError));
            return false;
        }

        View = me;
        Others = views.Where(v => !v.IsMyself).ToList();
        return true;
    }

    /// <summary>Whether the node has a command. True if COMMAND fails: the command itself will show it.</summary>
    public bool Knows(string command) =>
        !TryRequest(out Reply reply, out _, "COMMAND", "INFO", command) || reply.Elements is not [{ IsNull: true }];

    /// <summary>A line of ACL LIST in a form that is equal for rules which mean the same on this node.</summary>
    public string MeaningOf(string user) => AclLines.Sorted(user, category => _categories.GetValueOrDefault(category)
        ?? (_categories[category] = TryRequest(out Reply list, out _, "ACL", "CAT", category)
            ? [.. list.Elements.Select(static command => command.Text)] : []));

    /// <summary>The number of databases in cluster mode: one if the server does not have or show the option; null after an error.</summary>
    public int? Databases()
    {
        if (_databases > 0) return _databases;
        string option = IsSingleShard ? "databases" : "cluster-databases";
        if (TryRequest(out Reply reply, out string fault, "CONFIG", "GET", option) && reply.Elements is [_, var count])
            return _databases = Math.Max(1, (int)CNumber.Integer(count.Text));
        if (MissingAnswer != fault) return _databases = 1;
        Complain(reply, fault);
        return null;
    }

    /// <summary>
    /// Its zone, and its <c>cluster-machine</c> or else its address as the other nodes see it: the user may have typed a host name, or the
    /// address of a proxy.
    /// </summary>
    public Location Location => new(ZoneOption, MachineOption.Length > 0 ? MachineOption : KnownHost);

    private string ZoneOption => field ??= Option("availability-zone") ?? "";

    private string MachineOption => field ??= Option("cluster-machine") ?? "";

    private string KnownHost => field ??=
        View.Host.Length > 0 || Endpoint.SocketPath is not null ? View.Host : ResolveHost() ?? Endpoint.Host;

    internal string? Option(string name) =>
        TryRequest(out Reply reply, out _, "CONFIG", "GET", name) && reply.Elements is [_, var value] ? value.Text : null;

    /// <summary>Runs an action while a database is selected; returns what it returns, or false after an error.</summary>
    public bool InDatabase(int database, Func<bool> action)
    {
        if (database == 0) return action();
        if (!Do("SELECT", database.ToString())) return false;
        bool isDone = action();
        return Do("SELECT", "0") && isDone;
    }

    /// <summary>Runs an action in each database until one returns false, which is returned.</summary>
    public bool InEachDatabase(Func<int, bool> action)
    {
        if (Databases() is not { } count) return false;
        for (int i = 0; i < count; i++)
            if (!InDatabase(i, () => action(i))) return false;
        return true;
    }

    /// <summary>The same for an action that asks about each slot. It is left out where a database is known to be empty.</summary>
    public bool InDatabasesWithKeys(Func<bool> action) =>
        InEachDatabase(_ => (_databases > 1 && TryRequest(out Reply size, out string _, "DBSIZE") && size.Integer == 0) || action());

    internal void Complain(Reply reply, string fault)
    {
        IsInterrupted |= CallError.IsTransient(reply);
        if (reply.IsError) Fail(Refusal(fault));
        else ReportLoss(fault);
    }

    /// <summary>Sets the state of a slot to IMPORTING, MIGRATING or NODE; false after an error.</summary>
    public bool SetSlot(int slot, string state, ClusterNode other) => Do("CLUSTER", "SETSLOT", slot.ToString(), state, other.Id);

    /// <summary>Clears the state IMPORTING or MIGRATING of a slot; false after an error.</summary>
    public bool SetStable(int slot) => Do("CLUSTER", "SETSLOT", slot.ToString(), "STABLE");

    /// <summary>The IP address of the node, for CLUSTER MEET; null if the host name cannot be resolved.</summary>
    public string? ResolveHost()
    {
        if (IPAddress.TryParse(Endpoint.Host, out _)) return Endpoint.Host;
        try
        {
#pragma warning disable RS0030 // Simulated tools name their nodes by IP address.
            IPAddress[] all = Dns.GetHostAddresses(Endpoint.Host);
#pragma warning restore RS0030
            IPAddress? best = Array.Find(all, a => a.AddressFamily == AddressFamily.InterNetwork) ?? (all.Length > 0 ? all[0] : null);
            if (best is not null) return best.ToString();
        }
        catch (SocketException)
        {
            // Reported below.
        }

        Fail(new ClusterError($"Invalid IP address or hostname specified: {Endpoint.Host}", Style: ErrorStyle.StandardError));
        return null;
    }

    /// <summary>Adds this node to the cluster of another node.</summary>
    public bool Meet(ClusterNode other)
    {
        // A forwarded port may exist only on the machine of the tool.
        if (other.View.BehindRelay(other.Endpoint) is { } own && IPAddress.TryParse(own.Host, out _))
            return Do("CLUSTER", "MEET", own.Host, $"{own.Port}", $"{other.View.BusPort}");
        if (other.ResolveHost() is not { } otherHost) return false;
        string[] command = ["CLUSTER", "MEET", otherHost, other.Endpoint.Port.ToString()];
        if (other.View.BusPort != other.Endpoint.Port + Layout.BusPortOffset) command = [.. command, other.View.BusPort.ToString()];
        return Do(command);
    }

    public void Dispose() => _connection?.Dispose();

    /// <summary>Whether the loss of its connection has been printed.</summary>
    public bool IsLost => _lostConnection is not null && _lostConnection == _connection;

    private ClusterError Refusal(string reply) =>
        new($"Node {Address} replied with error:\n{reply}", CallError.CodeOf(reply), ErrorStyle.Plain);

    private void Fail(ClusterError error)
    {
        _error = error;
        if (_log is not null) error.PrintTo(_log);
    }

    // After a timeout the reply may still come, and would be taken for that of the next command.
    private string GiveUp(ConnectionException failure)
    {
        Connection.Abort();
        return failure.Message;
    }

    // All later calls on this connection fail, too. They count as errors, but are not printed.
    private void ReportLoss(string why)
    {
        _error = new ClusterError($"Lost the connection to node {Address}: {why}", FailureCode.ReplyLost, ErrorStyle.Plain);
        if (IsLost) _log?.Report.Errors.Add(_error);
        else Fail(_error);
        _lostConnection = _connection;
    }

    /// <summary>Whether <see cref="Dial"/> has succeeded. If not, it reports why.</summary>
    internal bool CheckDial()
    {
        if (_dialFailure is not { } failure) return true;
        string hint = failure is { Code: FailureCode.LoginUnanswered, Cause.Fault: ConnectionFault.TimedOut }
            ? ". If this is the primary-port of a single shard without a primary, name a node by its ordinary port." : "";
        string message = $"Could not connect to Redis at {Address}: {failure.Message}{hint}";
        Fail(failure.Cause is null ? Refusal(failure.Message)
            : new ClusterError(message, failure.Code, ErrorStyle.StandardError) { IsAbsent = failure.Cause.IsAbsent });
        return false;
    }

    /// <summary>Whether it is a Hexad node: replicas of those vote where there are too few primaries.</summary>
    public bool IsHexad() => TryRequest(out Reply info, out _, "INFO", "server") && InfoText.Field(info.Text, "hexad_version") is not null;

    /// <summary>Lets it use closed slots and paused keys. A user without this right can still observe the node.</summary>
    public bool DeclareTool() => TryRequest(out _, out _, "CLIENT", "CAPA", "cluster");

    /// <summary><see cref="NodeLoader"/> does that only for the node that it is given.</summary>
    public void ReadPause()
    {
        if (TryRequest(out Reply info, out _, "INFO", "cluster")) TakePause(info.Text);
    }

    /// <summary><paramref name="behind"/>: the node of a sharded cluster whose <c>primary-port</c> this is, instead of an error.</summary>
    internal bool IsClusterNode(out NodeView? behind)
    {
        behind = null;
        if (!TryRequest(out Reply info, out string fault, "INFO", "cluster"))
        {
            Fail(new ClusterError($"Node {Address} {fault}", info.IsError ? CallError.CodeOf(fault) : FailureCode.ReplyLost));
            return false;
        }

        HasClosedSlots = InfoText.Number(info.Text, "cluster_closed_slots") > 0;
        TakePause(info.Text);
        if (HasClosedSlots || IsPausedForRestore) DeclareTool();
        if (InfoText.Number(info.Text, "cluster_enabled") == 1 || InfoText.Number(info.Text, "cluster_single_shard") == 1) return true;
        if (TryRequest(out Reply nodes, out _, "CLUSTER", "NODES") && NodeView.TryParse(nodes.Text, out List<NodeView> views))
            behind = views.Find(static view => view.IsMyself);
        if (behind is null) Fail(new ClusterError($"Node {Address} is not configured as a cluster node."));
        return false;
    }

    private void TakePause(string info) => (IsPaused, IsPausedForRestore) =
        (InfoText.Number(info, FactFindings.AnyPauseField) == 1, InfoText.Number(info, FactFindings.ToolPauseField) == 1);
}
