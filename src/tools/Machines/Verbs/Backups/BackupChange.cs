using System.Collections.Generic;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What <c>hexad backup</c> is asked for. It decides the next assignment, and which protection ends with that.</summary>
/// <param name="Machine">The address of the machine that is to write.</param>
/// <param name="Target">See <see cref="BackupAssignment.Target"/>. Null keeps both the target and its machine.</param>
/// <param name="UnixMs">The time of the command.</param>
internal sealed record BackupChange(string Machine, string? Target, long UnixMs)
{
    /// <summary>How long history stays that only a shorter age would delete.</summary>
    public const long GraceMs = 86_400_000;

    /// <summary>Null keeps the age, or takes a longer <see cref="FoundAge"/>.</summary>
    public string? MaxAge { get; init; }

    /// <summary>Whether a shorter age applies at once.</summary>
    public bool PrunesNow { get; init; }

    /// <summary>The age of a backup that is at a new target already; null for none.</summary>
    public string? FoundAge { get; init; }

    /// <summary>Why the same target no longer leads to the same backup; null if it does.</summary>
    public string? Break { get; init; }

    public BackupAssignment ApplyTo(BackupAssignment? present)
    {
        BackupAssignment next = Target is not null ? BackupAssignment.After(present, Machine, Target)
            : present is { IsOn: true } ? present : throw OwnBackup.NoBackup();
        if (Break is not null) next = next.Renewed();
        string wanted = MaxAge ?? next.NextAge?.Age ?? next.MaxAge;
        if (MaxAge is null && FoundAge is not null && IsShorter(wanted, FoundAge)) wanted = AgeBefore(present)!;
        if (PrunesNow || AgeBefore(present) is not { } before || !IsShorter(wanted, before))
            return next with { MaxAge = wanted, NextAge = null };
        bool isPending = next.NextAge?.Age == wanted && next.MaxAge == before;
        return isPending ? next : next with { MaxAge = before, NextAge = new PendingAge(wanted, UnixMs + GraceMs) };
    }

    /// <summary>The loss of the running backup, if this ends it.</summary>
    public IEnumerable<Loss> EndOf(BackupAssignment? present, CommandLine line)
    {
        BackupAssignment next = ApplyTo(present);
        if (present is not { IsOn: true } || (present.Place == next.Place && Break is null)) yield break;
        string text = $"This ends the backup to {present.Place}. What it has written stays, but it gets no later writes.";
        if (Break is not null) text = $"{Break} {text}";
        if (next is { IsOn: true, IsBucket: false } && next.Target != present.Target)
        {
            text += $" The only backup will be the directory {next.Place}. "
                + $"For one more snapshot in a running backup, use '{line.Typed("backup --now")}'.";
        }

        yield return next.IsOn ? line.Loss(LossCode.BackupEnds, text, BackupCommands.Replace)
            : new Loss(LossCode.BackupEnds, text, BackupAssignment.Off, IsAccepted: true);
    }

    /// <summary>The loss of older history, if this shortens the age. Only the options that ask for that do so.</summary>
    public IEnumerable<Loss> ShorteningOf(BackupAssignment? present, CommandLine line)
    {
        BackupAssignment next = ApplyTo(present);
        if (AgeBefore(present) is not { } before) yield break;
        if (IsShorter(next.MaxAge, before))
        {
            yield return line.Loss(LossCode.HistoryDeleted,
                $"{Shortening(before, next.MaxAge)} Older history is deleted now.", BackupCommands.PruneNow);
        }
        else if (next.NextAge is { } pending && pending != present?.NextAge)
        {
            yield return line.Loss(LossCode.HistoryDeleted,
                $"{Shortening(before, pending.Age)} Older history is deleted in a day, or when its disk is full.", BackupCommands.MaxAge);
        }
    }

    /// <summary>What <c>hexad status</c> says during the time of grace.</summary>
    public static Finding NoteOf(BackupAssignment present, PendingAge next, CommandText commands) =>
        Finding.Note(FindingCode.BackupShortens, "",
            $"From {TimeText.Of(next.FromUnixMs)} on, the backup keeps only {InWords(next.Age)} of history.", "",
            $"To keep {InWords(present.MaxAge)}: "
            + commands.ForMachine("backup", "--max-age", commands.Quoted(present.MaxAge)).If(Precondition.Chosen));

    /// <summary>An age with its unit in full, since 1m is easily meant as a month.</summary>
    public static string InWords(string age)
    {
        long seconds = (TimeText.DurationMsOf(age) ?? 0) / 1000;
        (long count, string unit) = seconds % 86_400 == 0 ? (seconds / 86_400, "day")
            : seconds % 3600 == 0 ? (seconds / 3600, "hour")
            : seconds % 60 == 0 ? (seconds / 60, "minute")
            : (seconds, "second");
        return count == 1 ? $"1 {unit}" : $"{count} {unit}s";
    }

    private static string Shortening(string before, string after) =>
        $"This shortens the history from {InWords(before)} to {InWords(after)}.";

    private static bool IsShorter(string age, string other) => TimeText.DurationMsOf(age) < TimeText.DurationMsOf(other);

    private string? AgeBefore(BackupAssignment? present) =>
        present is null || (FoundAge is not null && IsShorter(present.MaxAge, FoundAge)) ? FoundAge : present.MaxAge;
}
