using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Machines;

/// <summary>Keeps a drain from leaving history behind that only its machine has.</summary>
internal static class UploadBacklog
{
    private const int PollEveryMs = 1000, FailureMs = 15_000, PatienceMs = 600_000;

    /// <summary>
    /// Waits while the machine catches up with its uploads. If those fail or take too long, it needs <see cref="Consent"/>, and returns
    /// what the operator has to do afterwards; otherwise null.
    /// </summary>
    public static string? Await(CommandLine line, string address)
    {
        // What is written from now on, the successor reads from the nodes' logs.
        long startMs = Ambient.NowMs, endMs = startMs + PatienceMs;
        (string Folder, string Failure)[] backlog = Ask(line.Machine, address, startMs);
        if (backlog.Length > 0) line.Print($"Waiting until {address} has uploaded its part of the backup. The drain begins after that.");
        for (long healthyAtMs = Ambient.NowMs; backlog.Length > 0 && Ambient.NowMs - healthyAtMs <= FailureMs && Ambient.NowMs < endMs;)
        {
            if (backlog.Any(static spool => spool.Failure.Length == 0)) healthyAtMs = Ambient.NowMs;
            Ambient.Sleep(PollEveryMs);
            backlog = Ask(line.Machine, address, startMs);
        }

        if (backlog.Length == 0) return null;
        Consent.Require(line, [.. backlog.Select(spool =>
            $"{spool.Folder} on {address} has history that its bucket lacks, and the drain ends its upload. {spool.Failure}")]);
        return $"First copy {string.Join(" and ", backlog.Select(static spool => spool.Folder))} to another machine, and there move it "
            + "into the directory 'backup' beside machine.conf, with the same owner. That machine then uploads the history.";
    }

    /// <summary>Whether the bucket gets, within a short wait, all that the machine has now.</summary>
    public static bool IsUploaded(MachineDirectory machine, string address)
    {
        long startMs = Ambient.NowMs;
        return Polling.Until(() => Ask(machine, address, startMs).Length == 0, 4 * FailureMs, PollEveryMs);
    }

    private static (string, string)[] Ask(MachineDirectory machine, string address, long startMs)
    {
        try
        {
            string[] reply = Peers.Call(machine, machine.Settings.ServiceAt(address), BackupRequests.Backlog, $"{Ambient.NowMs - startMs}");
            return [.. reply.Chunk(2).Select(static pair => (pair[0], pair[^1]))];
        }
        catch (MachineException)
        {
            // The drain itself deals with a silent machine, and release 0.6.0 cannot tell.
            return [];
        }
    }
}
