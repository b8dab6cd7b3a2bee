// A script that has neither written nor published can stop at a call, and start again:
//
//   the script stops ─▶ its request yields, with a ScriptRestart as its progress ─▶ the request is routed and checked again ─▶ the script
//
// So it keeps its place in a pipeline, and counts as one call. The module that has stopped it derives a class with what the script lacked,
// and reads that when it sees the request again. That module also limits the number of runs.
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>Why a run of a script has ended without a reply.</summary>
public abstract class ScriptRestart(Session caller, MonotonicMs now)
{
    /// <summary>The same for the run before, or null.</summary>
    public ScriptRestart? Earlier { get; } = Of(caller);

    /// <summary>The number of runs that have stopped.</summary>
    public int RunCount => 1 + (Earlier?.RunCount ?? 0);

    /// <summary>When the first of them began.</summary>
    public MonotonicMs Since => Earlier?.Since ?? now;

    /// <summary>The latest restart of a session's present request, or null.</summary>
    public static ScriptRestart? Of(Session session) => session.Progress as ScriptRestart;

    /// <summary>Whether a script of this session is a request of its own. In a transaction, earlier calls may have had effects.</summary>
    public static bool IsPossibleFor(Session session) => session is { IsClient: true, Link: not null }
        && (session.Flags & (SessionFlags.Multi | SessionFlags.DebugsCopy | SessionFlags.DebugsInPlace)) == 0;
}
