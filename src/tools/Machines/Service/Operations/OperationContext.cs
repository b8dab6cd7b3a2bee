using System.Collections.Generic;
using System.Threading;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// The work of one kind of operation. It resumes at the stored stage, and may be killed at any point. It returns the verb's exit code, and
/// an expected exception is the verb's error. If it fails in a stage, <c>hexad status</c> fails. So it stores a stage before its first
/// change, and the empty stage when it has undone everything.
/// </summary>
internal delegate int OperationWork(OperationContext context);

/// <summary>What an <see cref="OperationWork"/> gets, in a service or in a terminal. Any thread may call its methods.</summary>
internal sealed class OperationContext(MachineDirectory machine, OperationLease lease, ClusterLog log)
{
    public MachineDirectory Machine => machine;

    /// <summary>The record as this worker has last stored it, with its stage, arguments and attempt.</summary>
    public Operation Operation => lease.Operation;

    /// <summary>The watching verb prints its lines, and adds its report to the JSON document. A service cannot ask questions.</summary>
    public ClusterLog Log => log;

    /// <summary>Canceled at the operator's request, maybe before the work begins. The work then stops or undoes, and returns 1.</summary>
    public CancellationToken Cancellation => lease.Cancellation;

    /// <summary>False if the cluster does not store the operation, so that stages are only kept in memory.</summary>
    public bool IsRecorded => lease.IsRecorded;

    /// <summary>Commits a stage and changes of the arguments. It waits while the cluster cannot commit: in a terminal, a minute.</summary>
    /// <exception cref="FencedException">This worker no longer owns the operation.</exception>
    public void Store(string stage, params (string Name, string? Value)[] arguments) =>
        lease.Store(operation => operation.With(arguments) with { Stage = stage });

    /// <summary>One try of <see cref="Store"/>. After false, the change may still take effect.</summary>
    public bool TryStore(string stage, params (string Name, string? Value)[] arguments) =>
        lease.TryStore(operation => operation.With(arguments) with { Stage = stage });

    /// <summary>Commits another <see cref="Operation.Command"/>, when the present one could not finish the work.</summary>
    public void StoreCommand(string[] command) => lease.Store(operation => operation with { Command = command });

    /// <summary>Commits a step of <see cref="ClientPausing"/>.</summary>
    public void StorePause(PauseStage stage) => lease.Store(operation => operation.Pausing(stage));

    /// <summary>Makes nodes close these connections at the next claim; false after an error, which is printed.</summary>
    /// <exception cref="FencedException">This worker no longer owns the operation.</exception>
    public bool TryFence(IEnumerable<ClusterNode> nodes)
    {
        if (!IsRecorded) return true;
        foreach (ClusterNode node in nodes)
        {
            if (!node.Ask(out Reply holds, "CLUSTER", "FACTS", "FENCE", Operation.Entry, Operation.AttemptLine)) return false;
            if (holds.Integer == 0) throw new FencedException();
        }

        return true;
    }

    /// <summary>Sets the line that <c>hexad status</c> and the watching verb show. It does not wait.</summary>
    public void ReportProgress(string text) => log.Figures = text;

    /// <summary>Returns at once if the last heartbeat is too recent for a takeover, and otherwise stores one first.</summary>
    /// <exception cref="FencedException">This worker no longer owns the operation.</exception>
    public void RequireOwnership() => lease.RequireOwnership();
}
