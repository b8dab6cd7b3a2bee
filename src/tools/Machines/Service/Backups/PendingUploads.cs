using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Machines;

/// <summary>Asks a machine for the history that it has not uploaded to its bucket yet.</summary>
internal static class PendingUploads
{
    private const int PollEveryMs = 1000, TimeoutMs = 60_000;

    /// <summary>Whether the bucket gets, within a short wait, all that the machine has now.</summary>
    public static bool IsUploaded(MachineDirectory machine, string address)
    {
        long startMs = Ambient.NowMs;
        return Polling.Until(() => Ask(machine, address, startMs).Length == 0, TimeoutMs, PollEveryMs);
    }

    public static (string Folder, string Failure)[] Ask(MachineDirectory machine, string address, long startMs)
    {
        try
        {
            string[] reply = Peers.Call(machine, machine.Settings.ServiceAt(address), BackupRequests.Backlog, $"{Ambient.NowMs - startMs}");
            return [.. reply.Chunk(2).Select(static pair => (pair[0], pair[^1]))];
        }
        catch (MachineException)
        {
            // The drain itself deals with a silent machine.
            return [];
        }
    }
}
