using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Decides whether a restore pauses applications: by its options, by a question at a terminal, or else not.</summary>
internal sealed class PauseChoice(CommandLine line, ClusterLog log)
{
    public static readonly Flag Flag = new("--pause-clients", "", "Makes applications wait until the restore is complete");

    private const string Risk = "*** Applications that are running see partial data until the restore ends, and workers can lose jobs.";

    public const string RiskOfTerminal = "*** Keep this terminal open. If it closes, applications are resumed with partial data.";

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
    public bool AddTo(RestoreAttempt attempt)
    {
        if (DurationOf(attempt) is not { } duration) return false;
        attempt.Announce("pause-clients", $"Pause applications until the restore is complete, for {duration}");
        return true;
    }

    /// <summary>For an accepted plan without a pause: whether the operator wants one. Null after an error, which is printed.</summary>
    public bool? Offer(RestoreAttempt attempt)
    {
        if (!Consent.Asks(line) || line.Has("--dry-run"))
        {
            log.Warn($"{Risk} {Flag.Name} prevents that.");
            return false;
        }

        log.Warn(Risk);
        return DurationOf(attempt) is not { } duration ? null
            : Consent.Ask(line, $"Pause them for {duration}? Otherwise it restores while they run. (type 'yes' to pause): ") == "yes";
    }

    private static string? DurationOf(RestoreAttempt attempt)
    {
        if (attempt.EstimateMs() + ClientPausing.RecordingMs is not { } ms) return null;
        long conflictsMs = attempt.EstimateConflictsMs();
        return conflictsMs < ms / 2 ? TextOf(ms) : $"{TextOf(ms)}, or {TextOf(ms + conflictsMs)} if all existing keys are conflicts";

        static string TextOf(long ms) => ms < 120_000 ? $"about {(ms / 1000) + 1} seconds" : $"about {(ms / 60_000) + 1} minutes";
    }
}
