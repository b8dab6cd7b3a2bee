namespace Hexad.Calls;

/// <summary>What has become of a forwarded call or an RPC. Code decides by this, and never by the error, which is for the client.</summary>
public enum CallFault : byte
{
    /// <summary>It has run, and has a reply. That may be an error of the command.</summary>
    None,

    /// <summary>It has not run: no node has accepted it in time.</summary>
    Refused,

    /// <summary>It has not run: it has waited for the lock of a transaction until its time was up.</summary>
    LockTimeout,

    /// <summary>It may have run, or may still run, and must not run twice. The client's connection has to be closed.</summary>
    Unknown,

    /// <summary>A repeatable RPC has no response. It may have run, and may be sent again.</summary>
    Unanswered,

    /// <summary>Another attempt would fail too: its handler has failed it, or the node lacks its user, its topic or calls.</summary>
    Error,
}

/// <summary>Groups of outcomes.</summary>
public static class CallFaults
{
    /// <summary>Whether the call has not run because its time was up, so that the client may send it again.</summary>
    public static bool IsTimeout(this CallFault fault) => fault is CallFault.Refused or CallFault.LockTimeout;
}
