using System;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The cluster's own backup, for requests that need one.</summary>
internal static class OwnBackup
{
    public static BackupAssignment Require(NodeSession node)
    {
        node.RequireCluster();
        return BackupAssignment.Parse(node.Known(BackupAssignment.Entry)) is { IsOn: true } own ? own : throw NoBackup();
    }

    public static MachineException NoBackup() =>
        new("This cluster keeps no backup. To begin one: hexad backup s3://BUCKET/PREFIX", ErrorCode.NoBackup);

    /// <summary>The cluster's own backup must also be the right one, and current.</summary>
    public static RestoreRehearsal RehearsalOf(BackupAssignment own, NodeSession node, ClusterLog log) => new(log)
    {
        RequiredId = own.RequiredId(node.Readers()),
        RequiredUnixMs = node.IsStandby() ? 0 : Ambient.UnixMs - ChangeFindings.UploadToleranceMs,
    };
}
