using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>A failed check of the cluster's own backup. It is an entry of the shared document until a later check passes.</summary>
/// <param name="Place">The <see cref="BackupAssignment.Place"/>. So it outlasts a takeover, and does not concern a new target.</param>
/// <param name="UnixMs">When the check has ended.</param>
/// <param name="RetryCount">The number of checks that the service has made in vain after its new snapshot.</param>
/// <param name="Reason">The error, in one line.</param>
internal sealed record FailedCheck(string Place, long UnixMs, long RetryCount, string Reason)
{
    public const string Entry = "manager-failed-check";

    private const int MaxReasonLength = 1000;

    public string Outlook =>
        RetryCount == 0 ? "The service takes a new snapshot, and checks it." : "A new snapshot has not helped, so fix that cause.";

    /// <summary>The machine in <see cref="Place"/>; null for a bucket.</summary>
    private MachineRef? Writer { get; init; }

    /// <summary>A check that has just failed.</summary>
    public static FailedCheck Now(BackupAssignment backup, long retryCount, string reason) =>
        new(backup.Place, Ambient.UnixMs, retryCount, reason) { Writer = backup.IsBucket ? null : backup.Writer };

    /// <summary>The failure that an entry has for a backup; null if it has none. Later releases may add lines.</summary>
    public static FailedCheck? Of(BackupAssignment? backup, string? text) =>
        text?.Split('\n').Select(static line => line.Split(' ', 2)).ToArray()
            is [["place", var place], ["time", var time], ["retries", var retries], ["reason", var reason], ..] && place == backup?.Place
            ? new(place, InfoFields.NumberIn(time) ?? 0, InfoFields.NumberIn(retries) ?? 0, reason) : null;

    public string Encode() => $"place {Place}\ntime {UnixMs}\nretries {RetryCount}\n"
        + $"reason {string.Concat(Reason.ReplaceLineEndings(" ").Take(MaxReasonLength))}"
        + (Writer is null ? "" : $"\n{MachineRef.Prefix}place {Writer}");

    public Finding ToFinding(CommandText commands) =>
        Finding.Risk(FindingCode.BackupCheckFailed, "", $"The backup has failed its check at {TimeText.Of(UnixMs)}.", Reason,
            RetryCount == 0 ? $"{Outlook} To check again: " + commands.ForMachine("backup", "--check").If(Precondition.Chosen)
            : $"{Outlook} Then take another with '" + commands.ForMachine("backup", "--now").If(Precondition.Chosen)
                + "', and check it: " + commands.ForMachine("backup", "--check").If(Precondition.Chosen));
}
