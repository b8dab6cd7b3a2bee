using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Control;

namespace Hexad.Machines;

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

    private const string NameStart = "own:";

    /// <summary>What later releases have added, each line after a line break. A takeover keeps it.</summary>
    public string LaterLines { get; private init; } = "";

    public bool IsOn => Target != Off;

    public bool IsBucket => S3Store.IsAddress(Target);

    /// <summary>See <see cref="ContinuousBackup.Name"/>.</summary>
    public string ReaderName => $"{NameStart}{Number}";

    /// <summary>Null for null. Later releases may add lines.</summary>
    public static BackupAssignment? Parse(string? text) => text?.Split('\n').Select(static line => line.Split(' ', 2)).ToArray() switch
    {
        null => null,
        [["number", var digits], ["machine", var machine], ["target", var target], ["max-age", var age], .. var later]
            when InfoFields.NumberIn(digits) is { } number => new BackupAssignment(number, machine, target, age)
            {
                LaterLines = string.Concat(later.Select(static words => "\n" + string.Join(' ', words))),
            },
        _ => throw new MachineException($"The entry {Entry} of CLUSTER FACTS is damaged. Delete it, and set the backup up again."),
    };

    /// <summary>What follows an assignment, or none. It is the same one if nothing changes.</summary>
    public static BackupAssignment After(BackupAssignment? present, string machine, string target) =>
        present is null ? new(1, machine, target)
        : present.Machine == machine && present.Target == target ? present
        : present with { Number = present.Number + 1, Machine = machine, Target = target };

    /// <summary>Whether a reader is that of any assignment.</summary>
    public static bool IsOwn(RegisteredReader reader) =>
        reader.Name.StartsWith(ContinuousBackup.NamePrefix + NameStart, StringComparison.Ordinal);

    public string Encode() => $"number {Number}\nmachine {Machine}\ntarget {Target}\nmax-age {MaxAge}{LaterLines}";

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
}
