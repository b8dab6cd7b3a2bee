using System;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad backup --now</c> and <c>--prune-until</c>, which leave the assignment as it is.</summary>
internal static class BackupActions
{
    private const int PollEveryMs = 500, SlowMs = 10_000, FailureMs = 30_000, NameBytes = 8;

    public static int TakeSnapshot(CommandLine line)
    {
        using NodeSession node = NodeSession.ToCluster(line.Machine);
        BackupAssignment own = OwnBackup.Require(node);
        if (node.IsStandby()) throw new MachineException("This cluster is a standby. Run this in the region that takes the writes.");
        line.Print($"Taking a snapshot for {own.Place}. It goes on if you interrupt this command.");
        string[] reply = AskWriter(line.Machine, node, BackupRequests.Snapshot, whenSlow: failure => ExplainWait(line, node, failure));
        long unixMs = InfoFields.NumberIn(reply[0]) ?? throw new MachineException($"'{reply[0]}' is no time of a snapshot.");
        line.Report.Add("snapshot", ("unix_ms", unixMs));
        line.Print($"The backup has a snapshot of {TimeText.Of(unixMs)}. "
            + $"Like all history, it stays for {BackupChange.InWords(own.NextAge?.Age ?? own.MaxAge)}.");
        return 0;
    }

    public static int Prune(CommandLine line, string time)
    {
        if (line.Argument is not null)
            throw MachineException.Usage($"{MachineVerbs.PruneUntil} takes no target. It shortens the running backup.");
        using NodeSession node = NodeSession.ToCluster(line.Machine);
        BackupAssignment own = OwnBackup.Require(node);
        if (own.IsBucket) throw new MachineException("The history in a bucket is shortened with --max-age.");
        if (own.Machine != line.Machine.Settings.Address) throw new MachineException($"The backup is in {own.Place}. Run this there.");
        var tool = ToolCall.Of(line, []);
        var folder = new HistoryFolder(own.Target) { RequiredId = own.RequiredId(node.Readers()) };
        return new PruneCommand(tool.Request with { Until = time }, tool.Log, folder) { IsOfService = true }.Run();
    }

    private static void ExplainWait(CommandLine line, NodeSession node, string? failure)
    {
        BackupAssignment own = OwnBackup.Require(node);
        long? untilMs = own.RestorableUntilMs(node.Readers());
        string end = untilMs is { } ms ? $" The backup has nothing after {TimeText.Of(ms)} so far." : "";
        string work = own.IsBucket ? "The snapshot is being written, or the bucket is slow to take it." : "The snapshot is being written.";
        line.Print($"Still waiting.{end} {failure ?? work}");
        if (failure is not null && own.IsBucket)
            line.Print($"If only {own.Machine} fails, another machine takes the backup over within minutes, with a new snapshot.");
    }

    // Only a lasting failure ends the wait. The action is called at most once, with the present failure if there is one.
    internal static string[] AskWriter(MachineDirectory machine, NodeSession node, string request, Action<string?>? whenSlow = null)
    {
        long slowAtMs = Ambient.NowMs + SlowMs;
        string? failure = null;
        string name = Convert.ToHexStringLower(Ambient.RandomBytes(NameBytes));
        for (long healthyAtMs = Ambient.NowMs; ; Ambient.Sleep(PollEveryMs))
        {
            try
            {
                if (Ambient.NowMs >= slowAtMs)
                {
                    slowAtMs = long.MaxValue;
                    whenSlow?.Invoke(failure);
                }

                Endpoint service = machine.Settings.ServiceAt(OwnBackup.Require(node).Machine);
                if (Peers.Call(machine, service, request, name) is [_, ..] result) return result;
                (healthyAtMs, failure) = (Ambient.NowMs, null);
            }
            catch (MachineException e)
            {
                failure = e.Message;
                if (Ambient.NowMs - healthyAtMs > FailureMs) throw new MachineException($"It has not finished: {e.Message}");
            }
        }
    }
}
