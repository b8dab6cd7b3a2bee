using System.Linq;
using Hexad.Control;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.SharedFacts;

/// <summary>Sets the node's <see cref="ApplicationPause"/> from the records of operations, and from CLUSTER FACTS PAUSE.</summary>
internal sealed class PauseOrders(NodeState node, ApplicationPause pause)
{
    private PauseStage _recorded;
    private MonotonicMs? _localUntil;

    public bool IsPaused => pause.IsOn;

    public bool IsPausedLocally => _localUntil is not null;

    public void Follow(SharedDocument document)
    {
        _recorded = document.Under(SharedDocument.ToolPrefix + Operation.EntryPrefix)
            .Select(static entry => Operation.PauseIn(entry.Value)).DefaultIfEmpty().Max();
        Apply();
    }

    /// <summary>For a recovery, which can store no record before it has a quorum. A duration of 0 ends that pause.</summary>
    public void PauseLocally(int durationMs)
    {
        _localUntil = durationMs > 0 ? node.Now.Monotonic + durationMs : null;
        Apply();
    }

    public void Upkeep()
    {
        if (_localUntil <= node.Now.Monotonic) PauseLocally(0);
    }

    private void Apply()
    {
        (ApplicationAccess access, string notice) = (_localUntil is null ? _recorded : PauseStage.All) switch
        {
            PauseStage.None => (ApplicationAccess.Full, "Applications are no longer paused."),
            PauseStage.Pops => (ApplicationAccess.NoPops, "Applications are about to be paused, and their workers get no further jobs."),
            _ => (ApplicationAccess.NoData, "Applications are paused until an operation has ended. See 'hexad status'."),
        };
        if (access == pause.Access) return;
        node.Host.Log(LogLevel.Notice, notice);
        pause.Set(access);
    }
}
