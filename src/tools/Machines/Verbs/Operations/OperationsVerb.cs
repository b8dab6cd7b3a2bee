using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad operations</c></summary>
internal static class OperationsVerb
{
    private const int PollMs = 500;

    private static readonly Flag Cancel = new("--cancel", "", "Asks an operation to stop, resumes its paused clients, and waits");
    private static readonly Flag Force = new("--force", "", "With --cancel: ends the work where it is, and undoes nothing");
    private static readonly Flag Dismiss = new("--dismiss", "", "Forgets a failed or abandoned operation, and undoes nothing");

    public static readonly MachineCommand Command = new(OperationStatus.Verb, "[ID]", """
        Lists the long operations, such as a restore, that are running, have failed, or have just ended.
        With an id, it prints the output of that operation until it ends, and returns its exit code.
        """, [Cancel, Force, Dismiss, Consent.Yes, VerbRun.Json], Run)
    { Example = "5f3a9c01\n5f3a9c01 --dismiss" };

    /// <summary>The next way to stop an operation that has a worker.</summary>
    public static string AdviceToStop(CommandLine line, Operation operation)
    {
        string cancel = $"{OperationStatus.Verb} {operation.Id} {Cancel.Name}";
        return operation.State == OperationState.Cancelling
            ? $"If it is stuck, to end it halfway: {line.Typed($"{cancel} {Force.Name}")}"
            : $"To stop it: {line.Typed(cancel)}";
    }

    private static int Run(CommandLine line)
    {
        if (line.Has(Cancel.Name) && line.Has(Dismiss.Name)) throw MachineException.Usage("--cancel and --dismiss are separate commands.");
        if (!line.Has(Cancel.Name)) ToolCall.Forbid(line, $"{OperationStatus.Verb} ID {Cancel.Name}", Force);
        if (line.Argument is null) ToolCall.Forbid(line, $"{OperationStatus.Verb} ID", Cancel, Dismiss);
        using NodeSession node = NodeSession.ToCluster(line.Machine);
        node.RequireCluster();
        var observation = OperationObservation.Known(line.Machine, node);
        bool IsMeant(Operation operation) => operation.Id == line.Argument;
        if (observation.Recorded.Find(IsMeant) is { } own) return Handle(line, node, own);
        List<RegionOperations> regions = RegionOperations.OfOthers(line.Machine, node);
        IEnumerable<Operation> shared = regions.SelectMany(static it => it.Recorded).Where(static it => Conflicts.SpansRegions(it.Kind));
        if (line.Argument is null)
            return Show(line, [.. observation.Recorded.Where(static it => it.HasEnded), .. observation.Unfinished, .. shared]);
        RegionOperations region = regions.Find(it => it.Recorded.Exists(IsMeant))
            ?? throw new MachineException($"The cluster has no operation with that id. To list them: {line.Typed(OperationStatus.Verb)}");
        using var other = new NodeSession(line.Machine, [region.Node]);
        return Handle(line, other, region.Recorded.First(IsMeant));
    }

    private static int Handle(CommandLine line, NodeSession node, Operation operation)
    {
        if (line.Has(Dismiss.Name)) return Show(line, [DismissUnlessRunning(line, node, operation)]);

        var watch = new OperationWatch(line, node, line.Log(line.Commands));
        if (!line.Has(Cancel.Name)) return watch.Conclude(watch.Follow(operation));
        if (line.Has(Force.Name) && operation is { Kind: OperationKind.Switch, IsActive: true, Stage: not "" })
        {
            Consent.Require(line, line.Outage(LossCode.SwitchAborted,
                "Both regions may refuse writes until the switch is repeated, or one of them is promoted."));
        }

        bool wasPausing = operation.Pause != PauseStage.None;
        // A worker that is only suspended must not wake up among running applications.
        bool fences = line.Has(Force.Name) || (wasPausing && operation.IsAbandoned(Ambient.UnixMs));
        Operation Stopped(Operation stored) => fences ? stored.Aborted() : stored.AskedToCancel();
        operation = OperationObservation.Amend(node, operation.Id, Stopped) ?? operation;
        if (wasPausing) line.Print($"The {operation.Title} no longer pauses applications.");
        if (operation.IsActive) line.Print($">>> Waiting until it has stopped. {AdviceToStop(line, operation)}");
        operation = watch.Follow(operation);
        if (operation.State == OperationState.Done) throw new MachineException($"The {operation.Title} has been completed.");
        if (!operation.IsActive) EndedOrders.Add(line.Machine, operation);
        var status = new OperationStatus(operation, Ambient.UnixMs) { PrintedOn = line.Machine.Settings.Address };
        if (operation.State == OperationState.Failed) line.Print($"{status.ToFinding(line.Commands)!.Remedy}");
        return operation.IsActive ? watch.Conclude(operation) : Show(line, [operation]);
    }

    private static Operation DismissUnlessRunning(CommandLine line, NodeSession node, Operation operation)
    {
        var heartbeats = new HeartbeatWatch();
        while (node.OperationsIn(node.Facts.Read(operation.Entry)).Exists(heartbeats.IsInDoubt))
            Ambient.Sleep(PollMs);
        operation = OperationObservation.Amend(node, operation.Id, Dismissed) ?? operation;
        EndedOrders.Add(line.Machine, operation);
        return operation;

        Operation Dismissed(Operation stored) => stored.HasEnded || heartbeats.NeedsOperator(stored)
            ? stored.Dismissed(Ambient.UnixMs)
            : throw new MachineException($"The {stored.Title} is under way. {AdviceToStop(line, stored)}");
    }

    private static int Show(CommandLine line, IEnumerable<Operation> operations)
    {
        List<OperationStatus> listed = OperationStatus.Of(operations, Ambient.UnixMs);
        foreach (string text in listed.Select(static it => it.Summary).DefaultIfEmpty("No operation is under way.")) line.Print(text);
        line.Report.Results.AddRange(listed.Select(static it => it.Result));
        return 0;
    }
}
