namespace Hexad.Life;

internal static class HandRunOperations
{
    public static readonly Operation<HandRunLife>[] All =
    [
        new(Membership.Resize),
        new(Membership.AddShard),
        new(Membership.Reshard),
        new(Membership.Rebalance),
        new(Membership.ReplaceMachine),
        new(Membership.LoseShard, Features.Backup),
        new(Upkeep.Failover),
        new(Upkeep.RollingRestart),
        new(Upkeep.RepairMachine),
        new(Upkeep.ChangeLimits),
        new(Upkeep.ExamineAtBalancer),
        new(Upkeep.AddKeyGroup),
        new(KeyMoves.MoveUsedKeys),
        new(KeyMoves.MoveManyKeys, Features.Standby),
        new(KeyMoves.KillKeyMove),
        new(KeyMoves.PromoteInKeyMove, Features.Standby),
        new(Upkeep.LoadLibrary),
        new(Upkeep.RevokeUser),
        new(Upkeep.Mistype),
        new(Restores.OrdinaryBackup),
        new(Restores.PruneAndCheck, Features.Backup),
        new(Restores.UndoDeletion, Features.Backup),
        new(Restores.UndoFlush, Features.Backup),
        new(Restores.LoseCluster, Features.Backup),
        new(Restores.RestoreDamagedBackup, Features.Backup),
        new(Regions.Switch, Features.Standby),
        new(Regions.Promote, Features.Standby),
        new(Upkeep.BackUpSettings, Features.Backup) { IsDrawn = false },
    ];
}
