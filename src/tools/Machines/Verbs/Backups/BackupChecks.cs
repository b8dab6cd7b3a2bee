using System;
using System.IO;
using System.Linq;
using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad backup --check</c>. For the cluster's own backup, it stores or deletes the <see cref="FailedCheck"/>.</summary>
internal static class BackupChecks
{
    public static int Run(CommandLine line, bool readsAll)
    {
        int exitCode = readsAll ? CheckAll(line) : CheckLatest(line);
        if (exitCode == 0 && line.Value("--key-file") is { } file && line.Directory.Exists) NoteCopyOfKeys(line, file);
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

    private static int CheckLatest(CommandLine line)
    {
        if (line.Argument is not { } place) return CheckOwn(line, line.Value("--key-file"));
        ClusterLog log = line.Log(line.Commands);
        int exitCode = Rehearse(new RestoreRehearsal(log), place, RestoreVerb.AccessTo(place, line), log) is null ? 0 : 1;
        Reconcile(line, hasPassed: exitCode == 0);
        return exitCode;
    }

    private static int CheckAll(CommandLine line)
    {
        int exitCode = BackupListing.CheckAll(line);
        if (exitCode == 0 && line.Argument is null) ForgetPastFailures(line);
        Reconcile(line, hasPassed: exitCode == 0);
        return exitCode;
    }

    private static void NoteCopyOfKeys(CommandLine line, string file)
    {
        try
        {
            MachineDirectory machine = line.Machine;
            if (machine.FindSecret(BackupTarget.KeySecret) is null) return;
            string stored = machine.SecretFile(BackupTarget.KeySecret);
            var keys = KeyRing.Read(file);
            if (!keys.Ids.Intersect(KeyRing.Read(stored).Ids).Any()) return;
            using NodeSession node = NodeSession.ToCluster(machine);
            bool isCopy = SavedKeys.IsOutside(file);
            if (isCopy) SavedKeys.Add(node, keys);
            if (SavedKeys.AreComplete(machine, node)) return;
            line.Warn(isCopy ? $"{file} lacks a key of {stored}. Copy that file again."
                : $"{file} would be lost with its machine, so it does not count as a copy of the key.");
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            WarnUnstored(line, e);
        }
    }

    // A check with a place or with --all may have used the shell's login, or have failed on older history, which no new snapshot mends.
    // So if it contradicts what the cluster has stored, the plain check decides.
    private static void Reconcile(CommandLine line, bool hasPassed)
    {
        if (!line.Directory.Exists) return;
        try
        {
            MachineDirectory machine = line.Machine;
            using var node = NodeSession.ForVerb(machine, line.Argument is null ? NodeSession.AllNodesOf(machine) : machine.Nodes);
            if (BackupAssignment.Parse(node.Known(BackupAssignment.Entry)) is not { IsOn: true } own || !Concerns(line, own)) return;
            string? earlier = node.Known(FailedCheck.Entry);
            if (hasPassed == (FailedCheck.Of(own, earlier) is null) || !HasStoredKeys(machine, line.Value("--key-file"))) return;
            Store(line, node, own, earlier, () => OwnBackup.RehearsalOf(own, node, ClusterLog.Quiet(line.Commands))
                .Check(own.Target, OwnBackup.AccessTo(own, machine, line.Commands)));
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            // A place can be checked without a cluster, and a pass leaves at most a finding that the service ends by itself.
            if (!hasPassed) WarnUnstored(line, e);
        }
    }

    private static void ForgetPastFailures(CommandLine line)
    {
        try
        {
            using NodeSession node = NodeSession.ToCluster(line.Machine);
            if (node.Known(PastFailures.Entry) is { } text) node.Facts.TrySet(PastFailures.Entry, text, null);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            WarnUnstored(line, e);
        }
    }

    private static bool Concerns(CommandLine line, BackupAssignment own) => line.Argument is not { } place
        || (S3Store.IsAddress(place) ? BucketCopy.Split(place) is var (prefix, _) && prefix.TrimEnd('/') == own.Target
            : own.Machine == line.Machine.Settings.Address && BackupTarget.Normalize(place) == own.Target);

    private static void WarnUnstored(CommandLine line, Exception cause) =>
        line.Warn($"The cluster has not stored the result of this check: {cause.Message}");

    private static int CheckOwn(CommandLine line, string? keyFile)
    {
        (MachineDirectory machine, ClusterLog log) = (line.Machine, line.Log(line.Commands));
        using NodeSession node = NodeSession.ToCluster(machine);
        BackupAssignment own = OwnBackup.Require(node);
        if (!node.IsStandby() && own.ReaderIn(node.Readers())?.IdleMs is > BackupAssignment.SilenceMs and var idleMs)
            log.Warn($"*** The backup on {own.Machine} has been unresponsive for {idleMs / 1000} s. See '{line.Typed("status")}'.");
        if (keyFile is not null && !own.IsBucket) throw MachineException.Usage("Only a bucket has a key and credentials.");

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
                // An earlier failure stays, or each run of a scheduled check would add a snapshot.
                var failure = FailedCheck.Now(own, retryCount: 0, error.Line);
                string? stored = node.Facts.Update(FailedCheck.Entry, text => FailedCheck.Of(own, text) is null ? failure.Encode() : text);
                if (stored == failure.Encode()) PastFailures.Add(node, failure);
                line.Print($"{(FailedCheck.Of(own, stored) ?? failure).Outlook} '{line.Typed("status")}' fails until a check passes.");
            }
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            WarnUnstored(line, e);
        }
    }
}
