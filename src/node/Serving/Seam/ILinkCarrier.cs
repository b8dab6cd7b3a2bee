namespace Hexad.Serving.Seam;

/// <summary>
/// Takes the place of the host for a link without a socket, whose output travels on a connection between nodes. It is notified in the
/// middle of other work, and must run no command then.
/// </summary>
public interface ILinkCarrier
{
    /// <summary>Whether the client counts as one on this machine.</summary>
    bool IsLocal => false;

    /// <summary>If the session runs one command that a client has sent for several nodes: the id of that client.</summary>
    long? CallerId => null;

    /// <summary>Whether that client is connected to this node.</summary>
    bool HasCallerHere => false;

    /// <summary>What the client's node has decided about the script of the present call.</summary>
    ScriptPlacement Placement => default;

    /// <summary>That script has had no effect, and has no reply.</summary>
    void Redirected(ScriptRedirect redirect) { }

    /// <summary>More of the output may be sent.</summary>
    void Released();

    /// <summary>The output from this position on must never leave, although it will be released: its outcome is unknown.</summary>
    void Withdrawn(long from);

    /// <summary>The node has closed the session.</summary>
    void Closed(CloseMode mode) { }

    /// <summary>The session has gone on after a wait.</summary>
    void Continued() { }

    /// <summary>A call of the session has waited too long for the lock of a transaction. <see cref="Refused"/> follows.</summary>
    void TimedOutAtLock(string error) { }

    /// <summary>A call of the session gets this error, and has had no effect.</summary>
    void Refused(string error) { }
}
