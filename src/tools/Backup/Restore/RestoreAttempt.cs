// One try of a restore, on one set of connections.
//
//   the cluster tool     Plan ─▶ Propose ─▶ Execute ─▶ Conclude
//   hexad restore        Plan ─▶ Propose
//   its operation        Plan ────────────▶ Execute ─▶ Conclude      with a new attempt after each interruption
//
// Each step can be repeated. An attempt leaves out the parts before the cursor of the last one.

using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Reconciling;

namespace Hexad.Backup;

/// <summary>The parts of a restore that an attempt carries out.</summary>
[Flags]
public enum RestorePhases
{
    /// <summary>Showing the plan, and asking.</summary>
    Proposal = 1,

    /// <summary>Trying the files, and writing.</summary>
    Execution = 2,
}

/// <summary>It never reconnects, so it ends with the first connection that it loses.</summary>
/// <param name="source">The open files, with the options.</param>
/// <param name="planLog">Gets all that precedes the first write.</param>
/// <param name="log">Gets the rest.</param>
public sealed class RestoreAttempt(RestoreSource source, ClusterLog planLog, ClusterLog log) : IDisposable
{
    private const int ReadEvictionsEveryMs = 1000;

    private volatile ClusterMap? _map;
    private DumpLoader? _loader;
    private IRestoreMethod? _method;
    private Plan? _plan;
    private bool _isUnavailable;
    private Cursor? _cursor;
    private (EvictionCount Count, long ReadAtMs) _evictions = (EvictionCount.None, 0);

    public required RestorePhases Phases { get; init; }

    public RestoreProgress Earlier { get; init; } = new();

    /// <summary>The options. They must choose the keys that those of the source choose.</summary>
    public ClusterRequest Request { get; init; } = source.Request;

    /// <summary>Is called before it asks anything about keys.</summary>
    public Action<ClusterMap>? AfterConnect { get; init; }

    /// <summary>Is called when the files have been tried, and before the cluster's keys are looked at.</summary>
    public Action? AfterTrial { get; init; }

    /// <summary>Is called with each new cursor.</summary>
    public Action<RestoreStage, RestoreProgress>? AfterPart { get; init; }

    /// <summary>Is called before each batch of writes. Its exception ends the attempt.</summary>
    public Action<RestoreStage, RestoreProgress>? BeforeWrite { get; init; }

    /// <inheritdoc cref="RestoreSource.FollowsFlush"/>
    public bool FollowsFlush { get; init; }

    /// <summary>The stage of its last write; null before the first.</summary>
    public RestoreStage? Stage { get; private set; }

    /// <summary>What the next attempt has to know.</summary>
    public RestoreProgress Progress => Stage is null ? Earlier : new RestoreProgress
    {
        HasBegun = true,
        HadKeys = HadKeys,
        WrittenCount = Earlier.WrittenCount + Method.WrittenCount,
        Evictions = _evictions.Count,
        Cursor = _cursor,
    };

    /// <summary>Whether a node was lost, or could not serve for the moment, so that another attempt can succeed.</summary>
    public bool WasInterrupted => _isUnavailable || Failure?.Kind == FailureKind.Interrupted
        || (_map is not null && Targets.Any(static node => node.IsInterrupted));

    /// <summary>The connections through which it writes.</summary>
    public IEnumerable<ClusterNode> Targets => Map.Masters.Union([Map.Nodes[0]]);

    /// <summary>Whether the cluster had keys before the restore.</summary>
    public bool HadKeys { get; private set; }

    public bool HasSteps => _plan is { Steps.Count: > 0 };

    /// <summary>Whether the plan needs the operator's consent.</summary>
    public bool HasQuestion => _plan?.Question is not null;

    /// <summary>What the shown plan of a pattern changes. The attempt that shows it sets it.</summary>
    public PlannedChanges? Planned { get; internal set; }

    /// <summary>The file that marks an unfinished restore where the cluster has no record of it.</summary>
    public StateFile? Marker { get; internal set; }

    /// <summary>Is called when all keys have arrived, if users and options follow.</summary>
    internal Action? BeforeSettings { get; set; }

    internal ClusterMap Map => _map ?? throw new InvalidOperationException("The attempt is not connected");

    /// <summary>Why the keys have not all been surveyed or copied.</summary>
    internal Failure? Failure { get; private set; }

    internal RestoreSource Source => source;

    internal ClusterLog Log => log;

    internal DumpLoader Loader => _loader ??= new DumpLoader(Request, Map, log, source.Prepared, source.Replay, Advice.CommandElsewhere());

    internal RestoreAdvice Advice => new(Request, log, source, Map.Nodes[0].Address);

    internal ClusterLog PlanLog => planLog;

    private PlanRun Run => field ??= new(Request, log);

    private IRestoreMethod Method => _method ?? throw new InvalidOperationException("The attempt has no plan");

    /// <summary>Connects, and makes the plan; false after an error, which is printed.</summary>
    public bool Plan(Endpoint cluster)
    {
        // "15m", "latest" and the last flush may be other times by then.
        if (source.Position is { } position)
        {
            log.Repetition = $"the same command with {log.Option("until")} {position} in place of its "
                + log.Option(Request.BeforeFlush ? "before-flush" : "until");
        }

        var restored = new RestoredSettings(Request, source, planLog);
        if (!Connect(cluster) || restored.Plan(Map, log) is not { } settings) return false;
        Loader.Settings = restored.Chosen;
        _method = Request.OnlyDefinitions ? new DefinitionsRestore(Request, source, this, log)
            : Request.Patterns.Count > 0 ? new PatternRestore(Request, source, this, log)
            : new KeyRestore(Request, source, this, log);
        if (_method.MakePlan() is not { } plan) return false;
        PlanStep[] encodings = Request.OnlyDefinitions ? [] : EncodingOptions.Steps(Map, EncodingOptions.In(restored.Chosen), log);
        _plan = plan with
        {
            Steps = [.. InStage(RestoreStage.Groups, encodings), .. plan.Steps, .. InStage(RestoreStage.Settings, settings)],
        };
        // A replica may have been a primary during an earlier attempt, or become one.
        if (Phases.HasFlag(RestorePhases.Execution)) _evictions = (Earlier.Evictions.Read(Map.Nodes), Ambient.NowMs);
        return true;
    }

    /// <summary>How long the copy will take. It loads the dumps to measure that; null after an error, which is printed.</summary>
    public long? EstimateMs() => Loader.EstimateMs(source.Dumps);

    /// <inheritdoc cref="DumpLoader.EstimateConflictsMs"/>
    public long EstimateConflictsMs() => Loader.EstimateConflictsMs(source.Dumps);

    /// <summary>Puts a step before all others.</summary>
    public void BeginWith(Step step) => _plan = _plan! with { Steps = [step, .. _plan.Steps] };

    /// <inheritdoc cref="PlanRun.Propose"/>
    public bool Propose() => Run.Propose(_plan!);

    /// <inheritdoc cref="PlanRun.Execute"/>
    public bool Execute()
    {
        foreach (ClusterNode node in Map.Nodes) node.ReportTo(log);
        return Run.Execute(_plan!);
    }

    /// <summary>Prints the result, wherever the attempt has stopped.</summary>
    public RestoreResult Conclude(bool areStepsDone)
    {
        RestoreResult result = new(RestoreOutcome.Refused, 1);
        if (_plan is null) AdviseAfterLoss();
        else result = Method.Conclude(areStepsDone) with { WasEmpty = !HadKeys };
        return Stage is null && !areStepsDone ? result with { Outcome = RestoreOutcome.Refused } : result;
    }

    /// <summary>Ends the wait for nodes that have failed or lost their slots, whose machines may be off. Any thread may call it.</summary>
    public void DisconnectFailed(IEnumerable<NodeView> views)
    {
        foreach (NodeView view in views)
        {
            if (_map?.Find(view.Id) is not { } node) continue;
            if (view.IsGone || (view.Slots.Count == 0 && node.Slots.Count > 0)) node.Connection.Abort();
        }
    }

    public void Dispose()
    {
        _method?.Dispose();
        _map?.Dispose();
    }

    /// <summary>Tries the dumps, if it will write; false after an error, which is printed.</summary>
    internal bool Prepare(List<BackupDump> dumps)
    {
        if (Phases.HasFlag(RestorePhases.Execution) && !dumps.TrueForAll(Loader.PrepareForWrites)) return false;
        AfterTrial?.Invoke();
        // Only now, since the trial can take minutes.
        HadKeys = Earlier.HadKeys ?? Map.Masters.Any(static master => master.CountKeys() != 0);
        return true;
    }

    /// <inheritdoc cref="IRestoreMethod.IsPlanStillValid"/>
    internal bool IsPlanStillValid() => Method.IsPlanStillValid();

    /// <summary>Precedes each batch of writes.</summary>
    internal void Enter(RestoreStage stage)
    {
        // The figures of the trial or the survey would say that all is done.
        if (Stage != stage) log.Figures = "copying";
        Stage = stage;
        if (Ambient.NowMs - _evictions.ReadAtMs >= ReadEvictionsEveryMs) CountEvictions();
        BeforeWrite?.Invoke(stage, Progress);
        if (stage == RestoreStage.Settings) BeforeSettings?.Invoke();
    }

    /// <summary>Follows a part. Null keeps the next attempt from leaving out any.</summary>
    internal void Reach(Cursor? cursor)
    {
        _cursor = cursor;
        if (Stage is { } stage && cursor is not null) AfterPart?.Invoke(stage, Progress);
    }

    /// <summary>Prints a failure, if there is one; returns whether there is none.</summary>
    internal bool Accepts(Failure? failure)
    {
        Failure ??= failure;
        return (_plan is null ? planLog : log).Accepts(failure);
    }

    /// <summary>Asks the primaries, and returns the evictions of all attempts.</summary>
    internal long CountEvictions()
    {
        _evictions = (_evictions.Count.Read(Map.Masters), Ambient.NowMs);
        return _evictions.Count.Total;
    }

    internal IEnumerable<PlanStep> InStage(RestoreStage stage, PlanStep[] steps) => steps.Select(step => step with
    {
        Run = () =>
        {
            Enter(stage);
            return step.Run();
        },
    });

    internal void AdviseAfterLoss()
    {
        if (Failure?.Code == FailureCode.ReplyLost || _map?.Nodes.Any(static node => node.IsLost) == true)
            log.Bad($"[ERR] The restore has not ended. Wait until all shards serve. To finish, run {log.Repetition}.");
    }

    /// <summary>Prints the last line of a restore that has done all its steps.</summary>
    internal RestoreResult Finish(string result, bool isEmpty)
    {
        if (source.HasFailedReplay)
            return new(RestoreOutcome.Whole, log.Fail($"{result}, but some changes could not be replayed, as listed above."));
        if (isEmpty && (FollowsFlush || source.FollowsFlush)) log.Warn($"*** {result}.");
        else log.Good($"[OK] {result}.");
        // The plan and the progress have pushed its first mention off the screen.
        if (source.Storage is BucketFiles { WarningOfRegions: { } warning }) log.Warn($"*** {warning}");
        return new(RestoreOutcome.Whole, 0);
    }

    private bool Connect(Endpoint cluster)
    {
        ClusterMap? map = _map = ClusterMap.LoadLiving(cluster, planLog, Request.Credentials);
        if (map is not null) AfterConnect?.Invoke(map);
        if (map is null || !new ClusterCheck(map, planLog, Request).CanTakeKeys(quiet: true))
        {
            _isUnavailable = map is null || !StandbyGuard.RefusesWrites(StandbyGuard.Witness(map));
            return false;
        }

        foreach (ClusterNode node in map.Nodes) node.SetTimeout(2 * Request.TimeoutMs);
        return true;
    }
}
