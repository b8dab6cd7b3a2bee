using System.IO;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Keeps a drain from leaving history behind that only its machine has.</summary>
internal static class UploadBacklog
{
    private const int LookEveryMs = 1000, FailureMs = 15_000;

    /// <summary>
    /// Waits while the machine catches up with its uploads. If those keep failing, it needs <see cref="Consent"/>, and returns what the
    /// operator has to do afterwards; otherwise null.
    /// </summary>
    public static string? Await(CommandLine line, NodeSession node, string address)
    {
        // The successor reads the rest from the nodes' logs. An idle backup is uploaded only once a minute.
        long recentUnixMs = Ambient.UnixMs - ChangeFindings.UploadToleranceMs;
        (string Folder, string Failure)[] backlog = Ask(line.Machine, node, address, recentUnixMs);
        if (backlog.Length > 0) line.Print($"Waiting until {address} has uploaded its part of the backup. The drain begins after that.");
        for (long healthyAtMs = Ambient.NowMs; backlog.Length > 0 && Ambient.NowMs - healthyAtMs <= FailureMs;)
        {
            if (backlog.Any(static spool => spool.Failure.Length == 0)) healthyAtMs = Ambient.NowMs;
            Ambient.Sleep(LookEveryMs);
            backlog = Ask(line.Machine, node, address, recentUnixMs);
        }

        if (backlog.Length == 0) return null;
        Consent.Require(line, [.. backlog.Select(spool =>
            $"{spool.Folder} on {address} has history that its bucket lacks, and the drain ends its upload. {spool.Failure}")]);
        return $"First copy {string.Join(" and ", backlog.Select(static spool => spool.Folder))} to another machine, and there move it "
            + "into the directory 'backup' beside machine.conf, with the same owner. That machine then uploads the history.";
    }

    private static (string, string)[] Ask(MachineDirectory machine, NodeSession node, string address, long recentUnixMs)
    {
        string[] reply;
        try
        {
            reply = Peers.Call(machine, machine.Settings.ServiceAt(address), BackupRequests.Backlog);
        }
        catch (MachineException)
        {
            // The drain itself deals with a silent machine, and release 0.6.0 cannot tell.
            return [];
        }

        if (reply.Length == 0) return [];
        BackupAssignment? present = BackupAssignment.Parse(node.Known(BackupAssignment.Entry));
        bool isCurrent = node.IsStandby() || present?.RestorableUntilMs(node.Readers()) >= recentUnixMs;
        return [.. reply.Chunk(2).Select(static pair => (Folder: pair[0], Failure: pair[^1]))
            .Where(spool => !(Path.GetFileName(spool.Folder) == $"{present?.Number}" && isCurrent && spool.Failure.Length == 0))];
    }
}
