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

    private MountedSecrets Secrets => options.Settings.Secrets;

    private string Choice => options.Settings.ExistingBackup;

    private bool Restores => Choice == ContainerOptions.Restore;

    private bool IsStandby => line.Has(ContainerOptions.StandbyOf.Name);

    private string Source => line.Value(ContainerOptions.RestoreFrom.Name) ?? options.Cluster.Target ?? BackupAssignment.Off;

    /// <summary>Why no cluster may be formed; null if one may. A backup suggests that a former one has lost all its volumes.</summary>
    public string? WhyNotNow()
    {
        string? flag = options.Settings.RestoreArguments is [var argument, ..] ? argument.Split('=')[0]
            : Restores ? ContainerOptions.ExistingBackup.Name : null;
        if (flag is not null && WhyNotChosen(flag) is { } reason) return reason;
        if (Ambient.NowMs >= _lastLook.UntilMs) _lastLook = (Look(), Ambient.NowMs + LookEveryMs);
        return _lastLook.Reason;
    }

    public void Form()
    {
        if (line.Has("--cache") && options.Cluster.Target is not (null or BackupAssignment.Off))
            throw new MachineException("A cache keeps no change log, which a backup needs.");
        string[] source = Restores ? ArgumentsOfRestore() : line.ArgumentsOf(ContainerOptions.StandbyOf);
        string[] arguments =
        [
            .. options.OwnArguments(address), .. source,
            .. line.ArgumentsOf(ContainerOptions.OfNewCluster),
            .. options.Cluster.NodeBytes is { } bytes ? (string[])[$"{ClusterSettings.NodeMemory.Name}={bytes}"] : [],
        ];
        var create = new CommandLine(RunCommand.VerbWith(InitCommand.CreateFlags), arguments, line.Console);
        try
        {
            new InitCommand(create) { Password = Secrets.Password }.SetUp();
        }
        catch (MachineException e) when (Restores)
        {
            throw new MachineException($"{e.Message}\nIn a container, choose the time with {ContainerOptions.RestoreUntil.Name}, and one "
                + $"of several backups with {ContainerOptions.RestoreFrom.Name}.", e.Code);
        }
    }

    public void Join(string token)
    {
        MachineCommand verb = RunCommand.VerbWith(JoinCommand.Flags) with { Argument = "TOKEN" };
        string[] arguments = [token, .. options.OwnArguments(address), .. line.ArgumentsOf(Consent.Yes)];
        var join = new CommandLine(verb, arguments, line.Console) { Outer = line };
        new JoinCommand(join) { ChecksPortsOfOthers = false }.SetUp();
    }

    // Whoever asks for a restore expects data, so no cluster is formed without it.
    private string? WhyNotChosen(string flag)
    {
        if (IsStandby) return $"A standby gets its data from its source. Give either {flag} or {ContainerOptions.StandbyOf.Name}.";
        if (!Restores)
            return $"All volumes are empty, and {flag} is given. To restore, use {ContainerOptions.ExistingBackup.Name} restore.";
        if (Source == BackupAssignment.Off) return $"{flag} needs a backup. Name it with {ContainerOptions.RestoreFrom.Name}.";
        if (S3Store.IsAddress(Source)) options.Cluster.UseBucketSecrets(Secrets);
        return null;
    }

    private string[] ArgumentsOfRestore() =>
    [
        $"{RebuildSource.FromBackup}={Source}",
        .. S3Store.IsAddress(Source) ? [$"--key-file={Secrets.PathOf(MountedSecrets.BackupKeyFile)}"] : (string[])[],
        .. line.Values(ContainerOptions.RestoreUntil.Name).Select(static time => $"--until={time}"),
    ];

    private string? Look()
    {
        string target = options.Cluster.Target ?? BackupAssignment.Off;
        if (target != BackupAssignment.Off && !options.Cluster.HasBucket) BackupTarget.CheckFolder(line.Directory, target);
        // The former cluster may have gone on in the place from which it was restored.
        string named = S3Store.IsAddress(Source) ? BucketCopy.Split(Source).Prefix : Source;
        foreach (string place in ((string[])[target, named]).Except([BackupAssignment.Off]))
        {
            try
            {
                if (ObstacleIn(place) is { } obstacle) return obstacle;
            }
            catch (Exception e) when (MachineException.IsExpected(e))
            {
                return $"No cluster is formed until it is known whether {place} has a backup: {e.Message}";
            }
        }

        return null;
    }

    private string? ObstacleIn(string place)
    {
        using IObjectStore? bucket = S3Store.IsAddress(place) ? S3Store.Open(place, Ambient.Variable, false) : null;
        string flag = ContainerOptions.ExistingBackup.Name;
        if (bucket is null ? !new HistoryFolder(place).HasHistory : !BucketCopy.IdsIn(bucket).Any())
        {
            // The restore itself refuses a backup that is named and missing.
            return !Restores || line.Has(ContainerOptions.RestoreFrom.Name) ? null
                : $"There is no backup to restore in {place}. Correct that address. To begin without data, remove {flag}.";
        }

        if (UsedChoice.Of(options.Settings) is { } choice)
        {
            UsedChoice unused = choice;
            while (bucket is null ? unused.IsIn(place) : unused.IsIn(bucket)) unused = unused with { Repetition = unused.Repetition + 1 };
            return unused == choice ? null
                : $"All volumes are empty, and a former cluster has had {choice.Options} already. It has written newer data to {place}. "
                    + $"To restore that, give only {flag} {ContainerOptions.Restore}. To pass over it, use "
                    + $"{ContainerOptions.RepeatChoice.Name} {unused.Repetition}.";
        }

        (string proviso, string otherwise) =
            IsStandby ? ($", and without {ContainerOptions.StandbyOf.Name}", "as a standby") : ("", "without data");
        return Restores ? null
            : $"All volumes are empty, but {place} has a backup. To restore it, start this container with {flag} "
                + $"{ContainerOptions.Restore}{proviso}. To begin {otherwise}, use {flag} {ContainerOptions.Ignore}.";
    }
}
