using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Bench.Limits;

/// <summary>A way to pass one limit.</summary>
/// <param name="Row">The beginning of the limit's row in docs/reference/limits.md.</param>
/// <param name="Options">The options of the node, with spaces between them.</param>
/// <param name="Run">What is sent to the node.</param>
internal sealed record Probe(string Row, string Options, Action<Trial> Run)
{
    /// <summary>The cap on the node's memory.</summary>
    public int CapMb { get; init; } = 4096;

    /// <summary>The size of its <see cref="ProbedCluster"/>, which is called on primary-port. 0 means one ordinary node.</summary>
    public int ClusterNodes { get; init; }
}

/// <summary>
/// The calls of one probe to a node of its own. A refusal is timed from the last byte of its request. If the node has to work to reach the
/// limit, the probe first sends a call just below it, whose time is subtracted.
/// </summary>
internal sealed class Trial(IReadOnlyList<ServerProcess> nodes, Endpoint endpoint)
{
    public static readonly ConnectOptions Patient = new() { ConnectTimeoutMs = 5_000, ReplyTimeoutMs = 60_000 };

    private readonly ServerProcess _server = nodes[0];
    private double _belowMs, _earliestMs;

    /// <summary>The node that is called, and then the others of its cluster.</summary>
    public IReadOnlyList<ServerProcess> Nodes => nodes;

    /// <summary>What went wrong.</summary>
    public List<string> Faults { get; } = [];

    /// <summary>The longest time from a limit to its refusal.</summary>
    public double LatestMs { get; private set; }

    public Connection Connect() => Connection.Open(endpoint, Patient);

    /// <summary>Makes the node propagate its writes, as it does from its first replica on.</summary>
    public void Propagate()
    {
        using Connection replica = Connect();
        replica.Call("PSYNC", "?", "-1");
    }

    /// <summary>Sends a call that must succeed.</summary>
    public Reply Prepare(params string[] call)
    {
        using Connection connection = Connect();
        Reply reply = connection.Call(call);
        if (reply.IsError) Faults.Add($"{Shown(call)} is refused: {Short(reply.Text)}");
        return reply;
    }

    /// <summary>Sends a call that must succeed, and takes as long as the next one needs to reach the limit.</summary>
    public void Below(params string[] call) => Below(Shown(call), link => link.Write(call));

    /// <summary>The same for whatever is sent.</summary>
    public void Below(string what, Action<Connection> send)
    {
        using Connection connection = Connect();
        Reply? reply = Exchange(connection, send, out _belowMs);
        if (reply is not { IsError: false }) Faults.Add($"{what} is refused: {Short(reply?.Text ?? "the connection is closed")}");
    }

    /// <summary>The same for a call with a long reply, which the node has built when its first bytes arrive.</summary>
    public void BelowUntilReply(params string[] call)
    {
        using Connection connection = Connect();
        TrySend(connection, link => link.Write(call));
        long start = Stopwatch.GetTimestamp();
        Expect(connection.ReadRaw(1)[0] == '*', $"{Shown(call)} is answered");
        _belowMs = Stopwatch.GetElapsedTime(start).TotalMilliseconds;
    }

    /// <summary>The next limit is this duration. It may have begun a little earlier, but ending after less than half is a fault.</summary>
    public void Awaits(int limitMs) => (_belowMs, _earliestMs) = (limitMs, limitMs / 2.0);

    /// <summary>Times something that ends at a limit.</summary>
    public void Timed(string what, Action run)
    {
        long start = Stopwatch.GetTimestamp();
        run();
        Conclude(what, Stopwatch.GetElapsedTime(start).TotalMilliseconds);
    }

    /// <summary>Sends what is answered at a limit. Returns null if the connection is closed instead.</summary>
    public Reply? Answered(string what, Action<Connection> send)
    {
        using Connection connection = Connect();
        Reply? reply = Exchange(connection, send, out double ms);
        Conclude(what, ms);
        return reply;
    }

    /// <summary>A field of INFO.</summary>
    public string Info(string name) => _server.Field(name, "INFO", "everything");

    /// <summary>Sends a call that must get an error with this text.</summary>
    public void Refused(string error, params string[] call) => Refused(error, Shown(call), connection => connection.Write(call));

    /// <summary>Sends what must get an error with this text.</summary>
    public void Refused(string error, string what, Action<Connection> send)
    {
        Reply? reply = Answered(what, send);
        if (reply is not { IsError: true } || !reply.Text.Contains(error, StringComparison.Ordinal))
            Faults.Add($"{what}: expected '{error}', got {(reply is null ? "no reply" : $"{reply.Kind} '{Short(reply.Text)}'")}");
    }

    /// <summary>Sends a call whose connection must be closed.</summary>
    public void Closed(string reason, params string[] call) => Closed(reason, Shown(call), connection => connection.Write(call));

    /// <summary>Sends what must end with a closed connection, and with this reason in the log. No reply is read before.</summary>
    public void Closed(string reason, string what, Action<Connection> send)
    {
        int before = _server.Log.Split(reason).Length;
        using Connection connection = Connect();
        bool isOpen = TrySend(connection, send);
        long start = Stopwatch.GetTimestamp();
        Patience.Until(() => _server.Log.Split(reason).Length > before || !_server.Runs, $"{what}: the log has '{reason}'");
        double ms = Stopwatch.GetElapsedTime(start).TotalMilliseconds;
        while (isOpen && TryRead(connection) is not null)
        {
            // Replies that were sent before the connection was closed.
        }

        Conclude(what, ms);
    }

    /// <summary>Notes a fault unless something holds.</summary>
    public void Expect(bool holds, string what)
    {
        if (!holds) Faults.Add($"expected that {what}");
    }

    private void Conclude(string what, double ms)
    {
        if (ms < _earliestMs) Faults.Add($"{what}: ended after {ms:F0} ms, with a limit of {_belowMs:F0} ms");
        LatestMs = Math.Max(LatestMs, ms - _belowMs);
        (_belowMs, _earliestMs) = (0, 0);
        Prepare("PING");
    }

    private static Reply? Exchange(Connection connection, Action<Connection> send, out double ms)
    {
        TrySend(connection, send);
        long start = Stopwatch.GetTimestamp();
        Reply? reply = TryRead(connection);
        ms = Stopwatch.GetElapsedTime(start).TotalMilliseconds;
        return reply;
    }

    private static bool TrySend(Connection connection, Action<Connection> send)
    {
        try
        {
            send(connection);
            connection.Flush();
            return true;
        }
        catch (ConnectionException e) when (e.Fault != ConnectionFault.TimedOut)
        {
            return false;
        }
    }

    private static Reply? TryRead(Connection connection)
    {
        try
        {
            return connection.Read();
        }
        catch (ConnectionException e) when (e.Fault != ConnectionFault.TimedOut)
        {
            return null;
        }
    }

    private static string Shown(string[] call) => Short(string.Join(' ', call.Take(8).Select(Short)));

    private static string Short(string text) => text.Length > 160 ? text[..160] + "…" : text;
}
