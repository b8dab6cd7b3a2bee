using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Backup;

/// <summary>What the first word of an error means to a reader.</summary>
public enum RefusalCode
{
    Other,

    /// <summary>The position is in no history any more.</summary>
    ChangesLost,

    /// <summary>The same call may succeed later.</summary>
    Temporary,

    /// <summary>The password or the rights of the user are the reason.</summary>
    Login,
}

/// <summary>A node has replied with an error, or has no log of changes.</summary>
internal sealed class StreamRefusal(string message) : Exception(message)
{
    public RefusalCode Code => CallError.CodeOf(Message) switch
    {
        FailureCode.Unavailable or FailureCode.NotReady => RefusalCode.Temporary,
        FailureCode.LoginRefused or FailureCode.Denied => RefusalCode.Login,
        _ when Message.Split(' ')[0] == "CHANGESLOST" => RefusalCode.ChangesLost,
        _ => RefusalCode.Other,
    };
}

/// <summary>
/// The stream of changes, read from any node that answers. Its methods throw a <see cref="ConnectionException"/> or a
/// <see cref="StreamRefusal"/>; after <see cref="Drop"/>, the next call goes to the next node.
/// </summary>
internal sealed class ChangeSource(Endpoint first, Credentials credentials, CommandText commands) : IDisposable
{
    private const int ConnectTimeoutMs = 5_000, ReplyTimeoutMs = 10_000, ProbeAfterMs = 3_000, MembersMs = 2_000;

    // Above the time for which a node tries to gather a reply.
    private const int GatherTimeoutMs = 60_000;

    private IReadOnlyList<ClusterMember> _members = [];
    private long _membersAt;
    private int _turn;
    private string? _runId;
    private Connection? _connection;

    /// <summary>The node that is asked.</summary>
    public Endpoint Node { get => field ?? first; private set; }

    /// <summary>Whether that is the one of the command line.</summary>
    public bool IsAtFirstNode => Node == first;

    /// <summary>The nodes to try after the first one.</summary>
    public Func<IReadOnlyList<ClusterMember>> Remembered { get; init; } = static () => [];

    /// <summary>The client's name, if it is a backup. It then reads the arguments of the commands too.</summary>
    public string? BackupName { get; init; }

    /// <summary>The present era; null while the log is off.</summary>
    public long? FindEra() =>
        InfoText.Field(Call("INFO", "changes").Text, "changes_stream")?.Split(':') is [_, var era] ? CNumber.Integer(era) : null;

    /// <summary>The present era.</summary>
    public long AskForEra() => FindEra()
        ?? throw new StreamRefusal(StandbyGuard.IsStandby(Call("INFO", "standby", "facts").Text)
            ? "This cluster is a standby, and has no change log until it is promoted. Back up its source"
            : $"The change log is off. To switch it on: {commands.Tool($"changes {Node.Host}:{Node.Port} on")}");

    /// <summary>A position behind all writes that have been acknowledged.</summary>
    public ChangePosition AskForNow(long era)
    {
        List<SavedChange> none = [];
        return Read(era, "$", 0, none) ?? throw new StreamRefusal("The stream of changes has not named its end");
    }

    /// <summary>Adds the next changes to a list, and returns the position that they reach; null if there is nothing new.</summary>
    public ChangePosition? Read(long era, string after, int blockMs, List<SavedChange> changes, bool hasEnded = false)
    {
        string stream = $"__changes__:{era}{(BackupName is null ? "" : ":arguments")}{(hasEnded ? ":ended" : "")}";
        var page = new ChangeReply(SendAndAwait(ChangeStream.ReadCommand(stream, after, blockMs)).ReadRaw);
        page.ReadInto(changes);
        // While the log is off, the name may be taken for that of a key which does not exist. Nor does +xchanges count then.
        bool mayBeOff = page.Error is { } error ? error.Split(' ')[0] is "MOVED" or "ERR" or "NOPERM" : page.Through is null;
        if (mayBeOff && AskForEra() > era) throw new StreamRefusal("CHANGESLOST The stream of changes has a new name");
        return page.Error is null ? page.Through : throw new StreamRefusal(page.Error);
    }

    /// <summary>The nodes that this one knows, or knew recently.</summary>
    public IReadOnlyList<ClusterMember> AskForMembers(int maxAgeMs = MembersMs)
    {
        Connection connection = Connect();
        if (Ambient.NowMs - _membersAt >= maxAgeMs) LearnMembers(connection);
        return _members;
    }

    /// <summary>Whether this node knows none of these.</summary>
    public bool IsStrangerTo(IReadOnlyList<ClusterMember> members) => SpanEndings.AreStrangers(members, AskForMembers());

    /// <summary>Returns the reply, which may be an error. While it is late, a second connection asks whether the node hangs.</summary>
    public Reply Request(params string[] command) => SendAndAwait(command).Read();

    /// <summary>Gives this node up.</summary>
    public void Drop()
    {
        _connection?.Dispose();
        _connection = null;
        _turn++;
    }

    /// <summary>Any thread may call this. A call that is waiting fails.</summary>
    public void Dispose() => _connection?.Abort();

    private Connection SendAndAwait(string[] command)
    {
        Connection connection = Connect();
        connection.Write(command);
        connection.Flush();
        for (int waitedMs = 0; waitedMs < GatherTimeoutMs && !connection.WaitReadable(ProbeAfterMs); waitedMs += ProbeAfterMs)
        {
            using Connection? probe = Open().Value;
            // After a power failure, or behind a load balancer, another process answers.
            if (probe is not null && RunIdOf(probe) is { } runId && runId != _runId)
                throw new ConnectionException(ConnectionFault.TimedOut, "The reply is late, and another process has this address now");
        }

        return connection;
    }

    private Reply Call(params string[] command) =>
        Request(command) is var reply && reply.IsError ? throw new StreamRefusal(reply.Text) : reply;

    private void LearnMembers(Connection connection)
    {
        _membersAt = Ambient.NowMs;
        Reply reply = connection.CallAsOperator(["CLUSTER", "NODES"], out _);
        if (reply.IsError || !NodeView.TryParse(reply.Text, out List<NodeView> views)) throw new StreamRefusal(reply.Text);
        HashSet<string> primaries = [.. views.Where(static view => view.Slots.Count > 0).Select(static view => view.Id)];
        _members = [.. views.Where(static view => !view.InHandshake).OrderBy(static view => view.IsGone).Select(view => new ClusterMember(
            view.Id, view.Host.Length == 0 || view.Port == 0 ? first : new Endpoint(view.Host, view.Port),
            primaries.Contains(view.MasterId ?? view.Id) ? view.MasterId ?? view.Id : null))];
    }

    private static string? RunIdOf(Connection connection) => InfoText.Field(connection.Call("INFO", "server").Text, "run_id");

    // A failure of the connection is thrown, so the only error that it returns is a refused login.
    private CallResult<Connection> Open()
    {
        CallResult<Connection> opened = NodeClient.Open(Node, credentials, new CallTimeouts(ConnectTimeoutMs, ReplyTimeoutMs));
        return opened.Error?.Cause is { } failure ? throw failure : opened;
    }

    private Connection Connect()
    {
        if (_connection is not null) return _connection;
        IReadOnlyList<ClusterMember> remembered = Remembered();
        Endpoint[] nodes = [.. (remembered.Count > 0 ? remembered : _members).Select(static it => it.Address).Prepend(first).Distinct()];
        Node = nodes[_turn %= nodes.Length];
        CallResult<Connection> opened = Open();
        _connection = opened.IsOk ? opened.Value : throw new StreamRefusal(opened.Error.Message);
        if (BackupName is { } name) Call("CLIENT", "SETNAME", name);
        _runId = RunIdOf(_connection);
        LearnMembers(_connection);
        // Only the address of the command line may lead to another cluster.
        return IsAtFirstNode || !SpanEndings.AreStrangers(remembered, _members) ? _connection
            : throw new StreamRefusal("A node of another cluster has this address now");
    }
}
