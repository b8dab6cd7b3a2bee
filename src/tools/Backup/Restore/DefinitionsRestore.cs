using System.Collections.Generic;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>Restores only search indexes and function libraries. Every shard has them all, but a dump may have missed a change.</summary>
internal sealed class DefinitionsRestore(ClusterRequest request, RestoreSource source, RestoreAttempt attempt, ClusterLog log)
    : IRestoreMethod
{
    public long WrittenCount => 0;

    private RestoredDefinitions Definitions =>
        field ??= new RestoredDefinitions(request, attempt.Map, log, attempt.Advice.SameData, isOfOneShard: false, attempt.HadKeys);

    public Plan? MakePlan()
    {
        List<BackupDump> dumps = source.Dumps.FindAll(static dump => dump.HasDefinitions);
        return attempt.Prepare(dumps) && Definitions.Preview(attempt.Loader, dumps) ? new Plan(dumps.ConvertAll(StepFor)) : null;
    }

    public RestoreResult Conclude(bool areStepsDone)
    {
        if (!areStepsDone)
        {
            attempt.AdviseAfterLoss();
            return new(RestoreOutcome.Partial, 1);
        }

        return Definitions.LacksLibrary
            ? new(RestoreOutcome.Whole, log.Fail($"Not all function libraries of {source.Path} have been restored."))
            : attempt.Finish($"Restored the definitions from {source.Path}", isEmpty: false);
    }

    public void Dispose()
    {
    }

    private PlanStep StepFor(BackupDump dump)
    {
        string text = $"Create the search indexes and function libraries of {dump.File} that the cluster lacks";
        return new PlanStep("definitions", text, () => attempt.Loader.ForEachPart(dump, Copy)) { Facts = [("file", dump.File)] };
    }

    private bool Copy(LoadedPart part)
    {
        attempt.Enter(RestoreStage.Definitions);
        return Definitions.TakeFrom(part.Server);
    }
}
