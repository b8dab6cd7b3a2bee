using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Reconciling;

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

    /// <summary>A service that lacks this kind would read only the first pattern, and end all shards at a flush's first stamp.</summary>
    public const string Edition = "Restore2";

    private const string OptionPrefix = "option.", VariablePrefix = "variable.", HasBegun = "has-begun";

    /// <inheritdoc cref="RestoreSource.Position"/>
    public string? Position { get; init; }

    /// <inheritdoc cref="RestoreSource.Version"/>
    public string? Version { get; init; }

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

    public bool PausesClients => Options.PausesClients;

    public bool FitsInRecord => Planned.HashCount <= MaxStoredKeys;

    /// <summary>When the operator has accepted the plan.</summary>
    public long OrderedUnixMs { get; init; }

    /// <summary>Those of the <see cref="VariableNames"/> that the terminal has.</summary>
    public IReadOnlyDictionary<string, string?> Variables { get; init; } = VariableNames.ToDictionary(static it => it, OwnVariable);

    /// <summary>The backup, whichever machine has written its last part.</summary>
    public string Backup => S3Store.IsAddress(Place) ? BucketCopy.Split(Place).Prefix.TrimEnd('/') : Place;

    /// <summary>The arguments that the work changes, and that the signature therefore leaves out.</summary>
    public static IEnumerable<string> ProgressNames => ArgumentsOf(new RestoreProgress()).Select(static argument => argument.Name);

    /// <summary>The arguments that say which data it restores, how, and since when.</summary>
    public IEnumerable<(string Name, string? Value)> Identity =>
        [("place", Place), ("version", Version), ("ordered", $"{OrderedUnixMs}"), .. ArgumentsOf(Options)];

    private static string[] VariableNames => ["TMPDIR", RestoreMemory.LimitVariable, RestoreMemory.PartVariable];

    public static RestoreOrder In(Operation operation) => Read(name => operation[name]);

    public static RestoreOrder Read(Func<string, string?> argument)
    {
        IEnumerable<string?> patterns = Enumerable.Range(0, int.MaxValue).Select(index => argument(NameOf("pattern", index)));
        var options = RestoreOptions.Read([.. patterns.TakeWhile(static it => it is not null)!], name => argument(OptionPrefix + name));
        return new(argument("place") ?? "", options)
        {
            Position = argument("position"),
            Version = argument("version"),
            Chain = argument("chain"),
            FollowsFlush = argument("follows-flush") is not null,
            AcceptsPlan = argument("accepts-plan") is not null,
            AcceptsFailedReplay = argument("accepts-failed-replay") is not null,
            Planned = new(PlannedKeys.Parse(argument("writes") ?? ""), PlannedKeys.Parse(argument("deletions") ?? "")),
            OrderedUnixMs = InfoFields.NumberIn(argument("ordered") ?? "") ?? 0,
            Variables = VariableNames.ToDictionary(static name => name, name => argument(VariablePrefix + name)),
        };
    }

    /// <summary>The restores that are running or have failed.</summary>
    public static List<Operation> Unfinished(NodeSession node) => node.KnownOperations()
        .FindAll(static operation => operation is { Kind: OperationKind.Restore, HasEnded: false });

    public static RestoreProgress ProgressIn(Operation operation) => new()
    {
        HasBegun = operation[HasBegun] is not null,
        Cursor = Cursor.Parse(operation[HasBegun] ?? ""),
        HadKeys = bool.TryParse(operation["had-keys"], out bool hadKeys) ? hadKeys : null,
        WrittenCount = InfoFields.NumberIn(operation["written"] ?? "") ?? 0,
        Evictions = EvictionCount.Parse(operation["evictions"] ?? ""),
    };

    public static (string Name, string? Value)[] ArgumentsOf(RestoreProgress progress) =>
    [
        progress.Cursor is { } cursor ? ArgumentOf(cursor) : (HasBegun, Mark(progress.HasBegun)),
        ("had-keys", progress.HadKeys?.ToString()), ("written", $"{progress.WrittenCount}"),
        ("evictions", progress.Evictions.Encode()), (CouldNotBegin, null),
    ];

    /// <summary>Another name would be covered by the signature that the previous release checks.</summary>
    public static (string Name, string? Value) ArgumentOf(Cursor cursor) => (HasBegun, cursor.Encode());

    /// <summary>Replaces the order that an operation may have.</summary>
    public Operation StoreIn(Operation operation) => operation.With(
    [
        .. ArgumentsOf(In(operation).Options).Select(static argument => (argument.Name, (string?)null)),
        .. Identity,
        // The previous release pauses only on request.
        (OptionPrefix + "pause-clients", Mark(PausesClients)), .. PauseScope.ArgumentsOf(Options.Patterns),
        .. Variables.Select(static variable => (VariablePrefix + variable.Key, variable.Value)),
        ("position", Position), ("chain", Chain), ("follows-flush", Mark(FollowsFlush)),
        ("accepts-plan", Mark(AcceptsPlan)), ("accepts-failed-replay", Mark(AcceptsFailedReplay)),
        ("writes", FitsInRecord ? Planned.Writes.Encode() : null), ("deletions", FitsInRecord ? Planned.Deletions.Encode() : null),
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

    private static IEnumerable<(string Name, string? Value)> ArgumentsOf(RestoreOptions options) => options.Given
        .GroupBy(static option => option.Name, static option => option.Value ?? "yes")
        .SelectMany(static same => same.Select((value, index) => (NameOf(same.Key, index), (string?)value)));

    private static string NameOf(string option, int index) => index == 0 ? OptionPrefix + option : $"{OptionPrefix}{option}.{index}";

    // A service has another working directory.
    private static string? OwnVariable(string name) =>
        name == "TMPDIR" && Ambient.Variable(name) is [_, ..] folder ? Path.GetFullPath(folder) : Ambient.Variable(name);

    private static string? Mark(bool isSet) => isSet ? "yes" : null;
}
