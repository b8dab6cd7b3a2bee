using System;
using Hexad.Backup;
using Hexad.Client;
using Hexad.Transfer;

namespace Hexad.Machines;

/// <summary>
/// Runs an <see cref="ImportWorker"/> while the goal names this machine, and takes the import over from one that is silent or cannot reach
/// the source. Two workers at once do no harm: the shards accept the writes of one run, and only one command can cut over.
/// </summary>
internal sealed class ImportDuty(MachineDirectory machine) : IDisposable
{
    private const int PauseMs = 1000, ProbeMs = 1000;

    // The source may be closed meanwhile. At other times a needless takeover costs more than a late one: a new copy.
    private const int UrgentSilenceMs = 3 * WorkerReport.EveryMs;

    // Each start can make the source write a snapshot.
    private const int AfterCrashMs = 30_000;

    private readonly NodeSession _node = new(machine, machine.Nodes);

    // The last report of a worker that reaches the source, and the last of any kind, by this machine's clock.
    private (string Worker, long? UnixMs, long HeardAtMs, long ConnectedAtMs) _last = ("", null, 0, 0);
    private (string Worker, int ExitCode, long AtMs)? _crash;

    public Duty Duty => new("import", PauseMs, Run);

    private string Address => machine.Settings.Address;

    /// <summary>Whether this machine has the source's secrets, and can open a connection to it.</summary>
    public static bool ReachesSource(MachineDirectory machine, ImportGoal goal)
    {
        if (!goal.CanBeReadOn(machine.Settings.Address) || SourceSecrets.RequestFor(machine, goal) is not { } request) return false;
        if (goal.Method == ImportMethod.File || !Endpoint.TryParse(request.From!, out Endpoint source)) return Files.Exists(request.From);
        try
        {
            var options = new ConnectOptions { ConnectTimeoutMs = ProbeMs, ReplyTimeoutMs = ProbeMs, Tls = request.FromCredentials.Tls };
            Connection.Open(source, options).Dispose();
            return true;
        }
        catch (ConnectionException)
        {
            return false;
        }
    }

    public void Dispose() => _node.Dispose();

    private void Run(DutyContext context)
    {
        try
        {
            for (; !context.Stopping.IsCancellationRequested; Ambient.SleepUnlessCanceled(PauseMs, context.Stopping)) Advance(context);
        }
        finally
        {
            Dispose();
        }
    }

    private void Advance(DutyContext context)
    {
        if (Observe() is not { Goal: { NeedsWorker: true } goal } observation)
        {
            _last.Worker = "";
            return;
        }

        if (!goal.CanRunOn(Address)) return;
        if (goal.Machine != Address)
        {
            if (!ShouldTakeOver(goal, observation) || !observation.TryStore(_node, goal.On(Address))) return;
            context.Log($"This machine takes the import over from {goal.Machine}.");
            goal = goal.On(Address);
        }

        if (_crash is { } crash && crash.Worker == goal.Worker && Ambient.NowMs - crash.AtMs < AfterCrashMs && !observation.HasOpenCutOver)
            throw new MachineException($"Its process has ended with exit code {crash.ExitCode}, and is started again.");
        int exitCode = MachineSystem.Current.RunChild(MachineService.ArgumentsFor(machine, ImportWorker.Verb), context.Stopping);
        _crash = exitCode == 0 ? null : (goal.Worker, exitCode, Ambient.NowMs);
    }

    private ImportObservation? Observe()
    {
        try
        {
            return ImportGoal.Parse(_node.Known(ImportGoal.Entry)) is { NeedsWorker: true } ? ImportObservation.Read(_node) : null;
        }
        catch (Exception e) when (e is MachineException or FactsException)
        {
            // No worker can report then, so this time is not its silence. Other duties report the nodes.
            return null;
        }
    }

    private bool ShouldTakeOver(ImportGoal goal, ImportObservation observation)
    {
        long now = Ambient.NowMs;
        WorkerReport? report = observation.Report;
        if (_last.Worker != goal.Worker) _last = (goal.Worker, report?.UnixMs, now, now);
        if (_last.UnixMs != report?.UnixMs)
            _last = (goal.Worker, report?.UnixMs, now, report?.IsCutOff == true ? _last.ConnectedAtMs : now);
        if (!goal.CanRunOn(goal.Machine)) return true;

        int limitMs = observation.HasOpenCutOver ? UrgentSilenceMs : WorkerReport.SilenceMs;
        // The address may be that of a member of the source that is gone. Machines that reach it only come first.
        return now - _last.ConnectedAtMs > limitMs && (now - _last.HeardAtMs > limitMs + 2 * PauseMs || ReachesSource(machine, goal));
    }
}
