using System.Linq;
using Hexad.Control;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The findings that INFO leads to, in doctor, on the dashboard and in the metrics.</summary>
public sealed class FindingTests
{
    private const string Durable = "123456 durable", Logged = "123456 changes_enabled:1";

    // The codes of the findings, and the changes of a ClusterState that cause them.
    private static readonly (string Codes, string[] Changes)[] Cases =
    [
        ("", []),
        ("", [Durable]),
        ("", [Durable, Logged, "123 tls_ca_cert_serial:none", "123 tls_ca_cert_expires_in_seconds:0"]),
        ("MixedVersions", ["12345 hexad_version:0.10.0", "6 hexad_version:0.8.0", "12345 users_digest:a", "6 users_digest:b"]),
        ("OutdatedMember", ["12345 hexad_version:0.8.0", "6 hexad_version:0.7.0"]),
        ("UserDiffers", ["12345 users_digest:a", "6 users_digest:b"]),
        ("UnevenMemory", ["123 maxmemory:100", "12 used_memory:10", "3 used_memory:99", "123 maxmemory_policy:allkeys-lru"]),
        ("AwaitsFacts AwaitsFacts", ["2 facts_admits_clients:0", "3 facts_inheriting:1"]),
        ("ReaderSilent", [Logged, "1 facts_reader0:kind=standby,id=a,idle_ms=5", "1 facts_reader1:kind=standby,id=b,idle_ms=130000"]),
        ("OpenTransaction Loading", ["1 txn_oldest_record_ms:5000", "4 loading:1"]),
        ("ReaderAtRisk", [Logged, "1 changes_readers_at_risk:1", "123 db0:keys=9223372036854775807", "2 maxmemory:-1"]),
        ("", [Durable, "123456 facts_manager_phase:idle"]),
        ("ManagerWorks", [Durable, "1 facts_manager_phase:working", "2 facts_manager_phase:idle"]),
        ("ManagerWaits", [Durable, "1 facts_manager_phase:waiting", "1 facts_manager_code:no-spare"]),
        ("ManagerPaused", [Durable, "1 facts_manager_phase:paused"]),
        ("ManagerAbsent", [Durable, "1 facts_manager_phase:absent"]),
        ("NodeAbsent", ["5 gone"]),
        ("ShardLost NodeAbsent", ["2 gone"]),
        ("ShardLost NodeAbsent NodeAbsent", ["25 gone"]),
        ("ReplicaDisconnected", ["5 master_link_status:down"]),
        ("CannotStore CannotStore", ["2 aof_last_write_status:err", "6 rdb_last_bgsave_status:err"]),
        ("FailedReplay", ["3 aof_load_failed_commands:2"]),
        ("MemoryFull MemoryFull",
            ["123 maxmemory:1000", "123 used_memory:970", "3 mem_not_counted_for_evict:80", "123 maxmemory_policy:noeviction"]),
        ("MemoryFull", ["123 maxmemory:9", "123 used_memory:9", "12 maxmemory_policy:volatile-lru", "3 maxmemory_policy:allkeys-lru",
            "1 db0:keys=1,expires=1"]),
        ("ThreadSaturated ThreadSaturated",
            ["12 main_thread_busy_percent:90", "3 main_thread_busy_percent:89", "1 main_thread_cpu_percent:74",
            "2 main_thread_cpu_percent:75", "2 io_threads:2"]),
        ("ShardLost NodeAbsent NodeAbsent", [Durable, "25 gone"]),
        ("NoPrimary NodeAbsent", [Durable, "2 gone"]),
        ("LongScript", [Durable, "2 busy"]),
        ("ShardStopped NodeAbsent",
            [Durable, "2 gone", "5 durability_state:stopped", "5 durability_waits_for:@2", "5 durability_stop_reason:No @2. Ask."]),
        ("CannotStore CannotStore CannotStore", [Durable, "125 durability_storage_error:the disk is full"]),
        ("FailedReplay", [Durable, "4 durability_data_incomplete:1"]),
        ("NotYetDurable", [Durable, "3 durability_mode:starting"]),
        ("ShardReturned", [Durable, "3 durability_slots_taken:7-9", "3 durability_slots:"]),
        ("NotInSync OneCopy", [Durable, "5 durability_state:syncing", "2 durability_warnings:one-copy"]),
        ("NoMajority NoPersistence", [Durable, "13 durability_warnings:no-majority,no-persistence"]),
        ("KeptData KeptData",
            [Durable, "1 durability_kept_path:/my data/kept-committed-1.rdb", "2 durability_kept_path:/d/kept-script-1.rdb"]),
        ("LogOff", [Durable, Logged, "2 changes_enabled:0"]),
        ("LogNotStored StampsAhead", [Durable, Logged, "4 aof_enabled:0", "2 changes_stamp_ahead_ms:5001"]),
        ("", Backup(restorable: 880_000, uploaded: 0)),
        ("", Backup(restorable: 880_000, uploaded: 700_000)),
        ("BackupBehind", Backup(restorable: 0, uploaded: 1)),
        ("BackupBehind", Backup(restorable: 879_999, uploaded: 0)),
        ("BackupNotUploaded", Backup(restorable: 880_000, uploaded: 1)),
        ("BackupNotUploaded", Backup(restorable: 880_000, uploaded: 699_999)),
        ("BackupLacksSettings", [.. Backup(restorable: 880_000, uploaded: 0), "1 facts_backups_lacking_settings:1"]),
        ("NoBackup", [Durable, Logged, "1 changes_warnings:no-backup"]),
        ("ReaderAtRisk BackupIdle", [Durable, Logged, "1 changes_warnings:reader-at-risk,no-backup", "1 changes_backup_position:5-0",
            "1 changes_backup_idle_ms:200000", "1 changes_readers_at_risk:2", "1 changes_slowest_lag_ms:61900",
            "1 changes_reader0:kind=plain,at_risk=1,name=a,name=b"]),
        ("", [Logged, "1 changes_standby_idle_ms:9999", "1 changes_standby_lag_ms:9999"]),
        ("StandbyBehind", [Logged, "1 changes_standby_idle_ms:5", "1 changes_standby_lag_ms:10000"]),
        ("StandbyBehind", [Logged, "1 changes_standby_idle_ms:5", "1 changes_standby_lag_ms:5", "1 changes_standby_slots:8192"]),
        ("StandbyBehind", [Logged, "1 changes_standby_idle_ms:10000", "1 changes_standby_lag_ms:12000"]),
        ("SwitchUnfinished", ["123 standby_state:sealed"]),
        ("SwitchUnfinished", ["12 standby_state:sealed"]),
        ("SwitchUnfinished", [.. Standby("none", 0), "3 standby_state:sealed"]),
        ("", Standby("catching-up", 9999)),
        ("StandbyBehind", Standby("source-unreachable", -1)),
        ("StandbyBehind", [.. Standby("copying", -1), "123 standby_state:copying", "123 standby_promotable_stamp:0"]),
        ("StandbyStopped", [.. Standby("stopped", 5), "123 standby_state:stopped"]),
        ("StandbyStopped", [.. Standby("stopped", 5), "123 standby_state:stopped", "123 standby_source:it's;far:6379"]),
        .. "other-shard catching-up source-stalled paused disk".Split(' ').Select(static cause => ("StandbyBehind",
            Standby(cause, 10_000))),
        .. "out-of-memory unsupported changes-lost new-era other-source diverged".Split(' ').Select(static cause =>
            ("StandbyStopped",
            (string[])[.. Standby(cause, 5), "2 standby_needs_operator:1", "2 standby_cause_detail:A detail. Some advice."])),
    ];

    [Fact]
    public void Each_state_has_its_findings() => Assert.All(Cases, static each => Assert.Equal(each.Codes,
        string.Join(' ', new ClusterState(each.Changes).Findings(1, 2, 3, 4, 5, 6).Select(static found => found.Code))));

    [Fact]
    public void Each_command_in_a_remedy_is_a_value() => Assert.All(
        Cases.SelectMany(static each => new ClusterState(each.Changes).Findings(1, 2, 3, 4, 5, 6)),
        static found => Assert.Equal(found.Remedy.Commands.Select(static command => command.Text),
            found.Remedy.Parts.Where(static part => part.Contains("hexad cli"))));

    [Fact]
    public void A_lost_machine_has_a_remedy_for_both_kinds_of_managed_cluster() => Assert.Matches(
        "hexad drain IP --lost.*manage .* drain MACHINE lost$",
        new ClusterState(["1 facts_manager_phase:idle", "5 gone"]).Findings(1, 2, 3, 4, 6).Single().Remedy.Text);

    [Fact]
    public void What_is_unknown_is_no_finding() => Assert.Empty(
        from each in Cases.Where(static each => each.Codes.Length == 0)
        from observer in Enumerable.Range(1, 6)
        from found in new ClusterState(each.Changes).Findings(observer)
        select found);

    [Theory]
    [InlineData(90 * 24, 29 * 24, null)]
    [InlineData(90 * 24, 13 * 24, Severity.Risk)]
    [InlineData(24, 7, Severity.Note)]
    [InlineData(24, 3, Severity.Risk)]
    public void A_certificate_is_a_risk_once_its_renewal_is_overdue(int lifetimeHours, int hoursLeft, Severity? severity)
    {
        var state = new ClusterState(["12 tls_server_cert_serial:1F", $"12 tls_server_cert_expires_in_seconds:{hoursLeft * 3600}",
            $"12 tls_server_cert_usual_lifetime_seconds:{lifetimeHours * 3600}"]);
        Assert.Equal(severity, state.Findings(1, 2).SingleOrDefault()?.Severity);
    }

    [Fact]
    public void A_refused_renewal_is_a_finding_of_the_node() =>
        Assert.Equal(FindingCode.RenewalRefused, Assert.Single(new ClusterState(["1 tls_renewal_refused:1"]).Findings(1)).Code);

    [Theory]
    [InlineData(15 * 86400, null)]
    [InlineData(86400, Severity.Note)]
    [InlineData(600, Severity.Risk)]
    [InlineData(-1, Severity.Fault)]
    public void A_certificate_matters_more_as_its_end_comes_closer(int seconds, Severity? severity) => Assert.Equal(severity,
        new ClusterState(["12 tls_server_cert_serial:1F", $"12 tls_server_cert_expires_in_seconds:{seconds}"]).Findings(1, 2)
            .SingleOrDefault()?.Severity);

    [Fact]
    public void A_takeover_is_advised_for_a_lost_source()
    {
        StandbyStatus status = StandbyStatus.Of(static name =>
            name == "state" ? "following" : name == "cause" ? "source-unreachable" : null)!;
        Assert.EndsWith("promote a:1", StandbyText.Trouble("a:1", status, CommandText.Plain)!.Remedy.Text);
    }

    private static string[] Backup(int restorable, int uploaded) =>
    [
        Logged, "1 changes_oldest_position:400000-5", "1 changes_history_ms:600000", $"1 facts_backup_restorable_until_ms:{restorable}",
        $"1 facts_backup_uploaded_at_ms:{uploaded}",
    ];

    private static string[] Standby(string cause, int lagMs) =>
    [
        "123 standby_state:following", "123 standby_source:far:6379", "123 standby_promotable_stamp:1800000000123",
        $"123 standby_lag_ms:{lagMs}", "13 standby_cause:other-shard", $"2 standby_cause:{cause}",
    ];
}
