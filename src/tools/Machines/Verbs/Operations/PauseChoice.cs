using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What a restore says about the pause of applications.</summary>
internal static class PauseChoice
{
    public static readonly Flag Pause = new("--pause-clients", "", "Makes applications wait until the restore is complete (default)");

    public static readonly Flag NoPause = new("--no-pause", "", "Lets applications run meanwhile, and see partial data");

    public const string Risk = "*** Applications that are running see partial data until the restore ends, and workers can lose jobs.";

    public const string RiskOfTerminal =
        "*** Keep this terminal open. If it closes, applications stay paused until you repeat or cancel the restore.";

    /// <summary>For the end of a verb: names the operations that still pause applications, and how to end that.</summary>
    /// <remarks>If the verb's own operation, <paramref name="pausing"/>, has lost its pause halfway, it prints that too.</remarks>
    public static void WarnIfStillPaused(CommandLine line, NodeSession node, Operation? pausing = null)
    {
        try
        {
            List<Operation> known = node.KnownOperations();
            if (pausing is not null && known.TrueForAll(static it => it.Pause == PauseStage.None)
                && known.Exists(it => it.IsRepeatedBy(pausing) && it.Stage is not ("" or Operation.LoadingStage)))
            {
                line.Warn("Applications are no longer paused. They see partial data until you finish the restore.");
            }

            foreach (Operation operation in known.Where(static it => it.Pause != PauseStage.None))
            {
                var status = new OperationStatus(operation, Ambient.UnixMs) { PrintedOn = line.Machine.Settings.Address };
                string wayOn = operation.State == OperationState.Failed ? status.WayOn(line.Commands).Text : "";
                line.Warn($"Applications stay paused until the {operation.Title} is complete. {wayOn}"
                    + $"To resume them with the data as it is: {OperationStatus.CancelOf(operation, line.Commands)}");
            }
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            line.Warn($"To see whether applications are paused, run '{line.Typed("status")}'. {e.Message}");
        }
    }

    /// <summary>Adds the pause to a plan that has yet to be shown; false after an error, which is printed.</summary>
    public static bool AddTo(RestoreAttempt attempt, RestoreOptions options)
    {
        if (DurationOf(attempt) is not { } duration) return false;
        // The operation carries it out.
        attempt.BeginWith(new Step(RestorePause.Action, $"{RestorePause.TextFor(options.Patterns)}, for {duration}"));
        return true;
    }

    private static string? DurationOf(RestoreAttempt attempt)
    {
        if (attempt.EstimateMs() + RestorePause.RecordingMs is not { } ms) return null;
        long conflictsMs = attempt.EstimateConflictsMs();
        return conflictsMs < ms / 2 ? TextOf(ms) : $"{TextOf(ms)}, or {TextOf(ms + conflictsMs)} if all existing keys are conflicts";

        static string TextOf(long ms) => ms < 120_000 ? $"about {(ms / 1000) + 1} seconds" : $"about {(ms / 60_000) + 1} minutes";
    }
}
