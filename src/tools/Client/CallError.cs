using System.Diagnostics.CodeAnalysis;

namespace Hexad.Client;

/// <summary>Why a call to a node has failed.</summary>
public enum FailureCode
{
    /// <summary>No connection could be opened.</summary>
    Unreachable,

    /// <summary>The connection failed during the login.</summary>
    LoginUnanswered,

    /// <summary>The node has rejected the credentials, or requires some.</summary>
    LoginRefused,

    /// <summary>The connection failed after the command was sent.</summary>
    ReplyLost,

    /// <summary>Another node is the primary for this command.</summary>
    Redirected,

    /// <summary>The node is loading its data or running a script, and has not executed the command.</summary>
    NotReady,

    /// <summary>The shard does not serve or commit at present. A change may still take effect.</summary>
    Unavailable,

    /// <summary>The user lacks a permission.</summary>
    Denied,

    /// <summary>Any other error reply.</summary>
    Rejected,
}

/// <summary>A failed call. The message is the node's error reply, or the reason of the connection's failure.</summary>
public sealed record CallError(FailureCode Code, Endpoint Node, string Message)
{
    /// <summary>The failure of the connection; null if the node has replied.</summary>
    public ConnectionException? Cause { get; init; }

    /// <summary>Whether the command may have taken effect, so that only an idempotent one can be repeated.</summary>
    public bool IsOutcomeUnknown => Code is FailureCode.ReplyLost or FailureCode.Unavailable;

    /// <summary>Whether the node has ended the connection, as it does when its role changes.</summary>
    public bool IsDisconnection => Cause is { Fault: ConnectionFault.Closed or ConnectionFault.Broken };

    public static CallError Of(FailureCode code, Endpoint node, ConnectionException cause) =>
        new(code, node, cause.Message) { Cause = cause };

    /// <summary>Whether a reply refuses a command as during a failover, so that it can succeed later.</summary>
    public static bool IsTransient(Reply reply) => reply.IsError && (reply.StartsWith("READONLY "u8) || reply.StartsWith("NOREPLICAS "u8)
        || CodeOf(reply.Text) is not (FailureCode.Rejected or FailureCode.Denied));

    /// <summary>The code for the text of an error reply.</summary>
    public static FailureCode CodeOf(string reply) => reply.Split(' ')[0] switch
    {
        "NOAUTH" or "WRONGPASS" => FailureCode.LoginRefused,
        "MOVED" or "REDIRECT" => FailureCode.Redirected,
        "LOADING" or "BUSY" => FailureCode.NotReady,
        "TRYAGAIN" or "CLUSTERDOWN" => FailureCode.Unavailable,
        "NOPERM" => FailureCode.Denied,
        _ => FailureCode.Rejected,
    };
}

/// <summary>A value, or the error that has prevented it.</summary>
public sealed class CallResult<T>
    where T : class
{
    public CallResult(T value) => Value = value;

    public CallResult(CallError error) => Error = error;

    public T? Value { get; }

    public CallError? Error { get; }

    [MemberNotNullWhen(true, nameof(Value))]
    [MemberNotNullWhen(false, nameof(Error))]
    public bool IsOk => Error is null;
}
