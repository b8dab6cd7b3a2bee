namespace Hexad.Life;

internal static class HandRunOperations
{
    public static readonly Operation<HandRunLife>[] All =
    [
        new(4, Membership.Resize),
        new(1, Membership.AddShard),
        new(2, Membership.Reshard),
        new(1, Membership.Rebalance),
        new(2, Membership.ReplaceMachine),
        new(2, Membership.LoseShard, Features.Backup),
        new(1, Upkeep.Failover),
        new(1, Upkeep.RollingRestart),
        new(2, Upkeep.RepairMachine),
        new(1, Upkeep.ChangeLimits),
        new(1, Upkeep.AddKeyGroup),
        new(1, KeyMoves.MoveUsedKeys),
        new(1, KeyMoves.MoveManyKeys, Features.Standby),
        new(1, KeyMoves.KillKeyMove),
        new(2, KeyMoves.PromoteInKeyMove, Features.Standby),
        new(1, Upkeep.LoadLibrary),
        new(2, Upkeep.RevokeUser),
        new(2, Upkeep.Mistype),
        new(1, Restores.OrdinaryBackup),
        new(1, Restores.PruneAndCheck, Features.Backup),
        new(2, Restores.UndoDeletion, Features.Backup),
        new(1, Restores.UndoFlush, Features.Backup),
        new(1, Restores.LoseCluster, Features.Backup),
        new(1, Restores.RestoreDamagedBackup, Features.Backup),
        new(4, Regions.Switch, Features.Standby),
        new(3, Regions.Promote, Features.Standby),
        new(0, Upkeep.BackUpSettings, Features.Backup),
    ];
}
