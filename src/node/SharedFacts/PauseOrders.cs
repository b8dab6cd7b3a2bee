using System.Collections.Generic;
using System.Linq;
using Hexad.Control;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Serving.Seam;
using PauseScope = Hexad.Control.PauseScope;

namespace Hexad.SharedFacts;

/// <summary>Sets the node's <see cref="ApplicationPause"/> from the records of operations, and from CLUSTER FACTS PAUSE.</summary>
internal sealed class PauseOrders(NodeState node, ApplicationPause pause)
{
    private const string Resumed = "Applications are no longer paused.";

    private Operation[] _pausing = [];
    private Operation[] _ofTool = [];
    private string _notice = Resumed;
    private MonotonicMs? _localUntil;

    public bool IsPaused => pause.IsOn;

    public bool IsPausedLocally => _localUntil is not null;

    public bool IsPausedByTool => _ofTool.Length > 0;

    public void Follow(SharedDocument document)
    {
        _pausing =
        [
            .. document.Under(SharedDocument.ToolPrefix + Operation.EntryPrefix)
                .Where(static entry => Operation.PauseIn(entry.Value) != PauseStage.None)
                .Select(static entry => Operation.Parse(entry.Name, entry.Value)),
        ];
        Apply();
    }

    /// <summary>For a recovery, which can store no record before it has a quorum. A duration of 0 ends that pause.</summary>
    public void PauseLocally(int durationMs)
    {
        _localUntil = durationMs > 0 ? node.Now.Monotonic + durationMs : null;
        Apply();
    }

    /// <summary>For a restore of the cluster tool, which has no record. It lasts until the next such call.</summary>
    public void PauseForTool(PauseStage stage, IReadOnlyList<string> patterns)
    {
        var restore = new Operation("", OperationKind.Restore) { Pause = stage };
        _ofTool = stage == PauseStage.None ? [] : [restore.With(PauseScope.ArgumentsOf(patterns))];
        Apply();
    }

    public void Upkeep()
    {
        if (_localUntil <= node.Now.Monotonic) PauseLocally(0);
    }

    private void Apply()
    {
        (PauseScope pops, PauseScope data) = (ScopeFrom(PauseStage.Pops), ScopeFrom(PauseStage.All));
        string end = IsPausedByTool ? "a restore of the cluster tool is complete." : "an operation has ended. See 'hexad status'.";
        string notice = data.Patterns.Count > 0 ? $"Applications are paused{data.Suffix} until {end}"
            : pops.Patterns.Count > 0 ? $"Applications are about to be paused{pops.Suffix}, and their workers get no further jobs."
            : Resumed;
        if (notice != _notice) node.Host.Log(LogLevel.Notice, _notice = notice);
        pause.Set(new PausedKeys(pops.Patterns), new PausedKeys(data.Patterns));
    }

    private PauseScope ScopeFrom(PauseStage stage) =>
        IsPausedLocally ? PauseScope.All : PauseScope.Of(_pausing.Concat(_ofTool).Where(operation => operation.Pause >= stage));
}
