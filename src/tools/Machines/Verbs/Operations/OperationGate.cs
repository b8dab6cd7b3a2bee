using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Applies the <see cref="Conflicts"/> for a verb: it waits, asks or refuses. It also asks the other regions.</summary>
internal sealed class OperationGate(CommandLine line, NodeSession node, OperationKind wanted)
{
    private const int PollMs = 500, BriefMs = 5000, FailoverMs = 15_000, OutageMs = 60_000;

    private readonly HashSet<(Conflict, OperationKind, string Id)> _announced = [];

    /// <summary>The text of a refusal.</summary>
    public string Refusal { get; init; } = "The cluster is busy with another change.";

    /// <summary>What the gate has seen of the workers.</summary>
    public HeartbeatWatch Heartbeats { get; init; } = new();

    /// <summary>The operations that count.</summary>
    public Func<OperationObservation, IEnumerable<Operation>> Others { get; init; } = static observation => observation.Unfinished;

    /// <summary>Admits a change of the goal, and ties it to that check. The verb compares the goal itself, within its change.</summary>
    public static void Guard(CommandLine line, NodeSession node, OperationKind wanted, ManagedCluster cluster)
    {
        var gate = new OperationGate(line, node, wanted) { Others = static observation => observation.BesideGoal };
        // Without a quorum the change fails before it asks for its conditions, and explains that.
        gate.PassWithin(patienceMs: 0);
        cluster.RequireForChanges(() => gate.Pass().NoneBegun);
    }

    /// <summary>Returns an observation in which nothing is in the way. It refuses if the committed operations stay unreadable.</summary>
    public OperationObservation Pass() => PassWithin(FailoverMs)
        ?? throw new MachineException($"Nothing was changed, since the running operations cannot be read: {line.Typed("status")}");

    /// <summary>The same for work that is also possible without a quorum. It returns null then, after a few seconds.</summary>
    public OperationObservation? TryPass() => PassWithin(BriefMs);

    /// <summary>Neither waits nor asks.</summary>
    public void RequireNoRefusal() => RequireNoRefusal(Others(OperationObservation.Read(line.Machine, node)));

    private void RequireNoRefusal(IEnumerable<Operation> others)
    {
        if (Conflicts.Refusing(others, wanted) is not null)
            throw new MachineException($"{Refusal} To wait for that: {line.Typed("status --wait")}");
    }

    private OperationObservation? PassWithin(int patienceMs)
    {
        for (long deadlineMs = Ambient.NowMs + patienceMs; ; Ambient.Sleep(PollMs))
        {
            if (TryRead() is not { } observation)
            {
                if (Ambient.NowMs >= deadlineMs) return null;
                Heartbeats.Reset();
                continue;
            }

            if (!observation.Unfinished.Any(IsInDoubt) && Admits(Others(observation))) return observation;
            // The awaited operation may itself close connections.
            deadlineMs = Ambient.NowMs + OutageMs;
        }
    }

    private OperationObservation? TryRead()
    {
        try
        {
            List<Operation> ofOtherRegions = RegionOperations.Concerning(wanted, line.Machine, node);
            return OperationObservation.Read(line.Machine, node).With(ofOtherRegions);
        }
        catch (Exception e) when (e is MachineException or FactsException)
        {
            return null;
        }
    }

    // One of the wanted kind may be resumed.
    private bool IsInDoubt(Operation other) =>
        (other.Kind == wanted || Conflicts.Between(other.Kind, wanted) == Conflict.Wait) && Heartbeats.IsInDoubt(other);

    private bool Admits(IEnumerable<Operation> others)
    {
        ILookup<Conflict, Operation> conflicts = others.ToLookup(other => Conflicts.With(other, wanted, Heartbeats.UnixMsFor(other)));
        RequireNoRefusal(conflicts[Conflict.Refuse]);
        if (conflicts[Conflict.Refuse].FirstOrDefault() is { } failed)
        {
            var status = new OperationStatus(failed, Heartbeats.UnixMsFor(failed)) { PrintedOn = line.Machine.Settings.Address };
            throw new MachineException($"{status.Warning} Nothing was changed.\n    {status.ToFinding(line.Commands)!.Remedy}");
        }

        foreach (Operation awaited in Unannounced(Conflict.Wait))
        {
            line.Print($">>> Waiting until the {awaited.Title} has ended...");
            if (awaited.Id != "") line.Print($"    {OperationsVerb.AdviceToStop(line, awaited)}");
        }

        if (conflicts.Contains(Conflict.Wait)) return false;
        Consent.Require(line, Unannounced(Conflict.Warn).ConvertAll(it =>
            line.Outage(LossCode.OperationDisturbed, new OperationStatus(it, Heartbeats.UnixMsFor(it)).Warning)));
        return true;

        List<Operation> Unannounced(Conflict conflict) => [.. conflicts[conflict].Where(it => _announced.Add((conflict, it.Kind, it.Id)))];
    }
}
