// How the tools and the service reach the nodes of a cluster. Every failure is returned as a CallError.
//
//   Open            one authenticated connection, for a caller that pipelines or keeps state in it
//   Call            one attempt at the current node; it reconnects first if the node has closed the idle connection
//   CallWithRetry   follows redirections to the primary, and otherwise tries the nodes in turn until a deadline
//
// Each new connection reads the credentials again, so a client outlasts a rotation of the password.
// A command whose outcome is unknown is repeated only if the caller has declared it idempotent.
using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Client;

/// <summary>The timeouts for connecting and for each reply.</summary>
public readonly record struct CallTimeouts(int ConnectMs, int ReplyMs)
{
    public CallTimeouts(int bothMs) : this(bothMs, bothMs)
    {
    }
}

/// <summary>When a failed call is repeated.</summary>
/// <param name="DeadlineMs">A failure after this <see cref="Ambient.NowMs"/> is returned.</param>
/// <param name="IsIdempotent">Whether executing the command twice does no harm.</param>
public sealed record RetryPolicy(long DeadlineMs, bool IsIdempotent)
{
    /// <summary>Whether neither time nor another node can help against an error.</summary>
    public Func<CallError, bool> IsFinal { get; init; } = static error => error.Code is FailureCode.Denied or FailureCode.Rejected;

    public bool Allows(CallError error) => (IsIdempotent || !error.IsOutcomeUnknown) && !IsFinal(error) && Ambient.NowMs < DeadlineMs;
}

/// <summary>A connection to one of some nodes, which is opened again after a failure. It serves one thread.</summary>
public sealed class NodeClient(IReadOnlyList<Endpoint> nodes, Credentials login, CallTimeouts timeouts) : IDisposable
{
    private const int RetryPauseMs = 50;

    /// <summary>The node that gets the next call.</summary>
    public Endpoint Node { get => field ?? nodes[0]; private set; }

    /// <summary>Null while there is none. A caller that uses it directly calls <see cref="Disconnect"/> if it fails.</summary>
    public Connection? Connection { get; private set; }

    public CallTimeouts Timeouts
    {
        get;
        set
        {
            field = value;
            Connection?.ReplyTimeoutMs = value.ReplyMs;
        }
    } = timeouts;

    /// <summary>Connects and authenticates. The caller owns the connection.</summary>
    public static CallResult<Connection> Open(Endpoint node, Credentials login, CallTimeouts timeouts)
    {
        CallResult<Connection> first = OpenOnce(node, login, timeouts);
        // A node that changes its role disconnects its clients, also during their login.
        return first.Error is { IsDisconnection: true } ? OpenOnce(node, login, timeouts) : first;
    }

    /// <summary>Connects to the current node, unless there is a connection.</summary>
    public CallResult<Connection> Connect()
    {
        if (Connection is not null) return new(Connection);
        CallResult<Connection> opened = Open(Node, login, Timeouts);
        Connection = opened.Value;
        return opened;
    }

    /// <summary>Closes the connection if the node has closed it; returns whether one remains. No reply may be due.</summary>
    public bool CheckConnection()
    {
        // An idle node sends nothing but the end of the connection.
        if (Connection?.WaitReadable(0) == true) Disconnect();
        return Connection is not null;
    }

    /// <summary>Sends a command to the current node, once.</summary>
    public CallResult<Reply> Call(params string[] command)
    {
        CheckConnection();
        CallResult<Connection> connected = Connect();
        if (!connected.IsOk) return new(connected.Error);
        try
        {
            Reply reply = connected.Value.CallAsOperator(command, out _);
            if (!reply.IsError) return new(reply);
            var error = new CallError(CallError.CodeOf(reply.Text), Node, reply.Text);
            // A login from before the node has synchronized its users has few rights.
            if (error.Code is FailureCode.Denied or FailureCode.LoginRefused) Disconnect();
            return new(error);
        }
        catch (ConnectionException e)
        {
            // The reply may still come, and would be taken for that of the next command.
            Disconnect();
            return new(CallError.Of(FailureCode.ReplyLost, Node, e));
        }
    }

    /// <summary>Sends a command until it succeeds, or the policy forbids another attempt.</summary>
    public CallResult<Reply> CallWithRetry(RetryPolicy policy, params string[] command)
    {
        while (true)
        {
            CallResult<Reply> result = Call(command);
            if (result.IsOk) return result;
            SwitchTo(PrimaryNamedBy(result.Error) ?? NextNode());
            if (!policy.Allows(result.Error)) return result;
            Ambient.Sleep(RetryPauseMs);
        }
    }

    /// <summary>Disconnects, and sends later calls to this node.</summary>
    public void SwitchTo(Endpoint node)
    {
        Disconnect();
        Node = node;
    }

    /// <summary>Disconnects, and sends later calls to the next node in the list.</summary>
    public void SwitchToNext() => SwitchTo(NextNode());

    public void Disconnect()
    {
        Connection?.Dispose();
        Connection = null;
    }

    public void Dispose() => Disconnect();

    private static CallResult<Connection> OpenOnce(Endpoint node, Credentials login, CallTimeouts timeouts)
    {
        var options = new ConnectOptions { ConnectTimeoutMs = timeouts.ConnectMs, ReplyTimeoutMs = timeouts.ReplyMs, Tls = login.Tls };
        Connection? connection = null;
        CallError error;
        try
        {
            connection = Connection.Open(node, options);
            if (login.Authenticate(connection) is not { } refusal) return new(connection);
            error = new CallError(FailureCode.LoginRefused, node, refusal);
        }
        catch (ConnectionException e)
        {
            error = CallError.Of(connection is null ? FailureCode.Unreachable : FailureCode.LoginUnanswered, node, e);
        }

        connection?.Dispose();
        return new(error);
    }

    // MOVED <slot> <host>:<port>, or REDIRECT <host>:<port>
    private static Endpoint? PrimaryNamedBy(CallError error) =>
        error.Code == FailureCode.Redirected && Endpoint.TryParse(error.Message.Split(' ')[^1], out Endpoint primary) ? primary : null;

    private Endpoint NextNode() => nodes.Distinct().SkipWhile(node => node != Node).ElementAtOrDefault(1) ?? nodes[0];
}
