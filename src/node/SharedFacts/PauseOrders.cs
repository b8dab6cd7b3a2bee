using System;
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
    public const int MaxToolPauses = 64;

    private const string Resumed = "Applications are no longer paused.";

    // By the names that the tool gives them.
    private readonly SortedDictionary<string, Operation> _ofTool = new(StringComparer.Ordinal);
    private Operation[] _pausing = [];
    private string _notice = Resumed;
    private MonotonicMs? _localUntil;

    public bool IsPaused => pause.IsOn;

    public bool IsPausedLocally => _localUntil is not null;

    public bool IsPausedByTool => _ofTool.Count > 0;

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

    /// <summary>For a restore of the cluster tool, which has no record. Returns the former stage; null if there are too many.</summary>
    /// <remarks>It never goes back to an earlier stage, which would show what an earlier command has left unfinished.</remarks>
    public PauseStage? PauseForTool(string name, PauseStage stage, IReadOnlyList<string> patterns)
    {
        PauseStage former = _ofTool.GetValueOrDefault(name)?.Pause ?? PauseStage.None;
        if (former == PauseStage.None && _ofTool.Count == MaxToolPauses) return null;
        if (stage > former) _ofTool[name] = new Operation("", OperationKind.Restore).Pausing(stage).With(PauseScope.ArgumentsOf(patterns));
        Apply();
        return former;
    }

    /// <summary>Null ends all pauses of the tool.</summary>
    public void ResumeForTool(string? name)
    {
        if (name is null) _ofTool.Clear();
        else _ofTool.Remove(name);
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
        IsPausedLocally ? PauseScope.All : PauseScope.Of(_pausing.Concat(_ofTool.Values).Where(operation => operation.Pause >= stage));
}
