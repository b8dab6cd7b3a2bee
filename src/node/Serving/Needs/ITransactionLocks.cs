using Hexad.Commands;
using Hexad.Keyspace;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>The locks that transactions across shards have on the keys and slots of this node.</summary>
public interface ITransactionLocks : IFrozenKeys
{
    /// <summary>Whether a call has to wait for a lock. Its session is blocked then, and the call stays its next one.</summary>
    bool Holds(Session session, CommandRow row, in Arguments call, Flags effective);

    /// <summary>Whether a session's next call would have run by now, but for a lock. It then runs also if its client leaves.</summary>
    bool Delays(Session session);

    /// <summary>The error for a call that has waited too long, or null.</summary>
    string? Refusal(Session session, CommandRow row, in Arguments call, Flags effective);

    /// <summary>For a script that begins: the restart that replaces its first effect, if it could meet a lock afterwards.</summary>
    ScriptRestart? RestartBeforeEffect(Session caller, CommandRow row, in Arguments call);

    /// <summary>For a call in the session of a script: the restart that waits for the lock which it meets, or null.</summary>
    ScriptRestart? RestartAt(Session caller, Session script, CommandRow row, in Arguments call);
}
