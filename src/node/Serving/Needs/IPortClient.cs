using Hexad.Commands;
using Hexad.Keyspace;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>What becomes of a request on <c>primary-port</c> of a sharded cluster.</summary>
public enum PortVerdict
{
    /// <summary>It is checked and runs on this node, like that of any client.</summary>
    RunsHere,

    /// <summary>The port has replied to it, or will.</summary>
    Taken,

    /// <summary>It stays the next request of its session, which waits.</summary>
    Held,
}

/// <summary>A client that sees a sharded cluster as one server.</summary>
public interface IPortClient
{
    /// <summary>Whether replies are on their way that wait for no other client.</summary>
    bool IsAnswering { get; }

    /// <summary>Whether all requests that the port has taken have their replies.</summary>
    bool IsIdle { get; }

    /// <summary>Decides about a request before any check. <paramref name="key"/> is the hash of its first key, if that is known.</summary>
    PortVerdict Take(CommandRow row, in Arguments call, KeyHash key);

    /// <summary>Whether replies to earlier requests are missing. The session then waits for them.</summary>
    bool WaitsForEarlier();

    /// <summary>The present request is a write that has waited too long for a lock, and has got its error.</summary>
    void WriteTimedOut();
}
