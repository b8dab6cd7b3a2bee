using System.Collections.Generic;
using System.Linq;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Transfer;

namespace Hexad.Machines;

/// <summary>What <c>hexad status</c> and <c>hexad import</c> report about an import. It does no I/O.</summary>
internal sealed class ImportStatus(ImportObservation observation, CommandText commands, long unixMs)
{
    private const int LagToleranceMs = 60_000;

    /// <summary>Null unless the service has an import.</summary>
    public string? Summary =>
        observation.Goal is { IsActive: true } goal ? $"from {goal.Source} on {goal.Machine}: {ActivityOf(goal)}" : null;

    public IEnumerable<string> Overview => Summary is null ? [] : [$"Import:   {Summary}"];

    /// <summary>The overview for programs.</summary>
    public IEnumerable<(string, object?)[]> Results => observation.Goal is { IsActive: true } goal ? [ResultOf(goal, Reading)] : [];

    /// <summary>Null if the worker has not reported lately.</summary>
    public ImportReading? Reading => IsSilent ? null : observation.Report?.Reading;

    /// <summary>Null unless the source is followed, but is not at rest.</summary>
    public string? CutOverDelay =>
        Reading is { Phase: ImportPhase.Following, Reason: not "" and var reason } ? $"A cut-over would have to wait: {reason}." : null;

    private bool IsSilent => (observation.MeasuredSilenceMs ?? unixMs - observation.Report?.UnixMs) > WorkerReport.SilenceMs;

    private Remedy GivingUp => "\n    To give the import up, with all keys that it has copied: " + Chosen("--cancel");

    public static (string, object?)[] ResultOf(ImportGoal goal, ImportReading? reading) =>
    [
        ("kind", "import"), ("source", goal.Source), ("machine", goal.Machine),
        ("state", goal.Stage == ImportStage.Running && reading is not null ? Codes.Of(reading.Phase) : Codes.Of(goal.Stage)),
        ("keys", reading?.KeyCount), ("lag_ms", reading?.LagMs), ("lag_bytes", reading?.LagBytes),
    ];

    /// <summary>Puts these findings in the place of the one that advises the cluster tool.</summary>
    public IEnumerable<Finding> Amend(IEnumerable<Finding> findings)
    {
        ILookup<bool, Finding> byImport = findings.ToLookup(static found => found.Code == FindingCode.Importing);
        return [.. byImport[false], .. Findings(isImporting: byImport.Contains(true))];
    }

    /// <summary>At least one until the import is over, since the cluster refuses writes.</summary>
    public IEnumerable<Finding> Findings(bool isImporting)
    {
        if (observation.HasOpenCutOver) yield return OfCutOver();
        if (OfOpenServers() is { } open) yield return open;
        if (observation.Goal is { IsActive: true, Stage: not ImportStage.Watching } goal)
        {
            yield return Obstacle(goal) ?? OfProgress(goal);
        }
        else if (isImporting)
        {
            yield return Finding.Risk(FindingCode.Importing, "", "A command in a terminal imports, and the cluster refuses writes.",
                "That goes on only while the command runs.",
                "If it has ended, run it again. To let the service go on with it: " + Chosen(Placeholder.Url) + GivingUp);
        }
    }

    /// <summary>What keeps the import from going on; null if nothing does.</summary>
    public Finding? Obstacle(ImportGoal goal)
    {
        Finding Stuck(string reason, Remedy remedy) => Finding.Fault(FindingCode.ImportStuck, goal.Machine,
            $"The import from {goal.Source} does not go on.", reason.TrimEnd('.') + ".",
            observation.IsOpening ? remedy : remedy + GivingUp);

        if (goal.Stage == ImportStage.Unknown) return Stuck("Its goal is damaged, or of a later release", "Upgrade this machine.");
        if (goal.Stage == ImportStage.Stopped) return Stuck(goal.Outcome, "When that is fixed, copy again: " + Chosen());
        if (goal.Home is { } home && (!goal.CanRunOn(goal.Machine) || IsSilent))
        {
            return Stuck($"Only {home} can read that source, and its service does not report",
                "Start that machine, or name a source that this one can read: " + Chosen(Placeholder.Url) + WithoutSource(goal));
        }

        if (IsSilent)
        {
            return Stuck($"{goal.Machine} has stopped reporting",
                "Another machine takes over within a minute, if the shards serve. The logs of the services have the details.");
        }

        return Reading switch
        {
            { Phase: ImportPhase.NeedsConsent } reading => Finding.Fault(FindingCode.ImportNeedsConsent, goal.Machine,
                $"The cluster may have the only copy of the data of {goal.Source}.", reading.Reason,
                (goal.Method != ImportMethod.Stream ? "Give the source its data back, and run: " + Chosen()
                    : "To open the cluster with this copy, which lacks all later writes: " + Chosen("--cut-over", "--accept-loss"))
                + "\n    To replace it by what the source has now, as after a restart that has kept all data: "
                + commands.ForMachine("import", "--drop-copy").If(Precondition.DataUnneeded)),
            { Phase: ImportPhase.Waiting } reading => Stuck(reading.Reason,
                "The service keeps trying. If the source has another address or other credentials: "
                + Chosen(Placeholder.Url) + WithoutSource(goal)),
            _ => null,
        };
    }

    public Finding OfCutOver() => Finding.Fault(FindingCode.CutOverUnfinished, "", "A cut-over is unfinished.",
        observation.IsOpening ? "The source stays closed." : "The source may refuse writes, as the cluster does.",
        observation.Goal is { NeedsWorker: true } goal
            ? $"The service of {goal.Home ?? goal.Machine} finishes or undoes it. If that lasts, see its log, and check the source."
            : "If its command has ended, give the service the source's credentials, so that it can go on: " + Chosen(Placeholder.Url));

    /// <summary>One of the <see cref="PendingDecisions"/>, or null.</summary>
    public Finding? OfOpenServers() => observation.OpenServers is not { } text ? null
        : Finding.Risk(FindingCode.SourceStaysOpen, "", "The cluster is open, but its cut-over has not closed the whole source.", text,
            "When that is done, or no client can write there: " + Chosen("--accept-loss"));

    private static string LagOf(ImportReading reading) =>
        $"lag {(reading.LagMs is { } ms ? $"{ms} ms" : "unknown")}, {reading.LagBytes} bytes";

    private static string CopyOf(ImportReading reading) =>
        $"copying, {reading.KeyCount}{(reading.TotalKeys > 0 ? $" of {reading.TotalKeys}" : "")} keys";

    private string ActivityOf(ImportGoal goal) => (goal.Stage, Reading) switch
    {
        (ImportStage.Watching, _) => "run by a command in a terminal",
        _ when Obstacle(goal) is not null => "held up",
        (ImportStage.CuttingOver, _) when observation.HasOpenCutOver => "cutting over",
        (ImportStage.CuttingOver, { Phase: ImportPhase.Copying } now) => $"preparing the cut-over: {CopyOf(now)}",
        (ImportStage.CuttingOver, _) => $"preparing the cut-over: {observation.Report?.Step ?? "starting"}",
        (ImportStage.Cancelling, _) => "cancelling",
        (_, { Phase: ImportPhase.Following } now) => $"following, {now.KeyCount} keys, {LagOf(now)}",
        (_, { Phase: ImportPhase.Copying } now) => CopyOf(now),
        _ => "starting",
    };

    private Finding OfProgress(ImportGoal goal)
    {
        bool isFollowing = !goal.IsEnding && Reading?.Phase == ImportPhase.Following;
        string reason = isFollowing && Reading!.LagMs > LagToleranceMs
            ? "It is far behind. If the lag does not fall, the source takes more writes than the import can apply." : CutOverDelay ?? "";
        Remedy next = isFollowing ? "To close the source, and open the cluster: " + Chosen("--cut-over") : "To wait for it: " + Chosen();
        return Finding.Risk(FindingCode.Importing, goal.Machine, $"The cluster imports from {goal.Source}, and refuses writes.", reason,
            goal.IsEnding ? next : next + GivingUp);
    }

    private Remedy WithoutSource(ImportGoal goal) =>
        goal is not { Method: ImportMethod.Stream, Stage: ImportStage.Running or ImportStage.CuttingOver } ? ""
        : "\n    If the source is lost, open the cluster with what it has: "
            + commands.ForMachine("import", "--cut-over", "--accept-loss").If(Precondition.GoneForGood, goal.Source);

    private AdvisedCommand Chosen(params Argument[] arguments) => commands.ForMachine("import", arguments).If(Precondition.Chosen);
}
