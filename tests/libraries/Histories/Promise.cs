using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Histories;

/// <summary>
/// An event after which other data than before serves a slot. These are the rows of the tables in docs/operations/durability.md.
/// </summary>
public enum Fault
{
    /// <summary>A replica replaces a primary that has died, hangs or is cut off.</summary>
    Failover,

    /// <summary>The process of a primary is killed, and serves its slots again.</summary>
    ProcessRestart,

    /// <summary>The machine of a primary loses power, and the primary serves its slots again.</summary>
    PowerFailure,

    /// <summary>A primary is shut down, and serves its slots again.</summary>
    CleanRestart,

    /// <summary>A primary hands over to a replica.</summary>
    PlannedFailover,

    /// <summary>Slots move with their keys.</summary>
    Migration,

    /// <summary>An operator overrules the cluster with TAKEOVER or SETSLOT.</summary>
    Operator,

    /// <summary>A durable shard is switched off, or a client does not wait for its confirmations.</summary>
    OptOut,
}

/// <summary>Which acknowledged writes a fault may cost. These are the cells of the tables in docs/operations/durability.md.</summary>
public enum Loss
{
    Nothing,

    /// <summary>The writes that the new primary had not received.</summary>
    Unreplicated,

    /// <summary>The writes since the last sync of the append-only file.</summary>
    Unsynced,

    /// <summary>The writes since the last snapshot.</summary>
    Unsaved,

    /// <summary>The writes that the node which the operator chose does not have.</summary>
    Overruled,

    Everything,

    /// <summary>Nothing, until an operator accepts a loss: a durable shard stops if this happens to all its in-sync members.</summary>
    Stop,

    /// <summary>What a shard that is not durable may lose.</summary>
    Unpromised,
}

/// <summary>What a mode promises: every key is linearizable, except for the losses that are listed here.</summary>
/// <param name="Name">The options of the mode.</param>
/// <param name="Losses">The faults that may cost acknowledged writes.</param>
public sealed record Promise(string Name, IReadOnlyDictionary<Fault, Loss> Losses)
{
    public static Promise NoPersistence { get; } =
        Asynchronous("save \"\"", kill: Loss.Everything, power: Loss.Everything, shutdown: Loss.Everything);

    public static Promise Snapshots { get; } = Asynchronous("save 3600 1 …", kill: Loss.Unsaved, power: Loss.Unsaved);

    public static Promise EverySecond { get; } = Asynchronous("appendfsync everysec", kill: Loss.Nothing, power: Loss.Unsynced);

    public static Promise Always { get; } = Asynchronous("appendfsync always", kill: Loss.Nothing, power: Loss.Nothing);

    /// <summary>Plain linearizability, without any excuse.</summary>
    public static Promise Strict { get; } = new("linearizability", new Dictionary<Fault, Loss>()) { IsExpiryFinal = true };

    /// <summary>The modes that Hexad has, which are the columns of the table in docs/operations/durability.md.</summary>
    public static IReadOnlyList<Promise> Modes { get; } = [NoPersistence, Snapshots, EverySecond, Always];

    private static Dictionary<Promise, Promise> DurableModes { get; } = Modes.ToDictionary(static mode => mode, DurableOf);

    /// <summary>Whether a key that a client has seen expired stays so, even if a node with a slower clock takes over.</summary>
    public bool IsExpiryFinal { get; init; }

    public bool IsDurable { get; private init; }

    public Loss LossIn(Fault fault) => Losses.GetValueOrDefault(fault, Loss.Nothing);

    /// <summary>Whether a fault excuses a loss.</summary>
    public bool Allows(Fault fault) => LossIn(fault) is not (Loss.Nothing or Loss.Stop);

    /// <summary>The promise of durable shards with the persistence of one of the <see cref="Modes"/>.</summary>
    public static Promise Durable(Promise mode) => DurableModes[mode];

    private static Promise DurableOf(Promise mode) => new($"durable, {mode.Name}", new Dictionary<Fault, Loss>
    {
        [Fault.ProcessRestart] = mode == Always ? Loss.Nothing : Loss.Stop,
        [Fault.PowerFailure] = mode == Always ? Loss.Nothing : Loss.Stop,
        [Fault.CleanRestart] = mode == NoPersistence ? Loss.Stop : Loss.Nothing,
        [Fault.Operator] = Loss.Overruled,
        [Fault.OptOut] = Loss.Unpromised,
    })
    { IsExpiryFinal = true, IsDurable = true };

    private static Promise Asynchronous(string name, Loss kill, Loss power, Loss shutdown = Loss.Nothing) =>
        new(name, new Dictionary<Fault, Loss>
        {
            [Fault.Failover] = Loss.Unreplicated,
            [Fault.ProcessRestart] = kill,
            [Fault.PowerFailure] = power,
            [Fault.CleanRestart] = shutdown,
            [Fault.Operator] = Loss.Overruled,
        });
}

/// <summary>A fault that happened, as the owner of the cluster reports it. It counts only if the promise allows it a loss.</summary>
/// <param name="Fault">Its kind.</param>
/// <param name="Story">What happened, for reports.</param>
/// <param name="Covers">
/// Whether an acknowledged operation may have been served from data that the fault discarded. The outcome of such a write counts as
/// unknown, and such a read need not fit into the order of the writes that remain.
/// </param>
public sealed record Excuse(Fault Fault, string Story, Func<Operation, bool> Covers)
{
    public override string ToString() => $"{Fault}: {Story}";
}
