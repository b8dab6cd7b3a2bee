// One connection of primary-port.
//
//   first bytes ─┬─ a preamble ─▶ a member's token, and this node is the primary? ─▶ a session with the client's address and names
//                └─ a request ─┬─ this node is the primary ─▶ a session
//                              ├─ another node is ─▶ connect ─▶ preamble ─▶ accepted ─▶ bytes pass in both directions
//                              └─ none is ─▶ wait, and try again
//
// No byte of the client is passed on before a primary has accepted it, so an attempt that fails is repeated without the client noticing.
// Once bytes have passed, the end of either connection ends the other. The end of the client's input alone is passed on, so the primary
// decides which replies still follow, as for its own clients. So does a primary that has handed over; one that is silent is cut off.
using System;
using System.Text;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.SingleShard;

/// <summary>Whether <c>maxclients</c> lets a connection stay.</summary>
internal enum Admission
{
    Granted,

    /// <summary>It is beyond the limit, so its first request must be a valid login of the management user.</summary>
    NeedsLogin,
}

/// <summary>Owns the link of a client, and the one to the primary.</summary>
internal sealed class Passage(NodeState node, ServingModule serving, PrimaryPort port, Link client, long id, Admission admission)
    : ILinkOwner
{
    // Above this, the other side is not read.
    private const int MaxBufferedBytes = 256 * 1024;

    // A relay sends its preamble at once. A client that is silent for longer goes on without.
    private const int FirstBytesMs = 1000;

    // A replaced primary that was heard within this time gets as long again for its last replies.
    private const int LastRepliesMs = 500;

    private const int AttemptMs = 2000;
    private const int MinPatienceMs = 10_000;
    private readonly InputBuffer _kept = new();
    private readonly MonotonicMs _acceptedAt = port.WaitClock;
    private Stage _stage;
    private Link? _upstream;
    private ClusterNode? _primary;
    private string? _primaryRun;
    private MonotonicMs? _cutOffAt;
    private MonotonicMs _attemptEnds;
    private bool _hasReachedPort;

    private enum Stage
    {
        Unknown,
        Waiting,
        Connecting,
        Relaying,
        Ended,
    }

    public long Id => id;

    public Link Client => client;

    public bool IsRelaying => _stage == Stage.Relaying;

    public Admission Admission { get; private set; } = admission;

    // Requests that are followed by the end of the input still reach the primary.
    public bool IsAnswering => _stage is Stage.Waiting or Stage.Connecting && _kept.Length > 0;

    // An election after a silent failure takes the node timeout and a little.
    private long PatienceMs => Math.Max(MinPatienceMs, 2 * node.Options.ClusterNodeTimeoutMs);

    // Clients of primary-port-plain are relayed to primary-port too.
    private bool UpstreamUsesTls => node.Options.TlsPort != 0 && (node.Options.TlsReplication || node.Options.Port == 0);

    public void Opened(Link link)
    {
        if (link != _upstream) return;
        _hasReachedPort = true;
        port.Unreachable.Reached();
        int plainPort = link.UsesTls && !client.UsesTls ? client.Local.Port : 0;
        Send(link, new Preamble(port.Token, client.Remote, client.PeerNames) { PlainPort = plainPort }.ToBytes());
    }

    public void Received(Link link, ReadOnlySpan<byte> bytes)
    {
        if (_stage == Stage.Ended || (link != client && link != _upstream) || bytes.IsEmpty) return;
        if (_stage == Stage.Relaying) Pass(link, bytes);
        else if (link == _upstream) Answered(bytes);
        else
        {
            _kept.Append(bytes);
            if (_kept.Length >= MaxBufferedBytes) client.SetReading(node.Host, ReadingStop.Owner, false);
            if (_stage == Stage.Unknown) Continue();
        }
    }

    public void Drained(Link link)
    {
        if (_stage == Stage.Relaying) Other(link).SetReading(node.Host, ReadingStop.Owner, true);
    }

    public void Closed(Link link, LinkFault fault)
    {
        if (_stage == Stage.Ended || (link != client && link != _upstream)) return;
        if (link == _upstream && _stage == Stage.Connecting)
        {
            if (fault is LinkFault.Refused or LinkFault.Unreachable) port.Unreachable.Missed(port.WaitClock);
            (_stage, _upstream) = (Stage.Waiting, null);
            return;
        }

        bool wasRelaying = _stage == Stage.Relaying;
        if (wasRelaying && (fault != LinkFault.ClosedByPeer || !client.Output.IsEmpty)) port.NoteCutOff(client.Remote);
        End();
        if (link != client) client.Close(node.Host, CloseMode.AfterFlush);
        else _upstream?.Close(node.Host, wasRelaying ? CloseMode.AfterFlush : CloseMode.Now);
        if (wasRelaying && link == client && (fault != LinkFault.ClosedByPeer || !client.Output.IsEmpty)) ReportBreak();
    }

    /// <summary>Does the next step, if it is possible now.</summary>
    public void Continue()
    {
        if (_stage == Stage.Relaying)
        {
            if (node.Now.Monotonic >= _cutOffAt) Disconnect();
            return;
        }

        bool hasPreamble = _kept.Waiting is [Preamble.FirstByte, ..];
        long ageMs = port.WaitClock - _acceptedAt;
        if (_stage == Stage.Unknown && !hasPreamble && (HasFirstRequest() || ageMs >= FirstBytesMs)) _stage = Stage.Waiting;
        if (_upstream is { IsInHandshake: true }) (_attemptEnds, _hasReachedPort) = (port.WaitClock + AttemptMs, true);
        if (_stage == Stage.Connecting && _hasReachedPort) port.Unreachable.Reached();
        else if (_stage == Stage.Connecting) port.Unreachable.Missed(port.WaitClock);
        if (_stage == Stage.Connecting && port.WaitClock >= _attemptEnds) GiveUpAttempt();
        if (ageMs >= PatienceMs) Refuse("MASTERDOWN The shard has no primary that this node can reach");
        else if (_stage == Stage.Unknown && hasPreamble) ReadPreamble();
        else if (_stage == Stage.Waiting && port.HasLeftShard) Refuse("MASTERDOWN This node has been removed from its shard");
        else if (_stage == Stage.Waiting && port.IsServing) BecomeSession();
        else if (_stage == Stage.Waiting && !MayBeRelayed()) RefuseAsSurplus();
        else if (_stage == Stage.Waiting && port.Target is { } primary) Connect(primary);
    }

    public void PrimaryChanged()
    {
        if (_stage == Stage.Connecting && port.TargetRun != _primaryRun) GiveUpAttempt();
        if (_stage == Stage.Waiting) Continue();
        if (_stage != Stage.Relaying || port.TargetRun == _primaryRun) return;
        if (_primary!.IsMissing || _primary.Services?.RelayToken != _primaryRun || node.Now.Monotonic - _primary.HeardAt > LastRepliesMs)
        {
            Disconnect();
            return;
        }

        _cutOffAt ??= node.Now.Monotonic + LastRepliesMs;
        port.Wait(this);
    }

    public void Disconnect()
    {
        if (IsRelaying) port.NoteCutOff(client.Remote);
        End();
        _upstream?.Close(node.Host, CloseMode.Now);
        client.Close(node.Host, CloseMode.AfterFlush);
    }

    public void Refuse(string error)
    {
        if (_stage == Stage.Connecting) GiveUpAttempt();
        if (_stage == Stage.Relaying) _upstream!.Close(node.Host, CloseMode.Now);
        End();
        Send(client, Encoding.ASCII.GetBytes($"-{error}\r\n"));
        client.Close(node.Host, CloseMode.AfterFlush);
    }

    public void RefuseAsSurplus()
    {
        node.Statistics.ConnectionsRejected++;
        Refuse("ERR max number of clients reached");
    }

    // A login may arrive in parts.
    private bool HasFirstRequest() => _kept.Length > 0
        && (Admission == Admission.Granted || !serving.Sessions.ManagementLogin().AsSpan().StartsWith(_kept.Waiting));

    private bool MayBeRelayed() =>
        Admission == Admission.Granted || (serving.Sessions.ManagementLogin() is { } login && _kept.Waiting.StartsWith(login));

    private Link Other(Link link) => link == client ? _upstream! : client;

    private void End()
    {
        Invariant.That(_stage != Stage.Ended);
        _stage = Stage.Ended;
        _kept.Release();
        port.Forget(this);
    }

    private void ReportBreak()
    {
        if (node.Options.RedeliveryWindowMs == 0) return;
        node.Host.Connect(new Link(LinkKind.AsClient, node.Segments)
        {
            Remote = _upstream!.Remote,
            Local = node.Source,
            UsesTls = _upstream.UsesTls,
            IsForRelayedClient = true,
            ConnectTimeoutMs = AttemptMs,
            Owner = new BreakReport(node, serving, new Preamble(port.Token, client.Remote, null) { IsBroken = true }),
        });
    }

    private void ReadPreamble()
    {
        int end = _kept.Waiting.IndexOf((byte)'\n');
        if (end < 0 && _kept.Length < Preamble.MaxBytes) return;
        Preamble? preamble = end < 0 ? null : Preamble.Parse(_kept.Waiting[1..end]);
        if (preamble is null || port.MemberWith(preamble.Token) is not { } relay)
            Refuse("NOPERM Only a node of this shard may relay a client");
        else if (!port.IsServing) Refuse("TRYAGAIN This node is not the primary");
        else if (preamble.Names is not null && !port.MayNameUsers(client))
            Refuse("TRYAGAIN Without cluster-bus-secret, only a replica may relay a client with a certificate");
        else if (preamble.IsBroken)
        {
            End();
            client.Close(node.Host, CloseMode.Now);
            port.Redelivery.Broken(preamble.Token, preamble.Client);
        }
        else
        {
            _kept.Consume(end + 1);
            client.TakeOriginOf(preamble.Client, preamble.Names);
            // CLIENT LIST shows who has yet to move to TLS.
            if (preamble.PlainPort != 0) client.Local = new Endpoint(client.Local.Address, preamble.PlainPort);
            bool mayBePlain = preamble.PlainPort != 0 && node.Options.PrimaryPortPlain != 0;
            Send(client, [Preamble.Accepted]);
            if (client.UsesTls && !mayBePlain && preamble.Names is null && node.Options.TlsAuthClients == TlsClientAuth.Yes)
                Refuse("NOAUTH The primary of this shard requires a client certificate");
            else BecomeSession(new RelayedClient(relay, preamble.Token, preamble.Client));
        }
    }

    private void BecomeSession(RelayedClient? relayed = null)
    {
        byte[] bytes = _kept.Waiting.ToArray();
        End();
        client.SetReading(node.Host, ReadingStop.Owner, true);
        client.StaysOnLoop = false;
        serving.Sessions.Accept(client);
        if (relayed is not null && client.Owner is Session { IsClosing: false } session) port.Redelivery.Relayed(session, relayed);
        if (bytes.Length > 0) client.Owner!.Received(client, bytes);
    }

    private void Connect(ClusterNode primary)
    {
        if (primary.Services!.PrimaryPort == 0)
        {
            Refuse("ERR The primary of this shard has no primary-port");
            return;
        }

        // The shared port of a node that stops is closed. Its exit could take the replies of a client that has got in just before.
        if (node is { IsStopping: true, Options.PrimaryPortShared: true })
        {
            Disconnect();
            return;
        }

        Invariant.That(_upstream is null);
        (_stage, _primary, _primaryRun, _attemptEnds) = (Stage.Connecting, primary, port.TargetRun, port.WaitClock + AttemptMs);
        _hasReachedPort = false;
        _upstream = new Link(LinkKind.AsClient, node.Segments)
        {
            Remote = new Endpoint(primary.Address, primary.Services.PrimaryPort),
            Local = node.Source,
            UsesTls = UpstreamUsesTls,
            IsForRelayedClient = true,
            KeepAliveSeconds = node.Options.TcpKeepaliveSeconds,
            Owner = this,
        };
        node.Host.Connect(_upstream);
    }

    private void GiveUpAttempt()
    {
        _upstream!.Close(node.Host, CloseMode.Now);
        (_stage, _upstream) = (Stage.Waiting, null);
    }

    private void Answered(ReadOnlySpan<byte> bytes)
    {
        if (bytes[0] != Preamble.Accepted)
        {
            GiveUpAttempt();
            return;
        }

        (_stage, client.PassesEndTo, client.Lingers) = (Stage.Relaying, _upstream, true);
        port.EndWait(this);
        client.SetReading(node.Host, ReadingStop.Owner, true);
        Pass(_upstream!, bytes[1..]);
        if (_stage == Stage.Ended) return;
        Pass(client, _kept.Waiting);
        _kept.Release();
        // If the client's input has ended already, the host passes that on at this flush.
        serving.Commit.SendIndependent(client);
    }

    private void Pass(Link from, ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty) return;
        if (Admission == Admission.NeedsLogin && from == _upstream)
        {
            // This is the reply to the login.
            if (bytes[0] != '+')
            {
                RefuseAsSurplus();
                return;
            }

            Admission = Admission.Granted;
        }

        Link to = Other(from);
        Send(to, bytes);
        // Bytes that the host passes on by itself must not overtake those that a script has kept waiting.
        if (from.RelaysTo is null && Admission == Admission.Granted && !serving.LongScripts.AnyKept)
            (from.RelaysTo, to.RelaysTo) = (to, from);
        if (to.Output.Length < MaxBufferedBytes) return;
        to.WantsDrained = true;
        from.SetReading(node.Host, ReadingStop.Owner, false);
    }

    private void Send(Link link, ReadOnlySpan<byte> bytes)
    {
        link.Output.Write(bytes);
        serving.Commit.SendIndependent(link);
    }
}
