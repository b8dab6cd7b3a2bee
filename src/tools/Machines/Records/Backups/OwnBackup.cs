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

    /// <summary>The stored key and login. A login in the operator's shell would prove nothing about the machines'.</summary>
    public static BucketOptions AccessTo(BackupAssignment own, MachineDirectory machine, CommandText commands)
    {
        if (!own.IsBucket) return new();
        BucketOptions stored = BackupTarget.StoredOptions(machine) ?? throw new MachineException(
            $"This machine lacks the credentials for the bucket. Run: {commands.ForMachine("backup", commands.Quoted(own.Target)).Text}");
        return stored with { Chain = machine.Settings.Cluster };
    }

    /// <summary>The cluster's own backup must also be the right one, and current.</summary>
    public static RestoreRehearsal RehearsalOf(BackupAssignment own, NodeSession node, ClusterLog log) => new(log)
    {
        RequiredId = own.RequiredId(node.Readers()),
        RequiredUnixMs = node.IsStandby() ? 0 : Ambient.UnixMs - ChangeFindings.UploadToleranceMs,
    };
}
