using Hexad.Client;

namespace Hexad.Life;

/// <summary>The table of what happens to a managed cluster, and the everyday operations among that.</summary>
internal static class ManagedOperations
{
    public static readonly Operation<ManagedLife>[] All =
    [
        new(12, MachineChanges.JoinOrDrain),
        new(2, MachineChanges.CancelDrain),
        new(3, MachineChanges.ReplaceServer),
        new(1, MachineChanges.LoseTwoServers),
        new(2, SizeChanges.JoinAsSuccessor),
        new(2, SizeChanges.ChangeSize),
        new(1, SizeChanges.CancelResize),
        new(1, SizeChanges.CutPowerInResize),
        new(1, SizeChanges.LoseServerInResize),
        new(2, IdentityChanges.ChangeAddress),
        new(1, IdentityChanges.ChangeAllAddresses),
        new(1, IdentityChanges.ReturnLostPair),
        new(1, IdentityChanges.JoinOverOldData),
        new(1, DivisionPlans.ObserveCalls),
        new(1, Divisions.DivideShard),
        new(1, Divisions.CancelDivision),
        new(1, Divisions.CutPowerInDivision),
        new(1, Divisions.LoseServerInDivision),
        new(2, Thefts.StealServer),
        new(3, Repairs.LongOutage),
        new(2, Repairs.CrashLoop),
        new(2, Repairs.LoseFiles),
        new(4, NodeFailures.FlipBit),
        new(2, NodeFailures.DeleteFile),
        new(1, Repairs.ShortOutages),
        new(1, Repairs.Minority),
        new(1, Repairs.TwoManagers),
        new(10, Rotations.RotateSecrets),
        new(8, Rotations.RotatePassword),
        new(8, Rotations.RotateAuthority),
        new(5, Rotations.RotateWithoutOne),
        new(1, Rotations.LoseMachineKey),
        new(2, BrokenPromises.NearlyFullDisks),
        new(2, BrokenPromises.TooMuchMaxmemory),
        new(3, BrokenPromises.WeakerSetting),
        new(1, BrokenPromises.UnreachableQuorum),
        new(4, RestartServers),
        new(4, ForgetStoppedServer),
        new(3, FileEdits.EditOptions),
        new(3, FileEdits.BreakOptions),
        new(2, CertificateRenewals.RenewCertificate),
        new(2, Departures.StopSecondServer),
        new(1, Departures.StopTwoServers),
        new(1, Departures.ReplaceInFullCache),
        new(4, DeleteUser),
        new(1, AccessChanges.AddApplicationUser),
        new(2, ClientFloods.LeakConnections),
        new(2, BusyNodes.RunSlowCommand),
        new(3, ClientPortChanges.SwitchClientPorts),
        new(2, GrowingCalls.GroupAsAdvised),
        new(2, SetLogLimits),
        new(2, Exports.ExportToServer),
        new(2, MoveKeyGroup),
        new(1, InterruptedKeyMoves.KillTerminalInKeyMove),
        new(2, InterruptedKeyMoves.LoseServerInKeyMove),
        new(1, InterruptedKeyMoves.CutPowerInKeyMove),
        new(1, Imports.ImportFromServer),
        new(1, Imports.ImportFromCluster),
        new(8, SwitchRegions, Features.Standby),
        new(3, RegionChanges.RevokeInBothRegions, Features.Standby),
        new(2, RegionChanges.PromoteByMistake, Features.Standby),
        new(6, BackupChanges.MoveBackup, Features.Backup),
        new(2, BackupChanges.LoseBackupServer, Features.Backup),
        new(1, SpoolLosses.LoseSpoolFiles, Features.Backup),
        new(1, SpoolLosses.FillDiskInBucketOutage, Features.Backup),
        new(2, BackupMistakes.MistypeBackupAge, Features.Backup),
        new(2, BackupMistakes.MountBackupDiskLate, Features.Backup),
        new(2, BackupChanges.LeaveFailingBucket, Features.Backup),
        new(1, BackupChanges.CutOffFromBucket, Features.Backup),
        new(1, StandbyBuckets.RevokeStandbyLogin, Features.Backup | Features.Standby),
        new(6, ManagedRestores.RestoreDeletedKey, Features.Backup),
        new(2, ManagedRestores.RestoreAfterFlush, Features.Backup),
        new(2, ManagedRestores.RestoreOneDatabase, Features.Backup),
        new(3, ManagedRestores.RestoreListedTime, Features.Backup),
        new(2, ManagedRestores.JoinDuringRestore, Features.Backup),
        new(1, Rebuilds.RehearseTotalLoss, Features.Backup),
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

    private static void SwitchRegions(ManagedLife life)
    {
        (Region from, Region to) = (life.Source, life.Standby!);
        using var allowance = life.Outages.Allow(Impact.Outage);
        life.Writers.Targets = [from, to];
        life.Operator.Achieve(() => from.Any, () => $"switch {to.Any} --yes");
        life.ExchangeRoles();
        DataChecks.RefusesWrites(life, from);
    }
}
