using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Machines;

/// <summary>Keeps a drain from leaving history behind that only its machine has.</summary>
internal static class UploadBacklog
{
    private const int PollEveryMs = 1000, FailureMs = 15_000, PatienceMs = 600_000;

    public static readonly Flag AcceptGap = new("--accept-gap", "", "Drains a machine even if it has history that its bucket lacks");

    /// <summary>
    /// Waits while the machine catches up with its uploads. If those fail or take too long, it needs <see cref="AcceptGap"/>, and
    /// returns what the operator has to do afterwards; otherwise null.
    /// </summary>
    public static string? Await(CommandLine line, string address)
    {
        // What is written from now on, the successor reads from the nodes' logs.
        long startMs = Ambient.NowMs, endMs = startMs + PatienceMs;
        (string Folder, string Failure)[] backlog = PendingUploads.Ask(line.Machine, address, startMs);
        if (backlog.Length > 0) line.Print($"Waiting until {address} has uploaded its part of the backup. The drain begins after that.");
        for (long healthyAtMs = Ambient.NowMs; backlog.Length > 0 && Ambient.NowMs - healthyAtMs <= FailureMs && Ambient.NowMs < endMs;)
        {
            if (backlog.Any(static spool => spool.Failure.Length == 0)) healthyAtMs = Ambient.NowMs;
            Ambient.Sleep(PollEveryMs);
            backlog = PendingUploads.Ask(line.Machine, address, startMs);
        }

        if (backlog.Length == 0) return null;
        Consent.Require(line, [.. backlog.Select(spool => line.Loss(LossCode.HistoryNotUploaded,
            $"{spool.Folder} on {address} has history that its bucket lacks, and the drain ends its upload. {spool.Failure}", AcceptGap))]);
        return $"First copy {string.Join(" and ", backlog.Select(static spool => spool.Folder))} to another machine, and there move it "
            + "into the directory 'backup' beside machine.conf, with the same owner. That machine then uploads the history.";
    }
}
