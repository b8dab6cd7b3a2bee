using System;
using System.Linq;
using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Sets the machine of a container up, as <c>create</c> and <c>join</c> do. It prints no secret.</summary>
internal sealed class FirstSetup(CommandLine line, ContainerOptions options, string address)
{
    private const int LookEveryMs = 10_000;

    private (string? Reason, long UntilMs) _lastLook;
    private bool _hasBackup;

    private MountedSecrets Secrets => options.Settings.Secrets;

    private string Choice => options.Settings.ExistingBackup;

    private bool IsStandby => line.Has(ContainerOptions.StandbyOf.Name);

    private string Source => line.Value(ContainerOptions.RestoreFrom.Name) ?? options.Cluster.Target ?? BackupAssignment.Off;

    /// <summary>Why no cluster may be formed; null if one may. A backup suggests that a former one has lost all its volumes.</summary>
    public string? WhyNotNow()
    {
        if (options.Settings.RestoreArguments is [var argument, ..]) return WhyNotChosen(argument.Split('=')[0]);
        if (IsStandby && Choice == ContainerOptions.Restore) return WhyNotChosen(ContainerOptions.ExistingBackup.Name);
        if (Choice == ContainerOptions.Ignore) return null;
        if (options.Cluster.Target is not { } target) return null;
        if (Ambient.NowMs >= _lastLook.UntilMs) _lastLook = (Look(target), Ambient.NowMs + LookEveryMs);
        return _lastLook.Reason;
    }

    public void Form()
    {
        if (line.Has("--cache") && options.Cluster.Target is not (null or BackupAssignment.Off))
            throw new MachineException("A cache keeps no change log, which a backup needs.");
        if (Choice == ContainerOptions.Restore && !_hasBackup)
            line.Warn($"There is no backup to restore (--backup is {Source}), so the new cluster has no data.");
        string[] source = _hasBackup ? ArgumentsOfRestore() : line.ArgumentsOf(ContainerOptions.StandbyOf);
        string[] arguments =
        [
            .. options.OwnArguments(address), .. source,
            .. line.ArgumentsOf([.. ContainerOptions.OfNewCluster, ClusterSettings.NodeMemory]),
        ];
        var create = new CommandLine(RunCommand.VerbWith(InitCommand.CreateFlags), arguments, line.Console);
        try
        {
            new InitCommand(create) { Password = Secrets.Password }.SetUp();
        }
        catch (MachineException e) when (_hasBackup)
        {
            throw new MachineException($"{e.Message}\nIn a container, choose the time with {ContainerOptions.RestoreUntil.Name}, and one "
                + $"of several backups with {ContainerOptions.RestoreFrom.Name}.", e.Code);
        }
    }

    public void Join(string token)
    {
        MachineCommand verb = RunCommand.VerbWith(JoinCommand.Flags) with { Argument = "TOKEN" };
        var join = new CommandLine(verb, [token, .. options.OwnArguments(address), Consent.Yes.Name], line.Console);
        new JoinCommand(join) { ChecksPortsOfOthers = false }.SetUp();
    }

    // Whoever names a backup or a time expects data. So the restore is tried, and fails if there is none.
    private string? WhyNotChosen(string flag)
    {
        if (IsStandby) return $"A standby gets its data from its source. Give either {flag} or {ContainerOptions.StandbyOf.Name}.";
        if (Choice != ContainerOptions.Restore)
            return $"All volumes are empty, and {flag} is given. To restore, use {ContainerOptions.ExistingBackup.Name} restore.";
        if (Source == BackupAssignment.Off) return $"{flag} needs a backup. Name it with {ContainerOptions.RestoreFrom.Name}.";
        if (S3Store.IsAddress(Source)) options.Cluster.UseBucketSecrets(Secrets);
        _hasBackup = true;
        return null;
    }

    private string[] ArgumentsOfRestore() =>
    [
        $"{RebuildSource.FromBackup}={Source}",
        .. S3Store.IsAddress(Source) ? [$"--key-file={Secrets.PathOf(MountedSecrets.BackupKeyFile)}"] : (string[])[],
        .. line.Values(ContainerOptions.RestoreUntil.Name).Select(static time => $"--until={time}"),
    ];

    private string? Look(string target)
    {
        if (target == BackupAssignment.Off) return null;
        if (!options.Cluster.HasBucket) BackupTarget.CheckFolder(line.Directory, target);
        try
        {
            _hasBackup = options.Cluster.HasBucket ? HasBackupInBucket(target) : new HistoryFolder(target).HasHistory;
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            return $"No cluster is formed until it is known whether {target} has a backup: {e.Message}";
        }

        string flag = ContainerOptions.ExistingBackup.Name;
        (string proviso, string otherwise) =
            IsStandby ? ($", and without {ContainerOptions.StandbyOf.Name}", "as a standby") : ("", "without data");
        return !_hasBackup || Choice == ContainerOptions.Restore ? null
            : $"All volumes are empty, but {target} has a backup. To restore it, start this container with {flag} "
                + $"{ContainerOptions.Restore}{proviso}. To begin {otherwise}, use {flag} {ContainerOptions.Ignore}.";
    }

    private static bool HasBackupInBucket(string target)
    {
        using IObjectStore store = S3Store.Open(target, Ambient.Variable, false);
        return BucketCopy.IdsIn(store).Any();
    }
}
