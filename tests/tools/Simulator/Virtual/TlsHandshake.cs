using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.Simulator.Virtual;

/// <summary>How a socket connects with TLS.</summary>
/// <param name="Identity">That of the client.</param>
/// <param name="TimeoutMs">For the handshake; 0 means none.</param>
/// <param name="RequiredName">The name that the server's certificate must have, or null.</param>
public sealed record TlsRequest(TlsIdentity Identity, int TimeoutMs, string? RequiredName = null)
{
    /// <summary>What the server has presented, once the handshake is done.</summary>
    public Certificate? Presented { get; internal set; }
}

// Nothing is encrypted. A handshake delays its connection, costs both machines CPU time, and checks authority, name and expiration:
//
//   Hello ─ network ─▶ the server's CPU ─▶ Answer ─ network ─▶ the client's CPU ─▶ Verify ─▶ both owners get the connection
//
// The server reads the first bytes only after a second turn on its CPU, in which it checks the client. Work that is queued is done
// also for a client that has given up meanwhile.
internal sealed class TlsHandshake(World world, Socket client, IAcceptor server, Listener listener) : IScheduled
{
    /// <summary>The time that the real host gives a handshake.</summary>
    public const int HostTimeoutMs = 30_000;

    private const int ServerStepUs = 1500, ClientUs = 3000, RetryUs = 200_000;

    private TlsIdentity? _presented;

    private enum Stage
    {
        Hello,
        Answer,
        Verify,
        Timeout,
    }

    private Machine Here => client.Owner.Machine;

    private Machine There => server.Machine;

    public void Begin()
    {
        if (client.Tag is LinkTag tag) tag.Link.IsInHandshake = true;
        if (client.Tls!.TimeoutMs > 0) Schedule(Stage.Timeout, world.NowUs + (client.Tls.TimeoutMs * 1000L));
        Schedule(Stage.Hello, world.NowUs + (3 * world.Network.Path(Here, There).LatencyUs));
    }

    public void Fire(int kind, long argument)
    {
        var stage = (Stage)kind;
        if (!client.IsDialling || client.Peer is not null) return;
        if (stage == Stage.Timeout) client.FailDial(LinkFault.TimedOut);
        else if (!world.Network.Passes(Here, There) || !world.Network.Passes(There, Here)) Schedule(stage, world.NowUs + RetryUs);
        else if (!There.HasListener(listener)) client.FailDial(LinkFault.Tls);
        else if (server.IsPaused) Schedule(stage, world.NowUs + RetryUs);
        else Advance(stage);
    }

    private void Advance(Stage stage)
    {
        switch (stage)
        {
            case Stage.Hello:
                _presented = listener.UsesTls ? server.Tls : null;
                world.HandshakeCount++;
                Schedule(Stage.Answer, There.Compute(ServerStepUs) + world.Network.Path(There, Here).LatencyUs);
                break;
            case Stage.Answer:
                Schedule(Stage.Verify, Here.Compute(ClientUs));
                break;
            default:
                Invariant.That(stage == Stage.Verify);
                if (IsTrusted()) Open();
                else client.FailDial(LinkFault.Tls);
                break;
        }
    }

    private void Open()
    {
        client.Tls!.Presented = _presented!.Own;
        client.ConnectTo(server, listener, delayUs: 0);
        client.Outgoing!.HoldUntil(There.Compute(ServerStepUs));
    }

    private bool IsTrusted()
    {
        TlsRequest request = client.Tls!;
        if (_presented is null || !request.Identity.Accepts(_presented, Here, request.RequiredName)) return false;
        return listener.Kind != LinkKind.BusInbound || _presented.Accepts(request.Identity, There);
    }

    private void Schedule(Stage stage, long atUs) => world.At(atUs, this, (int)stage);
}

/// <summary>The server's end of a plain connection to a TLS port. It closes at the first bytes, which are no hello.</summary>
internal sealed class PlainTextRefusal(Machine machine) : IAcceptor
{
    public Machine Machine => machine;

    public bool IsPaused => false;

    public TlsIdentity? Tls => null;

    public void Accepted(Socket socket, Listener listener) { }

    public void Opened(Socket socket) { }

    public void Readable(Socket socket) => socket.Close();

    public void Writable(Socket socket) { }

    public void Failed(Socket socket, LinkFault fault) { }
}
