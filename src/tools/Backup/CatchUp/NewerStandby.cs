using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Backup;

/// <summary>A standby as the source of a catch-up. It has no log of changes, so its primaries send snapshots.</summary>
public sealed class NewerStandby(Endpoint member, ClusterRequest request, ClusterLog log)
{
    private const int ApplyMs = 60_000;

    /// <summary>Brings a copy to at least a stamp; false after an error, which is printed.</summary>
    public bool CopyTo(SlotMirror mirror, CopyPosition copy, long stamp)
    {
        using IScratchFolder folder = ScratchFolder.Create();
        List<BackupDump> dumps = [];
        return ManagerGuard.HoldSlots(member, request, log, () => Fetch(folder.Root, copy.Era, stamp, dumps) ? 0 : 1) == 0
            && mirror.Run(dumps, replay: null);
    }

    private static bool HasApplied(ClusterNode primary, long era, long stamp) =>
        primary.TryRequest(out Reply reply, out _, "INFO", "standby") && new InfoFields(reply.Text) is var info
        && StandbyStatus.EraOf(info["standby_source_stream"]) == era && info.Number("standby_applied_stamp") >= stamp;

    private bool Fetch(string folder, long era, long stamp, List<BackupDump> dumps)
    {
        using ClusterMap? map = ClusterMap.LoadLiving(member, log, request.Credentials);
        if (map is null) return false;
        if (map.Owners().Contains(null)) return Refuse("A shard of the standby does not respond.");
        foreach (ClusterNode primary in map.Owners().OfType<ClusterNode>().Distinct())
        {
            string file = Path.Combine(folder, $"{primary.Id}.rdb");
            string lack = $"{primary.Address} is no longer a standby with the data of {log.Commands.Time(stamp)}.";
            if (!Polling.Until(() => HasApplied(primary, era, stamp), ApplyMs)) return Refuse(lack);
            if (!Save(primary.Endpoint, file)) return Refuse($"The snapshot of {primary.Address} has not been saved in {folder}.");
            // It may have been promoted, or emptied for a new copy, before the snapshot began.
            if (!HasApplied(primary, era, stamp)) return Refuse(lack);
            dumps.Add(new BackupDump(file, 0, primary.Slots));
        }

        return true;
    }

    private bool Save(Endpoint primary, string file)
    {
        using ClusterNode? node = ClusterNode.Connect(primary, log, request.Credentials);
        node?.SetTimeout(request.TimeoutMs);
        return node is not null && new ReplicationStream(node.Connection, log.Console) { IsPrivate = true }.SaveDump(file) == 0;
    }

    private bool Refuse(string reason)
    {
        log.Fail(reason);
        return false;
    }
}
