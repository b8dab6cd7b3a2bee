using System;

namespace Hexad.Life;

/// <summary>Something that the manual offers. It checks its own goal; <see cref="HealthChecks"/> follow it.</summary>
internal sealed record Operation(int Weight, Action<ClusterLife> Run)
{
    public static readonly Operation[] All =
    [
        new(4, Membership.Resize),
        new(1, Membership.AddShard),
        new(2, Membership.Reshard),
        new(1, Membership.Rebalance),
        new(2, Membership.ReplaceMachine),
        new(2, Membership.LoseShard),
        new(1, Upkeep.Failover),
        new(1, Upkeep.RollingRestart),
        new(2, Upkeep.RepairMachine),
        new(1, Upkeep.ChangeLimits),
        new(1, Upkeep.AddKeyGroup),
        new(1, KeyMoves.MoveUsedKeys),
        new(1, KeyMoves.MoveManyKeys),
        new(1, KeyMoves.KillKeyMove),
        new(1, KeyMoves.PromoteInKeyMove),
        new(1, Upkeep.LoadLibrary),
        new(2, Upkeep.RevokeUser),
        new(2, Upkeep.Mistype),
        new(1, Restores.OrdinaryBackup),
        new(1, Restores.PruneAndCheck),
        new(2, Restores.UndoDeletion),
        new(1, Restores.UndoFlush),
        new(1, Restores.LoseCluster),
        new(1, Restores.RestoreDamagedBackup),
        new(4, Regions.Switch),
        new(3, Regions.Promote),
    ];

    /// <summary>With those that are played only if they are named.</summary>
    public static readonly Operation[] Known = [.. All, .. FleetOperations.Own, new(1, Upkeep.BackUpSettings)];

    public string Name => Run.Method.Name;
}
