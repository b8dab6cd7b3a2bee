using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The arguments of a restore's <see cref="Operation"/>: what the operator has asked for, and has agreed to.</summary>
/// <param name="Place">The full path of a directory or file, or the address of a bucket.</param>
/// <param name="Options">As they were typed. Only <see cref="Position"/> decides the time.</param>
internal sealed record RestoreOrder(string Place, RestoreOptions Options)
{
    /// <summary>A record has room for this number of <see cref="Planned"/> keys. With more, the restore runs in its terminal.</summary>
    public const int MaxStoredKeys = 500;

    /// <summary>The argument with which a worker reports <see cref="RestoreResult.CouldNotBegin"/>.</summary>
    public const string CouldNotBegin = "could-not-begin";

    private const string OptionPrefix = "option.", VariablePrefix = "variable.";

    /// <inheritdoc cref="RestoreSource.Position"/>
    public string? Position { get; init; }

    /// <inheritdoc cref="BucketOptions.Chain"/>
    public string? Chain { get; init; }

    /// <inheritdoc cref="RestoreSource.FollowsFlush"/>
    public bool FollowsFlush { get; init; }

    /// <summary>The consent to the plan's question: that of a pattern, or that about stopping a standby.</summary>
    public bool AcceptsPlan { get; init; }

    /// <summary>The consent to overwriting keys although changes have failed in the replay.</summary>
    public bool AcceptsFailedReplay { get; init; }

    /// <inheritdoc cref="RestoreAttempt.Planned"/>
    public PlannedChanges Planned { get; init; } = PlannedChanges.None;

    public bool PausesClients => Options.PauseClients;

    public bool FitsInRecord => Planned.HashCount <= MaxStoredKeys;

    /// <summary>When the operator has accepted the plan.</summary>
    public long OrderedUnixMs { get; init; }

    /// <summary>Those of the <see cref="VariableNames"/> that the terminal has.</summary>
    public IReadOnlyDictionary<string, string?> Variables { get; init; } = VariableNames.ToDictionary(static it => it, OwnVariable);

    /// <summary>The backup, whichever machine has written its last part.</summary>
    public string Backup => S3Store.IsAddress(Place) ? BucketCopy.Split(Place).Prefix.TrimEnd('/') : Place;

    /// <summary>The arguments that the work changes, and that the signature therefore leaves out.</summary>
    public static IEnumerable<string> ProgressNames => ArgumentsOf(new RestoreProgress()).Select(static argument => argument.Name);

    private static string[] VariableNames => ["TMPDIR", RestoreMemory.LimitVariable, RestoreMemory.PartVariable];

    public static RestoreOrder In(Operation operation) =>
        new(operation["place"] ?? "", RestoreOptions.Read(name => operation[OptionPrefix + name]))
        {
            Position = operation["position"],
            Chain = operation["chain"],
            FollowsFlush = operation["follows-flush"] is not null,
            AcceptsPlan = operation["accepts-plan"] is not null,
            AcceptsFailedReplay = operation["accepts-failed-replay"] is not null,
            Planned = new(PlannedKeys.Parse(operation["writes"] ?? ""), PlannedKeys.Parse(operation["deletions"] ?? "")),
            OrderedUnixMs = InfoFields.NumberIn(operation["ordered"] ?? "") ?? 0,
            Variables = VariableNames.ToDictionary(static name => name, name => operation[VariablePrefix + name]),
        };

    /// <summary>The restores that are running or have failed.</summary>
    public static List<Operation> Unfinished(NodeSession node) => node.KnownOperations()
        .FindAll(static operation => operation is { Kind: OperationKind.Restore, HasEnded: false });

    public static RestoreProgress ProgressIn(Operation operation) => new()
    {
        HasBegun = operation["has-begun"] is not null,
        HadKeys = bool.TryParse(operation["had-keys"], out bool hadKeys) ? hadKeys : null,
        WrittenCount = InfoFields.NumberIn(operation["written"] ?? "") ?? 0,
        Evictions = EvictionCount.Parse(operation["evictions"] ?? ""),
    };

    public static (string Name, string? Value)[] ArgumentsOf(RestoreProgress progress) =>
    [
        ("has-begun", Mark(progress.HasBegun)), ("had-keys", progress.HadKeys?.ToString()), ("written", $"{progress.WrittenCount}"),
        ("evictions", progress.Evictions.Encode()), (CouldNotBegin, null),
    ];

    /// <summary>Replaces the order that an operation may have.</summary>
    public Operation StoreIn(Operation operation) => operation.With(
    [
        .. In(operation).Options.Given.Select(static option => (OptionPrefix + option.Name, (string?)null)),
        .. Options.Given.Select(static option => (OptionPrefix + option.Name, (string?)(option.Value ?? "yes"))),
        .. Variables.Select(static variable => (VariablePrefix + variable.Key, variable.Value)),
        ("place", Place), ("position", Position), ("chain", Chain), ("follows-flush", Mark(FollowsFlush)),
        ("accepts-plan", Mark(AcceptsPlan)), ("accepts-failed-replay", Mark(AcceptsFailedReplay)),
        ("writes", FitsInRecord ? Planned.Writes.Encode() : null), ("deletions", FitsInRecord ? Planned.Deletions.Encode() : null),
        ("ordered", $"{OrderedUnixMs}"),
    ]);

    public ClusterRequest RequestOn(MachineDirectory machine) => Options.ToRequest() with
    {
        Credentials = machine.Login,
        DefaultsToLatest = true,
        MachineUsers = ["default", MachineDirectory.User],
        Theft = TheftRecord.Of(machine),
    };

    /// <summary>Whether it copies at least the data of another.</summary>
    public bool Includes(RestoreOrder other) => Options.Includes(other.Options)
        && (Position is null ? Place == other.Place : (Backup, Position) == (other.Backup, other.Position));

    /// <summary>Whether it keeps settings or existing keys that another one was to overwrite or delete.</summary>
    public bool LeavesWorkOf(RestoreOrder other, bool hadKeys) => (other.Options.WithSettings && !Options.WithSettings)
        || (hadKeys && other.Options.OverwritesKeys && !Options.OverwritesKeys)
        || (hadKeys && other.Options.Exact && !Options.Exact)
        || (hadKeys && other.Options.KeepConflicts && !Options.KeepConflicts && !Options.OverwritesKeys)
        || (hadKeys && other.Options.DeleteKeys && !Options.DeleteKeys && !Options.Exact);

    /// <summary>Whether its success leaves nothing of another one to be finished.</summary>
    public bool Supersedes(RestoreOrder other, bool hadKeys) => Options.Includes(other.Options) && !LeavesWorkOf(other, hadKeys)
        && (Includes(other) || !hadKeys || (Backup == other.Backup && Options.Replace));

    // A service has another working directory.
    private static string? OwnVariable(string name) =>
        name == "TMPDIR" && Ambient.Variable(name) is [_, ..] folder ? Path.GetFullPath(folder) : Ambient.Variable(name);

    private static string? Mark(bool isSet) => isSet ? "yes" : null;
}
