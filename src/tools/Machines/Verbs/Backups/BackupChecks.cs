using System;
using System.IO;
using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad backup --check</c>. For the cluster's own backup, it stores or deletes the <see cref="FailedCheck"/>.</summary>
internal static class BackupChecks
{
    public static int Run(CommandLine line)
    {
        if (line.Argument is not { } place) return CheckOwn(line, line.Value("--key-file"));
        ClusterLog log = line.Log(line.Commands);
        return Rehearse(new RestoreRehearsal(log), place, RestoreVerb.AccessTo(place, line), log) is null ? 0 : 1;
    }

    /// <summary>With <c>--all</c>. Only the latest time decides what is stored, since no new snapshot mends older history.</summary>
    public static int RunOnAll(CommandLine line)
    {
        int exitCode = BackupListing.CheckAll(line);
        if (line.Argument is not null) return exitCode;
        using NodeSession node = NodeSession.ToCluster(line.Machine);
        BackupAssignment own = OwnBackup.Require(node);
        string? earlier = node.Known(FailedCheck.Entry);
        if ((exitCode == 0 && earlier is null) || !HasStoredKeys(line.Machine, line.Value("--key-file"))) return exitCode;
        Store(line, node, own, earlier, () => OwnBackup.RehearsalOf(own, node, ClusterLog.Quiet(line.Commands))
            .Check(own.Target, OwnBackup.AccessTo(own, line.Machine, line.Commands)));
        return exitCode;
    }

    /// <summary>Keeps <c>hexad backup TARGET</c> from reporting success while the last check of that target has failed.</summary>
    public static void RequirePass(CommandLine line, NodeSession node, BackupAssignment own)
    {
        if (FailedCheck.Of(own, node.Known(FailedCheck.Entry)) is not { } failure) return;
        line.Print($"The backup has failed its last check: {failure.Reason}");
        if (BackupActions.TakeSnapshot(line) != 0 || CheckOwn(line, keyFile: null) != 0)
            throw new MachineException("The backup runs, but fails its check even with a new snapshot.");
    }

    private static int CheckOwn(CommandLine line, string? keyFile)
    {
        (MachineDirectory machine, ClusterLog log) = (line.Machine, line.Log(line.Commands));
        using NodeSession node = NodeSession.ToCluster(machine);
        BackupAssignment own = OwnBackup.Require(node);
        if (!node.IsStandby() && own.ReaderIn(node.Readers())?.IdleMs is > BackupAssignment.SilenceMs and var idleMs)
            log.Warn($"*** The backup on {own.Machine} has been silent for {idleMs / 1000} s. See '{line.Typed("status")}'.");
        if (keyFile is not null && !own.IsBucket) throw MachineException.Usage("Only a bucket has a key and a login.");

        string? earlier = node.Known(FailedCheck.Entry);
        BucketOptions stored = OwnBackup.AccessTo(own, machine, line.Commands);
        ClusterError? error = own.IsBucket || own.Machine == machine.Settings.Address
            ? Rehearse(OwnBackup.RehearsalOf(own, node, log), own.Target, stored with { KeyFile = keyFile ?? stored.KeyFile }, log)
            : RehearseAtWriter(line, node, own);
        if (error is null || HasStoredKeys(machine, keyFile)) Store(line, node, own, earlier, () => error);
        return error is null ? 0 : 1;
    }

    private static ClusterError? Rehearse(RestoreRehearsal rehearsal, string place, BucketOptions options, ClusterLog log)
    {
        ClusterError? error = rehearsal.Check(place, options);
        if (error is null && S3Store.IsAddress(place) && RebuildSource.LackOf(rehearsal.Place, options) is { } lack)
            log.Warn($"*** {lack}");
        return error;
    }

    private static ClusterError? RehearseAtWriter(CommandLine line, NodeSession node, BackupAssignment own)
    {
        line.Print($"The backup is in {own.Place}, which checks it now.");
        string[] reply = BackupActions.AskWriter(line.Machine, node, BackupRequests.Check);
        line.Print(reply[^1].TrimEnd());
        if (reply is ["0", var keys, var time, ..])
            line.Report.Results.Add(RestoreRehearsal.ResultOf(InfoFields.NumberIn(keys), InfoFields.NumberIn(time)));
        if (reply[0] == "0") return null;
        var error = ClusterError.Of(reply is [_, var text, ..] ? text : reply[0]);
        line.Report.Errors.Add(error);
        return error;
    }

    // Otherwise a failure may only show that the operator's copy is wrong.
    private static bool HasStoredKeys(MachineDirectory machine, string? keyFile)
    {
        try
        {
            return keyFile is null || KeyRing.Read(keyFile).Includes(KeyRing.Read(machine.SecretFile(BackupTarget.KeySecret)));
        }
        catch (IOException)
        {
            // The check has reported that.
            return false;
        }
    }

    // A pass deletes only the entry from before the check. A check must also work without a quorum, so it keeps its exit code.
    private static void Store(CommandLine line, NodeSession node, BackupAssignment own, string? earlier, Func<ClusterError?> result)
    {
        try
        {
            if (result() is not { } error)
            {
                if (earlier is not null) node.Facts.TrySet(FailedCheck.Entry, earlier, null);
            }
            // A standby's backup begins with its promotion.
            else if (!node.IsStandby())
            {
                node.Facts.Update(FailedCheck.Entry, _ => new FailedCheck(own.Place, Ambient.UnixMs, RetryCount: 0, error.Line).Encode());
                line.Print($"The service takes a new snapshot, and checks it. '{line.Typed("status")}' fails until a check passes.");
            }
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            line.Warn($"The cluster has not stored the result of this check: {e.Message}");
        }
    }
}
