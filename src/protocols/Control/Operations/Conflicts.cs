using System;
using System.Collections.Generic;
using System.Linq;

using static Hexad.Control.OperationKind;

namespace Hexad.Control;

/// <summary>What a command does about an operation that has not ended.</summary>
public enum Conflict
{
    None,

    /// <summary>It may disturb the other, which the operator has to accept. No data is at stake.</summary>
    Warn,

    Wait,
    Refuse,
}

/// <summary>The one table of which operations exclude each other.</summary>
public static class Conflicts
{
    private static readonly OperationKind[] OfMachines = [Join, Drain];
    private static readonly OperationKind[] OfSize = [MemoryGrowth, ReplicaChange, Reshard, Shrink];
    private static readonly OperationKind[] Copies = [Import, StandbyCopy];

    // A recovery or a promotion has a record only while it catches up.
    private static readonly OperationKind[] CatchUps = [Recovery, Promotion];

    private static readonly Dictionary<OperationKind, Row> ByWanted = new()
    {
        // Repairs and emergencies never wait.
        [Join] = new(),
        [Recovery] = new(),
        [Promotion] = new(),
        [Theft] = new(),
        [Rebuild] = new(),

        // No verb of a machine begins these, or the import has been admitted for them.
        [Unknown] = new(),
        [ManualChange] = new(),
        [StandbyCopy] = new(),
        [CutOver] = new(),

        [Succession] = new() { Refuse = [.. OfMachines, OperationKind.Division] },
        [Drain] = new() { Wait = [Rotation, Switch] },

        // More memory disturbs nothing, and may be what the other work lacks.
        [MemoryGrowth] = new() { Refuse = [OperationKind.Division] },
        [ReplicaChange] = new() { Refuse = [OperationKind.Division, .. OfMachines] },
        [Reshard] = new() { Refuse = [OperationKind.Division, .. OfMachines, .. Copies], Wait = [Switch] },
        [Shrink] = new() { Refuse = [OperationKind.Division, .. OfMachines, .. Copies, SlotHold, Rebalance], Wait = [Restore, Switch] },
        [OperationKind.Division] = new()
        {
            Refuse = [Import, Drain, .. OfSize, OperationKind.Division],
            Wait = [Restore, Switch, Rotation, .. CatchUps],
            Warn = [Theft, Unknown],
        },

        // A restore and an import also have a hold on the slots while they copy.
        [Rebalance] = new()
        {
            Refuse = [.. OfMachines, .. OfSize, OperationKind.Division, ManualChange, SlotHold, Rebalance],
            Wait = [Switch],
        },
        [SlotHold] = new() { Wait = [Rebalance] },
        [KeyMove] = new() { Wait = [Restore, Switch, .. CatchUps] },

        [Import] = new() { Refuse = [OperationKind.Division, Reshard], Wait = [Restore, Switch, .. CatchUps], Warn = [Unknown] },
        [Restore] = new() { Wait = [Restore, Switch, .. CatchUps], Warn = [KeyMove, OperationKind.Division, Rebuild, Unknown] },
        [Switch] = new() { Wait = [Restore, Rotation, Switch, .. CatchUps], Warn = [KeyMove, OperationKind.Division, Theft, Unknown] },
        [Rotation] = new() { Wait = [Switch, Rotation, .. CatchUps], Warn = [OperationKind.Division, Unknown] },

        // Until these end, keys are missing.
        [Export] = new() { Wait = [Restore, .. CatchUps] },

        [Stop] = new() { Warn = [Restore, Switch, Rotation, CutOver, .. CatchUps, Unknown] },
    };

    public static Conflict Between(OperationKind running, OperationKind wanted) => ByWanted[wanted] switch
    {
        var row when row.Refuse.Contains(running) => Conflict.Refuse,
        var row when row.Wait.Contains(running) => Conflict.Wait,
        var row when row.Warn.Contains(running) => Conflict.Warn,
        _ => Conflict.None,
    };

    /// <summary>Whether a kind also changes other regions, so that their operations and its own count for each other.</summary>
    public static bool SpansRegions(OperationKind kind) => kind is Switch or Rotation;

    /// <summary>Nothing waits for an operation that does not end by itself. The operator finishes or dismisses that first.</summary>
    public static Conflict With(Operation other, OperationKind wanted, long unixMs) => Between(other.Kind, wanted) switch
    {
        _ when other.HasEnded => Conflict.None,
        // Such a catch-up cannot go on, since clients may have written. A restore is the way to its data.
        _ when wanted == Restore && CatchUps.Contains(other.Kind) && other is { State: OperationState.Failed, Pause: PauseStage.None } =>
            Conflict.None,
        Conflict.Wait when other.NeedsOperator(unixMs) => other.Id == "" ? Conflict.Warn : Conflict.Refuse,
        var conflict => conflict,
    };

    /// <summary>The operation that refuses a kind, by the order of its row; null if none does.</summary>
    public static Operation? Refusing(IEnumerable<Operation> operations, OperationKind wanted) => operations
        .Where(other => !other.HasEnded && Between(other.Kind, wanted) == Conflict.Refuse)
        .MinBy(other => Array.IndexOf(ByWanted[wanted].Refuse, other.Kind));

    private sealed class Row
    {
        public OperationKind[] Refuse { get; init; } = [];

        public OperationKind[] Wait { get; init; } = [];

        public OperationKind[] Warn { get; init; } = [];
    }
}
