using System.Collections.Generic;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>
/// A command for the cluster tool, with its arguments and the options of all commands. It comes from the arguments of
/// <c>redis-cli --cluster</c> or <c>redis-trib</c>.
/// </summary>
public sealed record ClusterRequest
{
    public const string AllDatabases = "all";

    /// <summary>
    /// The command: create, check, info, fix, reshard, rebalance, add-node, del-node, call, set-timeout, import, backup, backup-check,
    /// restore, doctor, durability, recover, scale, shrink, help.
    /// </summary>
    public required string Command { get; init; }

    /// <summary>The arguments of the command, without options.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <inheritdoc cref="Control.CommandText.Typed"/>
    public string? Typed { get; init; }

    /// <summary>Whether to answer all questions with yes.</summary>
    public bool Yes { get; init; }

    /// <summary>Whether to stop after the plan.</summary>
    public bool DryRun { get; init; }

    /// <summary>Whether to write a JSON document to the standard output. Text for people goes to the standard error then.</summary>
    public bool Json { get; init; }

    /// <summary>The folder for plans that an interrupted run leaves behind; null to keep none.</summary>
    public string? StateFolder { get; init; }

    /// <summary>The number of replicas for each primary of a new cluster.</summary>
    public int Replicas { get; init; }

    /// <summary>That number as it was typed; null without the option. <c>create</c> reads any text as a number, as redis-cli.</summary>
    public string? ReplicasText { get; init; }

    /// <summary>Whether the shards of a new cluster are durable.</summary>
    public bool Durable { get; init; }

    /// <summary>Whether one node may be a whole cluster. No command line sets it: only the service of a machine forms such a one.</summary>
    public bool StartsAlone { get; init; }

    /// <summary>Whether create and scale end by switching the log of changes on.</summary>
    public bool LogsChanges { get; init; }

    /// <summary>Whether a node may give up changes that a backup or standby still needs.</summary>
    public bool AcceptGap { get; init; }

    /// <summary>Whether backup keeps its directory current until it is stopped.</summary>
    public bool Continuous { get; init; }

    /// <summary>The time between its snapshots, as it was typed.</summary>
    public string? SnapshotEvery { get; init; }

    /// <summary>The options for object storage.</summary>
    public BucketOptions Bucket { get; init; } = new();

    /// <summary>The number of its snapshots that stay whatever their age; null for as many as before.</summary>
    public int? MinSnapshots { get; init; }

    /// <summary>Whether backup fails unless it can save the shared users and options, and restore brings them back.</summary>
    public bool WithSettings { get; init; }

    /// <summary>Whether backup leaves them out even if it could save them.</summary>
    public bool WithoutSettings { get; init; }

    /// <summary>Whether applications go on during a restore.</summary>
    public bool NoPause { get; init; }

    /// <summary>Whether that also brings back logins that the cluster no longer has.</summary>
    public bool RevivesLogins { get; init; }

    /// <summary>The users whose passwords belong to the machines, so that a restore brings back only their rights.</summary>
    public IReadOnlyList<string> MachineUsers { get; init; } = [];

    /// <summary>Null unless the machines know of a theft of their secrets.</summary>
    public PastTheft? Theft { get; init; }

    /// <summary>Whether backup-check only lists what a backup has.</summary>
    public bool Lists { get; init; }

    /// <summary>Whether backup-check also replays from each snapshot to the next.</summary>
    public bool Rehearses { get; init; }

    /// <summary>The time to which restore goes back, as it was typed.</summary>
    public string? Until { get; init; }

    /// <summary>Whether restore takes the latest data of a continuous backup if it is given no time.</summary>
    public bool DefaultsToLatest { get; init; }

    /// <summary>Whether restore goes back to just before the last flush.</summary>
    public bool BeforeFlush { get; init; }

    /// <summary>The option <c>database</c>: numbers with commas, or <see cref="AllDatabases"/>. Null if it is absent.</summary>
    public string? DatabaseOption { get; init; }

    /// <summary>The numbers of the databases that restore touches, with commas; null for all.</summary>
    public string? Databases => DatabaseOption == AllDatabases ? null : DatabaseOption;

    /// <summary>The globs of the keys that restore puts back into a running cluster; none for a restore of all keys.</summary>
    public IReadOnlyList<string> Patterns { get; init; } = [];

    /// <summary>For how long nodes keep the log of changes, or a continuous backup its history, as it was typed.</summary>
    public string? MaxAge { get; init; }

    /// <summary>How much each node keeps of it.</summary>
    public string? MaxSize { get; init; }

    /// <summary>The key groups of a new cluster, as text.</summary>
    public string KeyGroups { get; init; } = "";

    /// <summary>Whether rebalance counts the slot of a key group as one like any other, whatever its bytes.</summary>
    public bool CountsSlotsAlike { get; init; }

    /// <summary>Whether key-groups deletes the keys that would get another slot, and restore those that only the cluster has.</summary>
    public bool DeleteKeys { get; init; }

    /// <summary>Whether key-groups moves the keys that get another slot.</summary>
    public bool MoveKeys { get; init; }

    /// <summary>Whether restore copies only the keys that have another slot in the cluster than in the backup.</summary>
    public bool OnlyRegrouped { get; init; }

    /// <summary>The key groups after that change, as text; null for those of the cluster.</summary>
    public string? RegroupedBy { get; init; }

    /// <summary>How long scale, shrink and recover wait without progress.</summary>
    public int PatienceSeconds { get; init; } = 60;

    /// <summary><c>option=value</c>, which all nodes must have before scale moves data; null for no condition.</summary>
    public string? When { get; init; }

    /// <summary><c>option=value</c>: scale and shrink refuse a cluster in which a node has another value; null for no condition.</summary>
    public string? Require { get; init; }

    /// <summary>How long all nodes must have been running before scale and shrink move data, or end.</summary>
    public int UptimeSeconds { get; init; }

    /// <summary>Whether shrink also waits until the listed nodes can be restarted one by one, from the last to the first.</summary>
    public bool BeforeUpdate { get; init; }

    /// <summary>The number of nodes that were asked for before this update, if it is known: the variable HEXAD_FORMER_NODES.</summary>
    public int FormerNodeCount { get; init; }

    /// <summary>Whether shrink does the work of scale if all listed nodes respond, although no node has to leave.</summary>
    public bool Reshape { get; init; }

    /// <summary>Whether scale gives way to the latest run of scale or shrink, also if that has ended, instead of replacing it.</summary>
    public bool Follow { get; init; }

    /// <summary>Whether a node gets slots or keys although it has to evict keys for them.</summary>
    public bool AllowEviction { get; init; }

    /// <summary>The number of listed nodes that <c>scale</c> and <c>shrink</c> leave to the manager; null without one.</summary>
    public int? SpareNodes { get; init; }

    /// <summary>For how long the manager waits for a silent node, as it was typed.</summary>
    public string? Delay { get; init; }

    /// <summary>Whether the manager leaves the nodes of one machine spare; null for as before.</summary>
    public bool? KeepsSpares { get; init; }

    /// <summary>Whether the added node becomes a replica.</summary>
    public bool Slave { get; init; }

    /// <summary>The id of the primary of an added replica; null lets the tool choose.</summary>
    public string? MasterId { get; init; }

    /// <summary>The source of slots (reshard) or keys (import), or the member to go on with (recover).</summary>
    public string? From { get; init; }

    /// <summary>The address at which the old source reaches the new one after a switch; null for the one that the tool uses.</summary>
    public string? Via { get; init; }

    /// <summary>Whether a promoted standby seals its former source; null to do so unless that is a standby already.</summary>
    public bool? Fence { get; init; }

    /// <summary>Whether a recovery or a promotion goes on although newer data is within reach.</summary>
    public bool SkipsCatchUp { get; init; }

    /// <summary>Whether a cluster that is replaced by a new copy saves none of its keys.</summary>
    public bool NoKeep { get; init; }

    /// <summary>Whether a standby is promoted although slots lack their first copy.</summary>
    public bool AcceptLoss { get; init; }

    /// <summary>The source whose standby a new cluster becomes at the end of scale.</summary>
    public string? StandbyOf { get; init; }

    /// <summary>The node that receives slots.</summary>
    public string? To { get; init; }

    /// <summary>The number of slots to move.</summary>
    public int Slots { get; init; }

    /// <summary>What rebalancing distributes evenly: slots, keys or memory.</summary>
    public string By { get; init; } = "slots";

    /// <summary>The timeout of MIGRATE and of a silent snapshot, in milliseconds.</summary>
    public int TimeoutMs { get; init; } = 60_000;

    /// <summary>The number of keys for each MIGRATE.</summary>
    public int Pipeline { get; init; } = 10;

    /// <summary>The deviation from its share of slots from which a primary is rebalanced, in percent.</summary>
    public double ThresholdPercent { get; init; } = 2;

    /// <summary>Whether to print what rebalancing would do, without doing it.</summary>
    public bool Simulate { get; init; }

    /// <summary>Whether to replace existing keys at the target.</summary>
    public bool Replace { get => field || (Exact && Command is ("restore" or "export")); init; }

    /// <summary>Whether restore leaves the keys that the cluster has as they are.</summary>
    public bool OnlyMissing { get => field || KeepConflicts; init; }

    /// <summary>Whether restore also keeps the backup's version of such a key under another name, if it differs.</summary>
    public bool KeepConflicts { get; init; }

    /// <summary>The end of a conflicting list that gets its old elements back: <c>head</c>, <c>tail</c>, or null for none.</summary>
    public string? PutBack { get; init; }

    /// <summary>Whether a list gets them also if it has some of them.</summary>
    public bool AllowDuplicates { get; init; }

    /// <summary>Whether the command conflicts deletes the backup's versions.</summary>
    public bool DeleteConflicts { get; init; }

    /// <summary>Whether restore overwrites keys, and deletes those that the backup lacks.</summary>
    public bool Exact { get; init; }

    /// <summary>Whether restore copies search indexes and function libraries, and no keys.</summary>
    public bool OnlyDefinitions { get; init; }

    /// <summary>The slots whose keys restore copies, as <c>0-5460,7000</c>; null for all.</summary>
    public string? OnlySlots { get; init; }

    /// <summary>Further options of import, which follows its source with <see cref="Follow"/>.</summary>
    public ImportOptions Import { get; init; } = new();

    /// <summary>The name or the URL of the server that is to load an exported file.</summary>
    public string? ExportFor { get; init; }

    /// <summary>Whether export leaves the keys that only its target has.</summary>
    public bool KeepsOtherKeys { get; init; }

    /// <summary>Whether export succeeds although clients write meanwhile.</summary>
    public bool AcceptsSnapshot { get; init; }

    /// <summary>Whether to keep imported keys at the source.</summary>
    public bool Copy { get; init; }

    /// <summary>Whether rebalancing includes primaries without slots.</summary>
    public bool UseEmptyMasters { get; init; }

    /// <summary>Whether to move slots to a primary although a replica of it is missing, and could be elected without them.</summary>
    public bool AllowMissingReplicas { get; init; }

    /// <summary>Whether to check for slots with several owners.</summary>
    public bool SearchMultipleOwners { get; init; }

    /// <summary>Whether to fix the cluster although primaries cannot be reached, which loses their data.</summary>
    public bool FixWithUnreachableMasters { get; init; }

    /// <summary>Whether to call primaries only.</summary>
    public bool OnlyMasters { get; init; }

    /// <summary>Whether to call replicas only.</summary>
    public bool OnlyReplicas { get; init; }

    /// <summary>The weights of primaries, as <c>id=weight</c>.</summary>
    public IReadOnlyList<string> Weights { get; init; } = [];

    /// <summary>User and password for the nodes.</summary>
    public Credentials Credentials { get; init; } = Credentials.None;

    /// <summary>User and password for the source of imported keys.</summary>
    public Credentials FromCredentials { get; init; } = Credentials.None;

    /// <summary>Whether to print more details.</summary>
    public bool Verbose { get; init; }
}
