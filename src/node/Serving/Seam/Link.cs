using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Wire;

namespace Hexad.Serving.Seam;

/// <summary>The purpose of a connection.</summary>
public enum LinkKind
{
    /// <summary>Accepted on the client port or the unix socket.</summary>
    Client,

    /// <summary>Accepted on the bus port.</summary>
    BusInbound,

    /// <summary>Opened to a peer's bus port.</summary>
    BusOutbound,

    /// <summary>Opened to a primary's client port, to replicate from it.</summary>
    Primary,

    /// <summary>Opened to the client port of another server, to move keys or to read its figures.</summary>
    AsClient,

    /// <summary>Accepted on the port for monitoring tools, with HTTP.</summary>
    Web,

    /// <summary>Accepted on the sentinel port.</summary>
    Sentinel,
}

/// <summary>One end of a connection: an IP address and a port, or the path of a Unix socket and port 0.</summary>
public readonly record struct Endpoint(string Address, int Port)
{
    /// <summary>No address.</summary>
    public static Endpoint None => new("", 0);

    /// <summary>Whether there is no address.</summary>
    public bool IsNone => Address is null or "";

    /// <summary><c>address:port</c>, as CLIENT LIST prints it.</summary>
    public override string ToString() => $"{Address}:{Port}";
}

/// <summary>The name of a user, and the SHA-256 digest of the password with which a peer has logged in as that user.</summary>
public sealed record PasswordLogin(string User, byte[] PasswordDigest);

/// <summary>
/// A connection between the node and a client or peer. The node appends to <see cref="Output"/>, and its commit point releases that and
/// calls <see cref="IHost.Flush"/>. The host sets the addresses, sends the released output, and reports events.
/// </summary>
public sealed class Link(LinkKind kind, SegmentPool pool)
{
    /// <summary>From this length on, the host watches output leave although nothing waits for that yet.</summary>
    public const int LongOutputBytes = 128 * 1024;

    /// <summary>Whether the client of an accepted link is on this machine.</summary>
    public bool IsLocal => Carrier?.IsLocal ?? !_isRelayedFromAfar
        && (Listener!.IsUnix || Remote.Address.StartsWith("127.", StringComparison.Ordinal) || Remote.Address == "::1");

    /// <summary>What the output waits for.</summary>
    internal LinkCommit Commit;

    /// <summary>Times the calls of its client.</summary>
    internal CallTimer Timer;

    private ReadingStop _stops;
    private bool _isRelayedFromAfar;

    /// <summary>The purpose of the connection.</summary>
    public LinkKind Kind { get; } = kind;

    /// <summary>An id that is unique in this node.</summary>
    public long Number { get; init; }

    /// <summary>The address of the peer.</summary>
    public Endpoint Remote { get; set; }

    /// <summary>The local address. Before an outgoing connection is open: the source address to use, or none; port 0 means any.</summary>
    public Endpoint Local { get; set; }

    /// <summary>The listener that has accepted the connection; null for an outgoing one.</summary>
    public Listener? Listener { get; init; }

    /// <summary>The timeout for opening an outgoing connection, without its TLS handshake; 0: that of the system.</summary>
    public int ConnectTimeoutMs { get; init; }

    /// <summary>All addresses of a name are tried in turn. This is the index of the first, modulo their number.</summary>
    public int FirstAddress { get; init; }

    /// <summary>Whether the connection is encrypted. The host does that: the node writes and receives plain text.</summary>
    public bool UsesTls { get; set; }

    /// <summary>Whether an outgoing connection is accepted, and only its TLS handshake is left. The host limits that time.</summary>
    public bool IsInHandshake { get; set; }

    /// <summary>Whether a relay opens it for one client. There can be thousands, whose handshakes must not delay the bus.</summary>
    public bool IsForRelayedClient { get; init; }

    /// <summary>Whether the certificate of the server must have the host name or IP address in <see cref="Remote"/>.</summary>
    public bool ChecksHostName { get; init; }

    /// <summary>The names in the certificate of a client; null if there is none. Set before the link is opened.</summary>
    public PeerNames? PeerNames { get; set; }

    /// <summary>The login that has given the peer its user; null if it has needed no password.</summary>
    public PasswordLogin? Login { get; set; }

    /// <summary>The interval of TCP keepalive probes; 0: none.</summary>
    public int KeepAliveSeconds { get; set; }

    /// <summary>The bytes to send. They are held until they are released.</summary>
    public OutputQueue Output { get; } = new(pool, isHeld: true);

    /// <summary>
    /// Whether to call <see cref="INode.Drained"/> once when <see cref="Output"/> is empty. Unless that has <see cref="LongOutputBytes"/>,
    /// set this in the iteration of a flush, or the call may come only with the next input.
    /// </summary>
    public bool WantsDrained { get; set; }

    /// <summary>
    /// Of a link that is fed once in an iteration: how much it gets. The host may send that much at once, even above its usual limit.
    /// </summary>
    public long FeedBytes { get; set; }

    /// <summary>
    /// Whether its output is sent before that of other connections. A write is sent to replicas before the reply is sent to the client, so
    /// that a process killed between the two does not lose an acknowledged write.
    /// </summary>
    public bool SendsFirst { get; set; }

    /// <summary>
    /// Whether <see cref="CloseMode.AfterFlush"/> first ends only the output, and gives the peer some time to close. A closed socket
    /// answers input with a reset, which destroys replies that are still on their way.
    /// </summary>
    public bool Lingers { get; set; }

    /// <summary>Whether the host must not give the connection of a client to an I/O thread yet.</summary>
    public bool StaysOnLoop { get; set; }

    /// <summary>
    /// The connection to which the node passes all input of this one unchanged, and the other way round. The host may do that itself, and
    /// then reports only the end of either.
    /// </summary>
    public Link? RelaysTo { get; set; }

    /// <summary>
    /// The connection whose peer replies to the input of this client. When that input ends, the host ends the output of that connection,
    /// and keeps this one open for the replies.
    /// </summary>
    public Link? PassesEndTo { get; set; }

    /// <summary>Whether the peer sends no more, and may be gone. The host keeps the link open for the replies that are due.</summary>
    public bool HasInputEnded { get; set; }

    /// <summary>The number of the I/O thread that serves the connection, for CLIENT LIST; 0 is the thread of the node.</summary>
    public int IoThread { get; set; }

    /// <summary>What the host had received when the node stopped reading. The host keeps it until the node reads again.</summary>
    public OutputQueue? HeldInput { get; set; }

    /// <summary>The object of the node that uses the connection, such as a session.</summary>
    public ILinkOwner? Owner { get; set; }

    /// <summary>What sends its output, if it has no socket. The host never sees such a link.</summary>
    public ILinkCarrier? Carrier { get; init; }

    /// <summary>Whether its input is requests of a client, not of a replica, another node, or a connection that may be relayed.</summary>
    public bool CarriesRequests => Kind == LinkKind.Client && !SendsFirst && !CarriesCalls && Owner is null or Session or ISessionProxy;

    /// <summary>Whether the node holds its input or output back. The silence of the peer then says nothing.</summary>
    public bool IsKeptWaiting => HeldInput is { IsEmpty: false } || Output.Sendable < Output.Length
        || IsStoppedFor(ReadingStop.Script | ReadingStop.Owner | ReadingStop.UnsafeWrites);

    /// <summary>Whether it carries the output of such links, which has passed the commit point. It is also read during a script.</summary>
    public bool CarriesCalls { get; set; }

    /// <summary>
    /// Returns the next packet that tells the peer that the node is busy; null if the peer knows none. The host calls it on any thread, and
    /// sends the packet ahead of <see cref="Output"/>, provided that its last flush has sent everything.
    /// </summary>
    public Func<byte[]>? SignOfLife { get; set; }

    /// <summary>The state of the host for the connection.</summary>
    public object? HostState { get; set; }

    /// <summary>The file descriptor of the socket, for CLIENT LIST; -1 if there is none.</summary>
    public int Descriptor { get; set; } = -1;

    /// <summary>Its place in <see cref="OpenLinks"/>, while it is open.</summary>
    internal LinkedListNode<Link>? OpenEntry { get; set; }

    /// <summary>Whether the node has closed it.</summary>
    internal bool IsClosed { get; private set; }

    /// <summary>Closes the connection. Its owner gets no further report, not even one that a long script has delayed.</summary>
    public void Close(IHost host, CloseMode mode)
    {
        IsClosed = true;
        OpenLinks.Remove(this);
#pragma warning disable RS0030 // The one call.
        host.Close(this, mode);
#pragma warning restore RS0030
    }

    /// <summary>
    /// The peer relays a client: the link has that one's address and names from now on, and is local only if both are.
    /// </summary>
    public void TakeOriginOf(Endpoint client, PeerNames? names)
    {
        _isRelayedFromAfar = !IsLocal;
        (Remote, PeerNames) = (client, names);
    }

    /// <summary>
    /// Whether this is a client with requests that wait only for their turn; <paramref name="hasInput"/> says that the host still reads
    /// it. The host keeps the link of such a client open although the client is gone.
    /// </summary>
    public bool HasRequestsLeft(bool hasInput)
    {
        if (Kind != LinkKind.Client || IsStoppedFor(ReadingStop.WaitingRequests | ReadingStop.Dismissal)) return false;
        return IsStoppedFor(ReadingStop.Script) || Owner?.HasRequestsLeft(hasInput || _stops != ReadingStop.None) == true;
    }

    /// <summary>Whether reading has been stopped for this reason.</summary>
    public bool IsStoppedFor(ReadingStop reason) => (_stops & reason) != 0;

    /// <summary>Stops reading for one reason, or ends that stop. The host reads while there is none.</summary>
    public void SetReading(IHost host, ReadingStop reason, bool reading)
    {
        _stops = reading ? _stops & ~reason : _stops | reason;
        if (Carrier is null) host.SetReading(this, _stops == ReadingStop.None);
    }
}

/// <summary>Who has stopped reading from a link.</summary>
[Flags]
public enum ReadingStop
{
    None = 0,

    /// <summary>The owner of the link, for backpressure.</summary>
    Owner = 1,

    /// <summary>A long script: the input so far waits for its end.</summary>
    Script = 2,

    /// <summary>A session with too many requests that cannot run yet.</summary>
    WaitingRequests = 4,

    /// <summary>The commit point: too many writes wait for a disk.</summary>
    UnsafeWrites = 8,

    /// <summary>The connection is closed as soon as its running requests have their replies.</summary>
    Dismissal = 16,
}

/// <summary>An address at which connections are accepted.</summary>
public sealed class Listener
{
    /// <summary>The kind of the accepted connections.</summary>
    public required LinkKind Kind { get; init; }

    /// <summary>
    /// Address and port, or the path of a Unix socket and port 0. "*" means all IPv4 addresses, "::*" all IPv6 addresses.
    /// </summary>
    public required Endpoint At { get; init; }

    /// <summary>Whether this is <c>primary-port</c>, whose clients may be relayed to another node.</summary>
    public bool LeadsToPrimary { get; init; }

    /// <summary>Whether other nodes may listen at the same address and port. Each gets some of the connections.</summary>
    public bool IsShared { get; init; }

    /// <summary>Whether <see cref="At"/> is the path of a Unix socket.</summary>
    public bool IsUnix { get; init; }

    /// <summary>Whether the accepted connections are encrypted. The node is told of them after the TLS handshake.</summary>
    public bool UsesTls { get; init; }

    /// <summary>The file mode of the Unix socket; 0: the default of the system.</summary>
    public int UnixMode { get; init; }

    /// <summary>The group of the Unix socket; null: that of the process.</summary>
    public string? UnixGroup { get; init; }

    /// <summary>The maximum number of connections that wait to be accepted.</summary>
    public int Backlog { get; init; } = 511;

    /// <summary>
    /// Whether the node starts without this listener if it cannot be opened: the option <c>bind</c> has the address with a "-".
    /// </summary>
    public bool Optional { get; init; }

    /// <summary>The state of the host for the listener.</summary>
    public object? HostState { get; set; }
}
