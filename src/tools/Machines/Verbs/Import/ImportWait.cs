using System;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Shows the progress of an import until an order is carried out, or has been held up for a minute.</summary>
internal sealed class ImportWait(CommandLine line, NodeSession node, ClusterLog log)
{
    private const int ObserveMs = 250, PatienceMs = 60_000, LogLineMs = 10_000;

    private long _printAtMs;

    /// <summary>Goes on if the worker has refused a loss of the cut-over, and returns the exit code.</summary>
    public Func<Loss, int>? WhenRefused { get; init; }

    /// <summary>Returns the exit code.</summary>
    public int Run(ImportGoal ordered)
    {
        line.ShowProgress("Waiting");
        for (long wellAtMs = Ambient.NowMs; ; Ambient.Sleep(ObserveMs))
        {
            bool isPatient = Ambient.NowMs - wellAtMs < PatienceMs;
            if (Observe(isPatient) is not { } observation) continue;
            if (observation.Goal is not { } goal || goal.Id != ordered.Id) return log.Fail("Another command has replaced this import.");
            var status = new ImportStatus(observation, line.Commands, Ambient.UnixMs);
            if (ResultOf(ordered.Stage, goal, observation.HasOpenCutOver ? null : status.Reading) is { } exitCode)
                return !goal.IsActive && status.OfOpenServers() is { } open ? FailFor(open) : exitCode;

            Finding? obstacle = status.Obstacle(goal) ?? (observation.HasOpenCutOver && !goal.IsEnding ? status.OfCutOver() : null);
            if (obstacle is null) wellAtMs = Ambient.NowMs;
            else if (!isPatient || !goal.NeedsWorker || (obstacle.Code == FindingCode.ImportNeedsConsent && !goal.IsEnding))
                return GiveUp(goal, obstacle);
            Show($"Import {status.Summary}. {obstacle?.Reason}".TrimEnd());
        }
    }

    private ImportObservation? Observe(bool isPatient)
    {
        try
        {
            return ImportObservation.Read(node).Measured(node);
        }
        catch (Exception e) when (e is MachineException or FactsException)
        {
            if (!isPatient) throw new MachineException($"{e.Message} The service keeps the order. See: {line.Typed("status")}");
            Show($"Waiting for the cluster: {e.Message}");
            return null;
        }
    }

    private int? ResultOf(ImportStage ordered, ImportGoal goal, ImportReading? reading)
    {
        if (ordered == ImportStage.CuttingOver && goal.Stage == ImportStage.Running)
        {
            if (goal.RefusedLoss is { } loss && WhenRefused is not null) return WhenRefused(loss);
            log.Line(goal.Outcome);
            return log.Fail($"The order to cut over has ended without success. For the state of the import, see: {line.Typed("status")}");
        }

        if (!goal.IsActive)
        {
            log.Line(goal.Outcome);
            log.Report.Results.Add(ImportStatus.ResultOf(goal, null));
            if (ordered == ImportStage.Cancelling)
                return goal.Stage == ImportStage.Cancelled ? 0 : log.Fail("The cluster was open already, and keeps its keys.");
            return goal.Stage == ImportStage.Done ? 0 : log.Fail("Another command has ended the import. The cluster is open.");
        }

        if (ordered == ImportStage.Cancelling || goal.Stage != ImportStage.Running || reading?.Phase != ImportPhase.Following) return null;
        log.Report.Results.Add(ImportStatus.ResultOf(goal, reading));
        log.Good($"[OK] The cluster has {reading.KeyCount} keys, and follows {goal.Source}. '{line.Typed("status")}' shows the lag.");
        log.Line($"It refuses writes until you run: {line.Typed("import --cut-over")}");
        return 0;
    }

    private int FailFor(Finding open)
    {
        log.Report.Losses.Add(new Loss(LossCode.SourceStaysOpen, open.Reason, "--accept-loss", IsAccepted: false));
        return log.Fail($"{open.Problem} {open.Reason}\n{open.Remedy.Text}");
    }

    private int GiveUp(ImportGoal goal, Finding obstacle)
    {
        log.Report.Findings = [obstacle];
        log.Bad(Problem.TextOf(obstacle));
        if (goal.IsEnding) log.Line($"The service keeps the order. To wait for its result: {line.Typed("import")}");
        if (goal.Stage == ImportStage.CuttingOver) log.Line($"To withdraw it, and keep the copy: {line.Typed("import --call-off")}");
        return 1;
    }

    private void Show(string text)
    {
        log.Figures = text;
        if (Ambient.NowMs < _printAtMs) return;
        _printAtMs = Ambient.NowMs + (log.Console.OutputIsTerminal ? WorkerReport.EveryMs : LogLineMs);
        log.Status(text);
    }
}
