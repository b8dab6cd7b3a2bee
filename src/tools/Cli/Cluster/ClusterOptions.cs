using System;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;

namespace Hexad.Cli;

/// <summary>
/// The options of the cluster commands: <c>--cluster-NAME</c> of redis-cli, and <c>--NAME</c> of redis-trib. Each returns the changed
/// request, or null if there is no such option.
/// </summary>
public static class ClusterOptions
{
    /// <summary>Applies an option without a value.</summary>
    public static ClusterRequest? Flag(ClusterRequest request, string name) => name switch
    {
        "yes" => request with { Yes = true },
        "dry-run" => request with { DryRun = true },
        "json" => request with { Json = true },
        "slave" => request with { Slave = true },
        "durable" => request with { Durable = true },
        "key-groups" => request with { KeyGroups = $"{request.KeyGroups};{KeyGroups.KnownWord}" },
        "move-keys" => request with { MoveKeys = true },
        "delete-keys" => request with { DeleteKeys = true },
        "only-regrouped" => request with { OnlyRegrouped = true },
        "before-update" => request with { BeforeUpdate = true },
        "fence" or "no-fence" => request with { Fence = name == "fence" },
        "no-catch-up" => request with { SkipsCatchUp = true },
        "no-keep" => request with { NoKeep = true },
        "revive-logins" => request with { RevivesLogins = true },
        "accept-loss" => request with { AcceptLoss = true },
        "spares" or "no-spares" => request with { KeepsSpares = name == "spares" },
        "reshape" => request with { Reshape = true },
        "follow" => request with { Follow = true },
        "allow-eviction" => request with { AllowEviction = true },
        "accept-gap" => request with { AcceptGap = true },
        "cut-over" => request with { Import = request.Import with { CutsOver = true } },
        "compare" or "no-compare" => request with { Import = request.Import with { Compares = name == "compare" } },
        "force" => request with { Import = request.Import with { IsForced = true } },
        "keep-other-keys" => request with { KeepsOtherKeys = true },
        "snapshot" => request with { AcceptsSnapshot = true },
        "cancel" => request with { Import = request.Import with { Cancels = true } },
        "drop-copy" => request with { Import = request.Import with { DropsCopy = true } },
        "copy" => request with { Copy = true },
        "all-databases" => request with { Import = request.Import with { TakesAllDatabases = true } },
        "replace" => request with { Replace = true },
        "only-missing" => request with { OnlyMissing = true },
        "keep-conflicts" => request with { KeepConflicts = true },
        "allow-duplicates" => request with { AllowDuplicates = true },
        "delete" => request with { DeleteConflicts = true },
        "exact" => request with { Exact = true },
        "only-definitions" => request with { OnlyDefinitions = true },
        "changes" => request with { LogsChanges = true },
        "continuous" => request with { Continuous = true },
        "with-settings" => request with { WithSettings = true, WithoutSettings = false },
        "no-settings" => request with { WithSettings = false, WithoutSettings = true },
        "no-pause" => request with { NoPause = true },
        "list" => request with { Lists = true },
        "rehearse" => request with { Rehearses = true },
        "before-flush" => request with { BeforeFlush = true },
        "no-encryption" => request with { Bucket = request.Bucket with { IsUnencrypted = true } },
        "instance-role" => request with { Bucket = request.Bucket with { UsesInstanceRole = true } },
        "simulate" => request with { Simulate = true },
        "use-empty-masters" => request with { UseEmptyMasters = true },
        "allow-missing-replicas" => request with { AllowMissingReplicas = true },
        "search-multiple-owners" => request with { SearchMultipleOwners = true },
        "fix-with-unreachable-masters" => request with { FixWithUnreachableMasters = true },
        "only-masters" => request with { OnlyMasters = true },
        "only-replicas" => request with { OnlyReplicas = true },
        _ => null,
    };

    /// <summary>Applies an option with a value.</summary>
    public static ClusterRequest? Valued(ClusterRequest request, string name, string value) => name switch
    {
        "replicas" => request with { Replicas = CNumber.Int32(value), ReplicasText = value },
        "patience" => request with { PatienceSeconds = int.TryParse(value, out int seconds) ? seconds : -1 },
        "uptime" => request with { UptimeSeconds = int.TryParse(value, out int uptime) ? uptime : -1 },
        "delay" => request with { Delay = value },
        "spare-nodes" => request with { SpareNodes = int.TryParse(value, out int spares) ? spares : -1 },
        "key-group" => request with { KeyGroups = $"{request.KeyGroups};{value}" },
        "max-age" => request with { MaxAge = value },
        "max-size" => request with { MaxSize = value },
        "snapshot-every" => request with { SnapshotEvery = value },
        "min-snapshots" => request with { MinSnapshots = int.TryParse(value, out int count) ? count : -1 },
        "upload" => request with { Bucket = request.Bucket with { Address = value } },
        "upload-every" => request with { Bucket = request.Bucket with { Every = value } },
        "key-file" => request with { Bucket = request.Bucket with { KeyFile = value } },
        "until" => request with { Until = value },
        "put-back" => request with { PutBack = value },
        "pattern" => request with { Patterns = [.. request.Patterns, value] },
        "database" => request with { DatabaseOption = request.DatabaseOption is { } earlier ? $"{earlier},{value}" : value },
        "when" => request with { When = value },
        "require" => request with { Require = value },
        "master-id" => request with { MasterId = value },
        "from" => request with { From = value },
        "to" => request with { To = value },
        "via" => request with { Via = value },
        "standby-of" => request with { StandbyOf = value },
        "slots" => request with { Slots = CNumber.Int32(value) },
        "only-slots" => request with { OnlySlots = value },
        "regrouped-by" => request with { OnlyRegrouped = true, RegroupedBy = value },
        "by" => request with { By = value },
        "timeout" => request with { TimeoutMs = Timeout(CNumber.Int32(value)) },
        "pipeline" => request with { Pipeline = CNumber.Int32(value) },
        "threshold" => request with { ThresholdPercent = CNumber.Real(value) },
        "for" => request with { ExportFor = value },
        "from-cacert" or "to-cacert" => request with { Import = request.Import with { AuthorityFile = value } },
        "from-cert" or "to-cert" => request with { Import = request.Import with { CertificateFile = value } },
        "from-key" or "to-key" => request with { Import = request.Import with { KeyFile = value } },
        "from-server-name" or "to-server-name" => request with { Import = request.Import with { ServerName = value } },
        "from-user" => request with { FromCredentials = request.FromCredentials with { User = value } },
        "from-pass" => request with { FromCredentials = request.FromCredentials with { Password = value } },
        _ => null,
    };

    // MIGRATE takes a second for what is no time. Twice the time is waited for its reply.
    private static int Timeout(int ms) => ms <= 0 ? 1_000 : Math.Min(ms, int.MaxValue / 2);
}
