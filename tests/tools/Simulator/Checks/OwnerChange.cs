using System.Collections.Generic;
using Hexad.Core;
using Hexad.Histories;
using Hexad.Wire.Bus;

namespace Hexad.Simulator.Checks;

/// <summary>A node and its data at one time. Every reply carries that of the node which wrote it.</summary>
/// <param name="Name">What the run calls the node.</param>
/// <param name="Shard">The shard that it belonged to.</param>
/// <param name="Epoch">Its config epoch.</param>
/// <param name="State">Its data.</param>
/// <param name="AtUs">The time.</param>
/// <param name="IsLogged">Whether it had an append-only file that worked and led up to its data.</param>
public sealed record Position(string Name, HexId Shard, ulong Epoch, DataState State, long AtUs, bool IsLogged = false)
{
    /// <summary>The decided record of a durable primary, or the newest that another member knew.</summary>
    public Durability.ShardRecord? Record { get; init; }

    /// <summary>Whether the node was a replica.</summary>
    public bool IsReplica { get; init; }

    public override string ToString() => $"{Name} at {AtUs / 1000.0:F3} ms in " +
        (Record is null ? $"epoch {Epoch}" : $"term {Record.Term.TakeoverTime}.{Record.Term.Number} ({Record.ModeName})")
        + $" with {State}";
}

/// <summary>From this time on, other data may serve some slots: a promotion, the restart of a primary, or the end of a migration.</summary>
/// <param name="Cause">Which of them it is.</param>
/// <param name="Owner">The node that has the slots, with the data that it had then.</param>
/// <param name="Slots">The slots, as they travel.</param>
public sealed record OwnerChange(Fault Cause, Position Owner, byte[] Slots)
{
    /// <summary>Whether an operator had the replica elected without asking the primary, whose lease may not have ended.</summary>
    public bool IsForced { get; init; }

    /// <summary>For a restart or a migration: the states that the files of the new owner must hold.</summary>
    public IReadOnlyList<DataState> Stored { get; init; } = [];

    /// <summary>The replicas that could be reached and elected instead.</summary>
    public IReadOnlyList<Position> Rivals { get; set; } = [];

    /// <summary>For a migration: the target and its replicas.</summary>
    public IReadOnlyList<string> Receivers { get; init; } = [];

    public bool IsRestart => Cause is Fault.ProcessRestart or Fault.PowerFailure or Fault.CleanRestart;

    public bool Has(int slot) => SlotSet.Has(Slots, slot);

    public override string ToString() => $"{Cause} to {Owner}";
}
