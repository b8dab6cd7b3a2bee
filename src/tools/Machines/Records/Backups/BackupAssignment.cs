using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>A shorter age, and the time from which it applies.</summary>
internal sealed record PendingAge(string Age, long FromUnixMs);

/// <summary>Which machine writes the cluster's own backup, and where to. It is an entry of the shared document.</summary>
/// <param name="Number">Rises with each change of the machine or the target. In a bucket, each number has a copy of its own.</param>
/// <param name="Machine">The address of the machine.</param>
/// <param name="Target">The address of a bucket, a full path on that machine, or <see cref="Off"/>.</param>
/// <param name="MaxAge">How far back it reaches.</param>
internal sealed record BackupAssignment(long Number, string Machine, string Target, string MaxAge = "7d")
{
    public const string Entry = "manager-backup", Off = "off";

    /// <summary>A backup that runs reports every second.</summary>
    public const int SilenceMs = 10_000;

    private const string NameStart = "own:", WriterField = MachineRef.Prefix + "machine";

    /// <summary>What later releases have added, each line after a line break. A takeover keeps it.</summary>
    public string LaterLines { get; private init; } = "";

    /// <summary>The <see cref="HistoryIndex.Id"/> of its directory; null for a bucket, and until the writer has noted it.</summary>
    public string? HistoryId { get; init; }

    /// <summary>The id of <see cref="Machine"/>; null if the entry has none.</summary>
    public MachineRef? Writer { get => field?.At(Machine); private init; }

    /// <summary>What replaces <see cref="MaxAge"/> after the time of grace. A writer that does not know it keeps more.</summary>
    public PendingAge? NextAge { get; init; }

    /// <summary>The target, with the machine if it is a directory.</summary>
    public string Place => IsOn && !IsBucket ? $"{Target} on {Machine}" : Target;

    /// <summary>Null if the entry has no valid age.</summary>
    public long? MaxAgeMs => TimeText.DurationMsOf(MaxAge);

    public bool IsOn => Target != Off;

    public bool IsBucket => S3Store.IsAddress(Target);

    /// <summary>See <see cref="ContinuousBackup.Name"/>.</summary>
    public string ReaderName => $"{NameStart}{Number}";

    /// <summary>Null for null. Later releases may add lines.</summary>
    public static BackupAssignment? Parse(string? text) => text?.Split('\n').Select(static line => line.Split(' ', 2)).ToArray() switch
    {
        null => null,
        [["number", var digits], ["machine", var machine], ["target", var target], ["max-age", var age], .. var later]
            when InfoFields.NumberIn(digits) is { } number =>
            later.Aggregate(new BackupAssignment(number, machine, target, age), static (read, words) => read.With(string.Join(' ', words))),
        _ => throw new MachineException($"The entry {Entry} of CLUSTER FACTS is damaged. Delete it, and set the backup up again."),
    };

    /// <summary>What follows an assignment, or none. It is the same one if nothing changes.</summary>
    public static BackupAssignment After(BackupAssignment? present, string machine, string target) =>
        present is null ? new(1, machine, target)
        : present.Machine == machine && present.Target == target ? present
        : present.Renewed() with { Machine = machine, Target = target };

    /// <summary>Whether a reader is that of any assignment.</summary>
    public static bool IsOwn(RegisteredReader reader) =>
        reader.Name.StartsWith(ContinuousBackup.NamePrefix + NameStart, StringComparison.Ordinal);

    public string Encode() => $"number {Number}\nmachine {Machine}\ntarget {Target}\nmax-age {MaxAge}"
        + (HistoryId is null ? "" : $"\nhistory-id {Number} {HistoryId}")
        + (NextAge is null ? "" : $"\nnext-age {MaxAgeMs} {NextAge.FromUnixMs} {NextAge.Age}")
        + (Writer is null ? "" : $"\n{WriterField} {Writer}")
        + LaterLines;

    /// <summary>With the id of the machine that stores it, if that is to write.</summary>
    public BackupAssignment StoredBy(MachineRef caller) => this with { Writer = Writer ?? caller.At(Machine) };

    /// <summary>The next assignment, which takes the target as it finds it.</summary>
    public BackupAssignment Renewed() => this with { Number = Number + 1, HistoryId = null };

    /// <summary>The id that its directory must have; null for any. Release 0.6.0 has left it only in the list of readers.</summary>
    public string? RequiredId(IEnumerable<RegisteredReader> readers) => IsOn && !IsBucket ? HistoryId ?? ReaderIn(readers)?.Id : null;

    /// <summary>Its registration. A machine that has lost its files has an older one too.</summary>
    public RegisteredReader? ReaderIn(IEnumerable<RegisteredReader> readers) =>
        readers.Where(reader => reader.Name == ContinuousBackup.NamePrefix + ReaderName).MinBy(static reader => reader.IdleMs);

    /// <summary>The latest time that can be restored from the target; null for none.</summary>
    public long? RestorableUntilMs(IEnumerable<RegisteredReader> readers) =>
        ReaderIn(readers) is { } reader && (IsBucket ? reader.UploadedAtMs : reader.RestorableUntilMs) is > 1 and var ms ? ms : null;

    /// <summary>The registrations of its predecessors, for which nodes that leave would wait in vain.</summary>
    public IEnumerable<RegisteredReader> ReplacedIn(IReadOnlyList<RegisteredReader> readers) =>
        IsOn && ReaderIn(readers) is null ? [] : readers.Where(reader => reader != ReaderIn(readers)
            && (!IsOn || reader.IdleMs > SilenceMs || RestorableUntilMs(readers) is not null)
            && reader.Name.Split(ContinuousBackup.NamePrefix + NameStart) is ["", var digits] && InfoFields.NumberIn(digits) <= Number);

    // Each of these lines repeats the value that it belongs to, since an earlier release may have changed that and kept the line.
    private BackupAssignment With(string line) => line.Split(' ', 4) switch
    {
        ["history-id", var number, var id] => number == $"{Number}" ? this with { HistoryId = id } : this,
        ["next-age", var before, var digits, var age] when InfoFields.NumberIn(digits) is { } fromMs =>
            before == $"{MaxAgeMs}" ? this with { NextAge = new PendingAge(age, fromMs) } : this,
        [WriterField, var writer] => this with { Writer = MachineRef.Parse(writer) },
        _ => this with { LaterLines = $"{LaterLines}\n{line}" },
    };
}
