using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.ClusterTool;
using Hexad.Core;
using Hexad.Reconciling;

namespace Hexad.Backup;

/// <summary>The <see cref="KeyReconciler"/> of one attempt. Its steps return false after an error, which is printed.</summary>
internal sealed class RestoreCopy : IDisposable
{
    private readonly ClusterRequest _request;
    private readonly RestoreAttempt _attempt;
    private readonly ClusterLog _log;
    private readonly DumpKeys _keys;
    private readonly Reconciliation _work;

    /// <summary><paramref name="beforeKeys"/> precedes the writes from each part.</summary>
    public RestoreCopy(RestoreAttempt attempt, KeyScope scope, Policy policy, Func<BackupDump, LoadedPart, bool>? beforeKeys = null)
    {
        (_request, _attempt, _log) = (attempt.Request, attempt, attempt.Log);
        Conflicts = _request.KeepConflicts ? new ConflictKeeper(attempt, scope.Groups) : null;
        _keys = new DumpKeys(_request, attempt.Map, attempt.Loader, attempt.Source.Dumps, _log)
        {
            SurveyLog = attempt.PlanLog,
            Conflicts = Conflicts,
            OnOpening = (pass, dump, part) => pass == Pass.Survey ? !ChoosesByName || OpenKeyMove.HasUsualNames(part.Server, _log)
                : beforeKeys?.Invoke(dump, part) != false && new SplitRules(attempt.Map, scope.Groups, _log).Warn(part, scope.HasKey),
        };
        // A backup of a full cache fits only without a margin. If no other key is to stay, evictions are counted afterwards.
        bool keepsKeys = _request.KeepConflicts || (attempt.HadKeys && _request is not { Exact: true, Databases: null, OnlySlots: null });
        policy = policy with { AllowsEviction = _request.AllowEviction || !keepsKeys };
        _work = _keys.With(scope, policy) with
        {
            Planned = _request.Patterns.Count > 0 ? attempt.Planned : null,
            BeforeWrite = () => attempt.Enter(RestoreStage.Keys),
            BeforeDelete = () => attempt.Enter(RestoreStage.Deletions),
            AfterWrite = key => ParkedCount += OpenKeyMove.Owns(key) ? 1 : 0,
            // Only the attempt that opens a dump learns of its failed changes.
            AfterPart = cursor => attempt.Reach(Conflicts?.CanContinue == false || attempt.Source.HasFailedReplay ? null : cursor),
        };
        Engine = new KeyReconciler(_work);
    }

    public KeyReconciler Engine { get; private set; }

    public Counts Counts => Engine.Counts;

    public ConflictKeeper? Conflicts { get; }

    /// <summary>In the order of the shards in a <see cref="Survey"/>.</summary>
    public List<ClusterNode> Primaries => _keys.Primaries;

    /// <summary>The number of the written keys that an <see cref="OpenKeyMove"/> owns.</summary>
    public long ParkedCount { get; private set; }

    /// <summary>How the operator makes room in the cluster.</summary>
    public string MemoryAdvice => _attempt.Map.MemoryAdvice;

    private bool ChoosesByName => _request.Exact || _request.Patterns.Count > 0;

    /// <summary>The keys of the request's databases and patterns.</summary>
    public static KeyScope ScopeOf(ClusterRequest request, KeyGroups groups) => new(groups)
    {
        Databases = request.ChosenNumbers(),
        Patterns = [.. request.Patterns.Select(LosslessUtf8.GetBytes)],
    };

    /// <summary>Reads what earlier attempts and restores have left, if this attempt will write.</summary>
    public bool Prepare() =>
        !_attempt.Phases.HasFlag(RestorePhases.Execution) || (Continue() && Conflicts?.Prepare(Engine.Continues) != false);

    public Survey? Survey(SurveyDepth depth) => _attempt.Accepts(Engine.Survey(depth, out Survey survey)) ? survey : null;

    /// <summary>Lets no later step change a key that the plan shows as staying.</summary>
    public void Limit(PlannedChanges planned) => Engine = new KeyReconciler(_work with { Planned = _attempt.Planned = planned });

    /// <summary>Refuses before the pause what would stop halfway. It surveys the keys only if a shard may lack room for all.</summary>
    public bool CheckRoom() =>
        _attempt.Accepts(Engine.FindRoom(() => _attempt.Loader.MemoryBytesOf(_attempt.Source.Dumps), out bool hasRoom))
        && (hasRoom || (Survey(SurveyDepth.Values) is { } survey && CheckRoom(survey)));

    public bool CheckRoom(Survey survey)
    {
        if (survey.LackOfRoom is not { Message: { } lack }) return true;
        _attempt.PlanLog.Fail(DeclineEviction($"{lack} Nothing was changed. {MemoryAdvice}."));
        return false;
    }

    /// <summary>Returns a text with the command that accepts the loss.</summary>
    public string DeclineEviction(string text) => LossCheck.Decline(_log, LossCode.TargetEvicts, text, _log.Option("allow-eviction"));

    public bool Delete(Survey survey) => _attempt.Accepts(Engine.Delete(survey));

    public bool Write(BackupDump dump) => _attempt.Accepts(Engine.Write(_attempt.Source.Dumps.IndexOf(dump)));

    public void Dispose() => _keys.Dispose();

    private bool Continue()
    {
        if (_attempt.Earlier.Cursor is { } cursor && !_attempt.Accepts(Engine.ContinueAt(cursor))) return false;
        if (!Engine.Continues) return true;
        _attempt.Reach(_attempt.Earlier.Cursor);
        _log.Line("The restore continues after the last part that all shards have.");
        return true;
    }
}
