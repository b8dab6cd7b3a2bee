using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.Serving;

/// <summary>All sessions of a node: how they begin and end.</summary>
public sealed class SessionTable(NodeState node, ServingModule serving)
{
    private readonly Dictionary<long, Session> _byId = [];
    // Output longer than this is looked at after each command, whatever the limits are.
    private const long LargeOutputBytes = 1024 * 1024;

    // As Redis: limits apply only to what is longer than the static buffer of a client.
    private const ulong ShortOutputBytes = 16 * 1024;

    // As Redis, which closes such a client when its static buffer of 16 KB is full and 1 KB more waits.
    private const long StrangerOutputBytes = 17 * 1024;

    // A reply that is longer than this, and than several times all data, has the same again and again (MGET of one key).
    private const long LongReplyBytes = 512 * 1024 * 1024;
    private const int MaxDataInReply = 8;

    // The tools wait no longer for a reply.
    private const int ToolLoginMs = 5000;

    private readonly Queue<Session> _resuming = [];
    private readonly Queue<Session> _yielded = [];
    private int _yieldedBefore;
    private long _outputBudgetBytes = long.MaxValue;
    private long _lastId;

    /// <summary>The sessions that have a link, in no order.</summary>
    public Dictionary<long, Session>.ValueCollection All => _byId.Values;

    /// <summary>How many there are.</summary>
    public int Count => _byId.Count;

    /// <summary>The number of forwarded sessions. Their clients are counted and listed by the nodes that they are connected to.</summary>
    public int ForwardedCount { get; private set; }

    /// <summary>
    /// What is added to the number of a session to make an id that no other node has: a random number in a sharded cluster, otherwise 0.
    /// A client of <c>primary-port</c> has only that id.
    /// </summary>
    public long ClusterIdBase { get; set; }

    /// <summary>The id that names a session in the whole cluster.</summary>
    public long ClusterIdOf(Session session) => session.Id > ClusterIdBase ? session.Id : ClusterIdBase + session.Id;

    /// <summary>The session with this id, or null.</summary>
    public Session? Find(long id) => _byId.GetValueOrDefault(id);

    /// <summary>The session of a link; null if it has ended.</summary>
    internal static Session? Of(Link link) => link.Owner as Session ?? (link.Owner as ISessionProxy)?.Client;

    /// <summary>All sessions that have a link, in an array that stays as it is while sessions end.</summary>
    public Session[] ToArray() => [.. _byId.Values];

    /// <summary>The same without forwarded sessions, the oldest first.</summary>
    public Session[] ByAge()
    {
        Session[] sessions = Array.FindAll(ToArray(), static session => !session.IsForwarded);
        Array.Sort(sessions, (a, b) => ClusterIdOf(a).CompareTo(ClusterIdOf(b)));
        return sessions;
    }

    /// <summary>Lines of INFO clients.</summary>
    public void AddInfo(InfoText text)
    {
        int clients = 0, blocked = 0, subscribed = 0, watching = 0;
        foreach (Session session in _byId.Values)
        {
            if (session.IsForwarded) continue;
            if ((session.Flags & SessionFlags.Replica) == 0) clients++;
            if ((session.Flags & SessionFlags.Blocked) != 0 && session.Port is not { IsAnswering: true }) blocked++;
            if ((session.Flags & SessionFlags.PubSub) != 0) subscribed++;
            if (session.Watched.Count > 0) watching++;
        }

        text.Line("connected_clients", clients);
        text.Line("blocked_clients", blocked);
        text.Line("pubsub_clients", subscribed);
        text.Line("watching_clients", watching);
        if (node.Options.ClusterEnabled) text.Line("guest_clients", ForwardedCount);
    }

    /// <summary>Their periodic check.</summary>
    internal SessionSweep Sweep { get; } = new(node, serving);

    /// <summary>Memory for requests that are so long that they come in pieces.</summary>
    internal SpareBlocks SpareInput { get; } = new();

    /// <summary>Output longer than this is looked at after each command.</summary>
    private long WatchedOutputBytes { get; set; } = long.MaxValue;

    /// <summary>Connections without a session that count for <c>maxclients</c>: those of the sentinel port and of relays.</summary>
    public int OtherLinks { get; set; }

    /// <summary>Whether <c>maxclients</c> allows so many more connections for the client of a link.</summary>
    public bool HasRoomFor(Link link, int count) =>
        _byId.Count - ForwardedCount + OtherLinks + count <= node.Options.MaxClients - (link.IsLocal ? 0 : node.Options.MaxClientsReserved);

    /// <summary>The user of a cluster's nodes and tools, for which the limits of clients have a reserve; null if it has none.</summary>
    public string? ManagementUser =>
        node.Options is { ClusterEnabled: true, MasterUser: { Length: > 0 } and not "default" and var name } ? name : null;

    /// <summary>Whether a session has logged in as <see cref="ManagementUser"/>.</summary>
    public bool IsManagement(Session session) =>
        ManagementUser is { } name && session.User?.Name == Encoding.Latin1.GetString(LosslessUtf8.GetBytes(name));

    /// <summary>
    /// Whether a command or a service of a machine of <c>hexad create</c> has chosen this very node, or the session is new and may yet log
    /// in as one. In other clusters, applications may share the <see cref="ManagementUser"/>.
    /// </summary>
    public bool MayBeMachineTool(Session session) => node.Options.ClientPortsManaged && session.Link?.Listener is { LeadsToPrimary: false }
        && ((session.Flags & SessionFlags.Unauthenticated) == 0 ? IsManagement(session)
            : node.Now.Monotonic - session.CreatedAt < ToolLoginMs);

    /// <summary>How the login of <see cref="ManagementUser"/> begins; null if there is no such user.</summary>
    public byte[]? ManagementLogin() => ManagementUser is not { } user ? null
        : LosslessUtf8.GetBytes($"*3\r\n$4\r\nAUTH\r\n${LosslessUtf8.GetBytes(user).Length}\r\n{user}\r\n");

    /// <summary>Whether <c>primary-port-tls-only</c> refuses a connection.</summary>
    public bool LacksTls(Link link) =>
        node.Options.PrimaryPortTlsOnly && link.Listener is { LeadsToPrimary: true } at && at.At.Port == node.Options.PrimaryPortPlain;

    /// <summary>A client has connected.</summary>
    public void Accept(Link link)
    {
        node.Statistics.ConnectionsReceived++;
        if (LacksTls(link)) Reject(link, LosslessUtf8.GetBytes($"-DENIED Connect with TLS, to port {node.Options.PrimaryPort}\r\n"));
        else if (HasRoomFor(link, 1)) Admit(link);
        else if (TakesSurplus?.Invoke(link) != true) Reject(link);
    }

    /// <summary>Is offered the connections beyond <c>maxclients</c>. It admits or rejects those that it takes.</summary>
    public Func<Link, bool>? TakesSurplus { get; set; }

    /// <summary>Closes a connection beyond <c>maxclients</c>.</summary>
    public void Reject(Link link) => Reject(link, "-ERR max number of clients reached\r\n"u8);

    private void Reject(Link link, ReadOnlySpan<byte> error)
    {
        node.Statistics.ConnectionsRejected++;
        link.Output.Write(error);
        link.Owner = Gone.Instance;
        serving.Commit.SendReply(link);
        link.Close(node.Host, CloseMode.AfterFlush);
    }

    /// <summary>Makes the session of a client that has connected.</summary>
    public void Admit(Link link)
    {
        Session session = Add(link);
        session.Resp3 = node.Options.ClientDefaultResp == 3;
        if (link.Listener!.IsUnix) session.Flags |= SessionFlags.Unix;
        link.KeepAliveSeconds = node.Options.TcpKeepaliveSeconds;
        Accepted?.Invoke(session);
    }

    /// <summary>Makes a session for a link that the node already has.</summary>
    public Session Add(Link link)
    {
        long id = ++_lastId + (link.Listener is { LeadsToPrimary: true } ? ClusterIdBase : 0);
        var session = new Session(node, serving, id, link);
        link.Owner = session;
        _byId.Add(session.Id, session);
        if (session.IsForwarded) ForwardedCount++;
        Sweep.Add(session);
        return session;
    }

    /// <summary>Makes a session of the node's own, without a link.</summary>
    public Session AddInternal() => new(node, serving, ++_lastId, null) { Flags = SessionFlags.Internal };

    /// <summary>Ends a session; its replies so far still leave when <paramref name="mode"/> says so.</summary>
    public void Close(Session session, CloseMode mode)
    {
        if (session.IsClosing) return;
        session.MayHaveMissedOutput = mode == CloseMode.Now && session.Link is { Output.IsEmpty: false };
        Forget(session);
        if (session.Link is null) return;
        if (session.Link.Output.IsCut)
        {
            mode = CloseMode.Now;
            session.Link.Output.Clear();
        }

        if (mode == CloseMode.AfterFlush) serving.Commit.SendReply(session.Link);
        if (session.Link.Carrier is { } carrier) carrier.Closed(mode);
        else session.Link.Close(node.Host, mode);
    }

    /// <summary>Ends the session of a client that is to go elsewhere. It gets all its replies, even if it is still sending.</summary>
    public void Dismiss(Session session)
    {
        if (!session.IsClosing) session.Link?.Lingers = true;
        Close(session, CloseMode.AfterFlush);
    }

    /// <summary>The link of a session is gone.</summary>
    public void Remove(Session session)
    {
        if (!session.IsClosing) Forget(session);
    }

    /// <summary>Raised when a client has connected, before it can send anything.</summary>
    public event Action<Session>? Accepted;

    /// <summary>Raised when a session ends: modules forget what they keep about it.</summary>
    public event Action<Session>? Ended;

    /// <summary>Raised when a connection has ended with requests under way. The handler removes the session when they have run.</summary>
    public event Action<Session>? LinkLost;

    internal void GoOnWithoutLink(Session session) => LinkLost!(session);

    /// <summary>Raised when a client with <see cref="Link.WantsDrained"/> has taken all its output.</summary>
    public event Action<Session>? Drained;

    /// <summary>Raised when <see cref="Backpressure"/> has stopped reading from a client.</summary>
    public event Action<Session>? InputStopped;

    internal ReadAheadBudget ReadAhead { get; } = new();

    internal void ReportInputStopped(Session session) => InputStopped?.Invoke(session);

    internal void OutputDrained(Session session)
    {
        if (session.IsClient) Drained?.Invoke(session);
        else serving.ReplicaSessions.Drained(session);
    }

    /// <summary>The client sent something that is no request: say so, and end it.</summary>
    public void ProtocolError(Session session, string fault, ReadOnlySpan<byte> bytes)
    {
        // What a client has sent may contain its password.
        if (!session.IsClient)
            node.Host.Log(LogLevel.Warning,
                $"Protocol error ({fault}) from {SessionKinds.Of(session)} {session.Link?.Remote}: \"{Printable(bytes)}\"");
        else
            node.Host.Log(LogLevel.Verbose, $"Protocol error ({fault}) from client: id={session.Id} addr={session.Link?.Remote}");
        if (session.Link is not null) serving.Dispatcher.ReplyTo(session).Error("ERR Protocol error: " + fault);
        Close(session, CloseMode.AfterFlush);
    }

    /// <summary>The client's unread input passed <c>client-query-buffer-limit</c>: end it.</summary>
    public void QueryBufferExceeded(Session session)
    {
        node.Statistics.QueryBufferDisconnections++;
        node.Host.Log(LogLevel.Warning,
            $"Closing client that reached max query buffer length: id={session.Id} addr={session.Link?.Remote} " +
            $"qbuf={session.PendingBytes}");
        Close(session, CloseMode.Now);
    }

    /// <summary>Whether <see cref="RunQueued"/> is running.</summary>
    internal bool IsRunningQueue { get; private set; }

    /// <summary>Lets a session go on when the batch ends.</summary>
    internal void Queue(Session session) => _resuming.Enqueue(session);

    /// <summary>The batch ends: sessions go on that yielded in an earlier iteration, and then those whose wait has ended.</summary>
    public void RunQueued()
    {
        Invariant.That(!IsRunningQueue && serving.Dispatcher.Depth == 0);
        IsRunningQueue = true;
        for (int left = _yieldedBefore; left > 0; left--) _yielded.Dequeue().GoOn();
        _yieldedBefore = _yielded.Count;
        while (_resuming.TryDequeue(out Session? session)) session.Continue();
        IsRunningQueue = false;
    }

    /// <summary>Whether sessions go on in the next iteration: they used up their share of this one, or their wait ended too late.</summary>
    public bool AnyWaiting => _yielded.Count > 0 || _resuming.Count > 0;

    /// <summary>Lets a session go on in the next iteration: it has used its share of this one.</summary>
    internal void GoOnLater(Session session) => _yielded.Enqueue(session);

    /// <summary>Reads the limits of output again: the option has changed, or the node starts.</summary>
    public void ReadOutputLimits()
    {
        OutputBufferLimits limits = node.Options.ClientOutputBufferLimits;
        ulong least = (ulong)LargeOutputBytes;
        foreach (OutputBufferLimit limit in (ReadOnlySpan<OutputBufferLimit>)[limits.Normal, limits.Replica, limits.PubSub])
        {
            if (limit.HardBytes > 0) least = Math.Min(least, limit.HardBytes);
            if (limit.SoftBytes > 0) least = Math.Min(least, limit.SoftBytes);
        }

        if (node.Options.MaxMemoryClientsBytes != 0) least = Math.Min(least, ShortOutputBytes);
        WatchedOutputBytes = (long)least;
        serving.ClientMemory.LimitChanged();
        long machineBytes = node.Host.Facts().UsableBytes;
        _outputBudgetBytes = machineBytes > 0 ? machineBytes / 2 : long.MaxValue;
        serving.Services.MachineMeasured(machineBytes);
    }

    /// <summary>
    /// Decides for <see cref="SegmentPool.MayGrow"/> whether the reply of the running call may become longer. Output that others get
    /// meanwhile is checked when the call has ended.
    /// <para>Clients without a limit share half of the machine's memory: each may have as much as is left, so that one alone gets a half of
    /// it, two a third each, and clients that read their replies are never concerned.</para>
    /// <para>A single reply that is several times longer than all data is cut much earlier: others wait while it is written.</para>
    /// </summary>
    internal bool MayGrow(OutputQueue queue)
    {
        if (serving.Dispatcher.IsDiscarded(queue)) return false;
        if (serving.Dispatcher.Running is not { Link: { } link } session) return true;
        bool isAside = serving.Dispatcher.SetsAside(queue) || ReferenceEquals(queue, serving.BehindReply)
            || ReferenceEquals(queue, (session.Progress as ILongReply)?.Output);
        if (!isAside && !ReferenceEquals(queue, link.Output)) return true;
        long aside = isAside ? queue.Length : 0;
        long length = link.Output.Length + aside;
        long longest = LongReplyBytes + serving.Dispatcher.RunningBytes + node.Databases.UsedBytes * MaxDataInReply;
        if (session.ReplyBytes + aside > longest) return false;
        if (ExceedsBudget(length) || (serving.Buffers.IsExceededBy(length) && !serving.ClientMemory.IsTransfer(session))) return false;
        OutputBufferLimit limit = OutputLimitOf(session);
        return limit.HardBytes == 0 || (ulong)length < limit.HardBytes;
    }

    /// <summary>
    /// Whether <see cref="CheckOutput"/> is due after output was sent. Once a session has been over its soft limit, it is until a check
    /// finds it below.
    /// </summary>
    public bool WatchesOutput(Session session, Link link) =>
        link.Output.Length >= WatchedOutputBytes || link.Output.IsCut || session.OverSoftLimitSince.Value != 0
        || (session.Flags & SessionFlags.Unauthenticated) != 0;

    /// <summary>Ends a session whose output is over its class's limit.</summary>
    public void CheckOutput(Session session)
    {
        if (session.Link is null || session.IsClosing || session.HasLostLink) return;
        serving.ClientMemory.Changed(session);
        OutputBufferLimit limit = OutputLimitOf(session);
        ulong length = (ulong)session.Link.Output.Length;
        bool overSoft = limit.SoftBytes > 0 && length >= limit.SoftBytes;
        if (!overSoft) session.OverSoftLimitSince = default;
        else if (session.OverSoftLimitSince.Value == 0) session.OverSoftLimitSince = node.Now.Monotonic;
        bool tooLong = overSoft && node.Now.Monotonic - session.OverSoftLimitSince > limit.SoftSeconds * 1000;
        // MayGrow does not see replies that come from other nodes, or after a wait.
        tooLong |= session.IsClient && ExceedsBudget((long)length);
        if (!tooLong && !session.Link.Output.IsCut && (limit.HardBytes == 0 || length < limit.HardBytes)) return;
        if (!session.Link.Output.IsClosed)
        {
            node.Statistics.OutputBufferDisconnections++;
            string why = session.Link.Output.IsCut ? ": one reply is too long" : "";
            node.Host.Log(LogLevel.Warning,
                $"Client {SessionText.Of(session)} scheduled to be closed ASAP for overcoming of output buffer limits{why}.");
        }

        Close(session, CloseMode.Now);
    }

    private bool ExceedsBudget(long bytes) => bytes >= LargeOutputBytes && bytes > _outputBudgetBytes - node.Segments.RentedBytes;

    private OutputBufferLimit OutputLimitOf(Session session)
    {
        if ((session.Flags & SessionFlags.Unauthenticated) != 0) return new OutputBufferLimit(StrangerOutputBytes, 0, 0);
        OutputBufferLimits limits = node.Options.ClientOutputBufferLimits;
        OutputBufferLimit limit = SessionKinds.Of(session) switch
        {
            SessionKind.Normal => limits.Normal,
            SessionKind.Replica => limits.Replica,
            SessionKind.PubSub => limits.PubSub,
            _ => default,
        };
        return new OutputBufferLimit(AtLeast(limit.HardBytes), AtLeast(limit.SoftBytes), limit.SoftSeconds);
        static ulong AtLeast(ulong bytes) => bytes == 0 ? 0 : Math.Max(bytes, ShortOutputBytes);
    }

    private void Forget(Session session)
    {
        Invariant.That(!session.IsClosing && _byId.ContainsKey(session.Id) == (session.Link is not null));
        if ((session.Flags & SessionFlags.Monitor) != 0) serving.Monitors.Remove(session);
        session.Flags |= SessionFlags.Closing;
        session.CountOutput();
        session.ReleaseInput();
        session.EndProgress();
        serving.ClientMemory.Changed(session);
        if (session.IsForwarded) ForwardedCount--;
        if (_byId.Remove(session.Id)) Sweep.Remove(session);
        ReadAhead.Set(session, 0);
        Ended?.Invoke(session);
        if (session.Link is not null) session.Link.Owner = Gone.Instance;
    }

    private static string Printable(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder();
        foreach (byte b in bytes[..Math.Min(bytes.Length, 128)]) text.Append(b is >= 32 and < 127 ? (char)b : '.');
        return text.ToString();
    }

    /// <summary>Owns the links of sessions that have ended: what still comes from them is nobody's.</summary>
    private sealed class Gone : ILinkOwner
    {
        public static readonly Gone Instance = new();

        public void Opened(Link link) { }

        public void Received(Link link, ReadOnlySpan<byte> bytes) { }

        public void Drained(Link link) { }

        public void Closed(Link link, LinkFault fault) { }
    }
}
