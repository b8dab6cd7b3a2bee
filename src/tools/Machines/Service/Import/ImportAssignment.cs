using System;
using Hexad.Backup;
using Hexad.Client;
using Hexad.Transfer;

namespace Hexad.Machines;

/// <summary>
/// The import for the <see cref="OperationRunner"/>. It has its own entries, beside those of operations.
/// Two workers at once do no harm: the shards accept the writes of one run, and only one command can cut over.
/// </summary>
internal sealed class ImportAssignment(ImportObservation observation, ImportGoal goal) : Assignment
{
    private const int ProbeMs = 1000;

    // The source may be closed meanwhile. At other times a needless takeover costs more than a late one: a new copy.
    private const int UrgentSilenceMs = 3 * WorkerReport.EveryMs;

    // Each start can make the source write a snapshot.
    private const int AfterCrashMs = 30_000;

    public override string Name => "import";

    public override string Owner => goal.Machine;

    public override string Worker => goal.Worker;

    public override string Verb => ImportWorker.Verb;

    public override long? Heartbeat => observation.Report?.UnixMs;

    public override bool IsCutOff => observation.Report is { IsCutOff: true };

    public override int SilenceMs => observation.HasOpenCutOver ? UrgentSilenceMs : WorkerReport.SilenceMs;

    public override int RestartMs => observation.HasOpenCutOver ? 0 : AfterCrashMs;

    /// <summary>Empty unless an import needs a worker.</summary>
    public static Assignment[] Read(NodeSession node) =>
        ImportGoal.Parse(node.Known(ImportGoal.Entry)) is { NeedsWorker: true }
        && ImportObservation.Read(node) is { Goal: { NeedsWorker: true } committed } seen ? [new ImportAssignment(seen, committed)] : [];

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

    public override bool CanRunOn(string address) => goal.CanRunOn(address);

    // The address may be that of a member of the source that is gone. So machines that reach it only come first.
    public override bool Suits(MachineDirectory machine) => ReachesSource(machine, goal);

    public override Assignment? TryClaim(NodeSession node, string address)
    {
        if (address == Owner) return this;
        return observation.TryStore(node, goal.On(address)) ? new ImportAssignment(observation, goal.On(address)) : null;
    }
}
