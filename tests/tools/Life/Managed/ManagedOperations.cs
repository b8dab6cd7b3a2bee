using Hexad.Client;

namespace Hexad.Life;

/// <summary>The table of what happens to a managed cluster, and the everyday operations among that.</summary>
internal static class ManagedOperations
{
    public static readonly Operation<ManagedLife>[] All =
    [
        new(MachineChanges.JoinOrDrain),
        new(MachineChanges.CancelDrain),
        new(MachineChanges.CancelStandbyDrain, Features.Standby),
        new(MachineChanges.ReplaceServer),
        new(MachineChanges.LoseTwoServers),
        new(SizeChanges.JoinAsSuccessor),
        new(SizeChanges.ChangeSize),
        new(SizeChanges.CancelResize),
        new(SizeChanges.CutPowerInResize),
        new(SizeChanges.LoseServerInResize),
        new(IdentityChanges.ChangeAddress),
        new(IdentityChanges.ChangeAllAddresses),
        new(IdentityChanges.ReturnLostPair),
        new(IdentityChanges.JoinOverOldData),
        new(DivisionPlans.ObserveCalls),
        new(Divisions.DivideShard),
        new(Divisions.CancelDivision),
        new(Divisions.CutPowerInDivision),
        new(Divisions.LoseServerInDivision),
        new(Thefts.StealServer),
        new(Repairs.LongOutage),
        new(Repairs.CrashLoop),
        new(Repairs.LoseFiles),
        new(NodeFailures.FlipBit),
        new(NodeFailures.DeleteFile),
        new(Repairs.ShortOutages),
        new(Repairs.Minority),
        new(Repairs.TwoManagers),
        new(Rotations.RotateSecrets),
        new(Rotations.RotatePassword),
        new(Rotations.RotateAuthority),
        new(Rotations.RotateWithoutOne),
        new(Rotations.LoseMachineKey),
        new(BrokenPromises.NearlyFullDisks),
        new(BrokenPromises.TooMuchMaxmemory),
        new(BrokenPromises.WeakerSetting),
        new(BrokenPromises.UnreachableQuorum),
        new(CommitChanges.SwitchDefaults),
        new(CommitChanges.LoseDiskInBlackout),
        new(RestartServers),
        new(ForgetStoppedServer),
        new(FileEdits.EditOptions),
        new(FileEdits.BreakOptions),
        new(CertificateRenewals.RenewCertificate),
        new(Departures.StopSecondServer),
        new(Departures.StopTwoServers),
        new(Departures.ReplaceInFullCache),
        new(DeleteUser),
        new(AccessChanges.AddApplicationUser),
        new(BlockedClients.RebootPrimary),
        new(ClientFloods.LeakConnections),
        new(BusyNodes.RunSlowCommand),
        new(ClientPortChanges.SwitchClientPorts),
        new(GrowingCalls.GroupAsAdvised),
        new(SetLogLimits),
        new(Exports.ExportToServer),
        new(MoveKeyGroup),
        new(InterruptedKeyMoves.KillTerminalInKeyMove),
        new(InterruptedKeyMoves.LoseServerInKeyMove),
        new(InterruptedKeyMoves.CutPowerInKeyMove),
        new(Imports.ImportFromServer),
        new(Imports.ImportFromCluster),
        new(SwitchRegions, Features.Standby),
        new(RegionChanges.RevokeInBothRegions, Features.Standby),
        new(RegionChanges.PromoteByMistake, Features.Standby),
        new(BackupChanges.MoveBackup, Features.Backup),
        new(BackupChanges.LoseBackupServer, Features.Backup),
        new(SpoolLosses.LoseSpoolFiles, Features.Backup),
        new(SpoolLosses.FillDiskInBucketOutage, Features.Backup),
        new(BackupMistakes.MistypeBackupAge, Features.Backup),
        new(BackupMistakes.MountBackupDiskLate, Features.Backup),
        new(BackupChanges.LeaveFailingBucket, Features.Backup),
        new(BackupChanges.CutOffFromBucket, Features.Backup),
        new(StandbyBuckets.RevokeStandbyLogin, Features.Backup | Features.Standby),
        new(ManagedRestores.RestoreDeletedKey, Features.Backup),
        new(ManagedRestores.RestoreAfterFlush, Features.Backup),
        new(ManagedRestores.RestoreUsedQueue, Features.Backup),
        new(ManagedRestores.RestoreExactly, Features.Backup),
        new(ManagedRestores.RestoreOneDatabase, Features.Backup),
        new(ManagedRestores.RestoreListedTime, Features.Backup),
        new(ManagedRestores.JoinDuringRestore, Features.Backup),
        new(Disasters.RecoverLastServer, Features.Backup),
        new(Disasters.PromoteAfterDisaster, Features.Standby),
        new(Rebuilds.RehearseTotalLoss, Features.Backup),
        .. Interruptions.Operations,
    ];

    /// <summary>One after the other, as for an upgrade.</summary>
    private static void RestartServers(ManagedLife life)
    {
        Region region = life.AnyRegion;
        using var allowance = life.Outages.Allow(Impact.Failover, region);
        foreach (Server server in region.Members) life.Operator.Achieve(() => server, static () => "service restart");
    }

    /// <summary>The remedy of <c>status</c> starts it again.</summary>
    private static void ForgetStoppedServer(ManagedLife life)
    {
        Server server = life.Dice.Of(life.AnyRegion.Members);
        life.Outages.Allow(Impact.Failover, server.Region);
        life.Operator.Achieve(() => server, static () => "service stop");
        life.Episode.AwaitFaults();
        life.Operator.Examine(server.Region, followsAdvice: true);
    }

    private static void DeleteUser(ManagedLife life)
    {
        Region region = life.AnyRegion;
        life.Insist(region.Balancer, "ACL", "SETUSER", "guest", "on", ">guest", "+ping");
        life.Insist(region.Balancer, "ACL", "DELUSER", "guest");
        life.RequireRefused(region.Members, "guest", "guest");
    }

    private static void SetLogLimits(ManagedLife life)
    {
        (Region region, int days) = (life.Source, 2 + life.Dice.Below(30));
        life.Operator.Achieve(() => region.Any, () => $"changes on --max-age {days}d");
        life.ComeToRest();
        DataChecks.Eventually(life, () => InfoText.Number(life.Insist(region.Balancer, "INFO", "changes").Text, "changes_max_age_ms")
            == days * 86_400_000L ? null : "the log has its old limits");
    }

    /// <summary>Keys that the application is writing join a group, and leave it again. They are closed meanwhile.</summary>
    private static void MoveKeyGroup(ManagedLife life)
    {
        Region region = life.Source;
        using var allowance = life.Outages.Allow(Impact.Outage, region);
        foreach (string prefixes in (string[])["text:,doc:,events:,scripted:", "unused:"])
        {
            life.Operator.Achieve(() => region.Any,
                () => $"key-groups add used={prefixes} --move-keys");
        }
    }

    public static void SwitchRegions(ManagedLife life)
    {
        (Region from, Region to) = (life.Source, life.Standby!);
        using var allowance = life.Outages.Allow(Impact.Outage);
        life.Writers.Targets = [from, to];
        life.Operator.Achieve(() => from.Any, () => $"switch {to.Any} --yes");
        life.ExchangeRoles();
        DataChecks.RefusesWrites(life, from);
    }
}
