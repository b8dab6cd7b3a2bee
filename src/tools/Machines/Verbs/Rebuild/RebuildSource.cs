using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;

using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The backup that <c>create --from-backup</c> names. It is only read, and decides on settings, secrets and the plan.</summary>
internal sealed class RebuildSource
{
    public const string FromBackup = "--from-backup";

    private const string KeyFile = "--key-file", Until = "--until", BeforeFlush = "--before-flush";

    public static readonly Flag[] Flags =
    [
        new(FromBackup, "URL|DIR", "Builds the cluster of a backup again, with its data, users, password and CA"),
        new(KeyFile, "FILE", "The key of that backup's bucket"),
        BucketSetup.InstanceRole,
        new(Until, "TIME", "Takes that backup's data just before this time (default: latest)"),
        new(BeforeFlush, "", "Takes its data just before the last flush"),
    ];

    private readonly CommandLine _line;
    private readonly InspectedBackup _observation;
    private readonly Dictionary<string, string> _bucketSecrets = [];
    private readonly Blueprint? _blueprint;

    // Why the logins in the history may be stolen or revoked ones; null if nothing suggests that.
    private readonly string? _doubt;

    private RebuildSource(CommandLine line, string place)
    {
        _line = line;
        BucketOptions bucket = new();
        if (S3Store.IsAddress(place)) (bucket, _bucketSecrets) = LogIn(line);
        else RequireReadableFolder(line, place);
        var request = new ClusterRequest
        {
            Command = "restore",
            Bucket = bucket with { CommandFor = address => line.Typed($"{line.Verb} {line.FlagsWith(FromBackup, address)}") },
            DefaultsToLatest = true,
            Until = line.Value(Until),
            BeforeFlush = line.Has(BeforeFlush),
        };
        var log = new ClusterLog(line.Console, line.Commands);
        _observation = new WholeRestore(request, log).Observe(place) ?? throw new MachineException("Settle that, and run it again.");
        if (S3Store.IsAddress(place)) (_blueprint, _doubt) = ReadBlueprint(_observation.Point.Place, bucket);
    }

    private bool HasPassword => _blueprint?.Secrets.ContainsKey(MachineSecrets.Password) == true;

    private bool PrecedesDivision => _observation.DataUnixMs < _blueprint?.DivisionUnixMs;

    /// <summary>Null if the command line names none.</summary>
    public static RebuildSource? Read(CommandLine line) => PlaceIn(line) is { } place ? new RebuildSource(line, place) : null;

    /// <summary>Checks the flags. A repeated command must ask for the same data as the first.</summary>
    public static void CheckFlags(CommandLine line)
    {
        if (!line.Has(FromBackup))
        {
            if (Array.Find(Flags, flag => line.Has(flag.Name)) is { } lone) throw new MachineException($"{lone.Name} needs {FromBackup}.");
            return;
        }

        if (Array.Find(["--backup", "--standby-of", "--cache"], line.Has) is { } other)
            throw new MachineException($"{FromBackup} takes no {other}. 'hexad backup' begins a backup once the cluster is whole.");
        if (line.Directory.Exists && Origin.Of(line.Directory)?.Request != RequestIn(line))
        {
            throw new MachineException("This machine is set up already, and not from that backup and time. Name another directory with "
                + $"--dir, or see '{line.Typed("restore --help")}'.");
        }
    }

    /// <summary>What keeps one backup in a bucket from bringing the service back with these keys; null if nothing does.</summary>
    public static string? LackOf(string address, BucketOptions bucket)
    {
        (Blueprint? blueprint, string? doubt) = ReadBlueprint(address, bucket);
        if (blueprint?.Secrets.ContainsKey(MachineSecrets.Password) == true) return null;
        return $"'hexad create {FromBackup}' would not restore {(blueprint is null ? "the shape, " : "")}the certificate authority and "
            + $"secrets/password. {doubt ?? $"A running cluster adds them with 'hexad backup {BucketCopy.Split(address).Prefix}'."}";
    }

    /// <summary>The settings of the former cluster, for a new one; null if the backup lacks them.</summary>
    public MachineSettings? ShapeFor(string cluster, string address)
    {
        if (_blueprint is null) return null;
        var latest = MachineSettings.Parse(_blueprint.Shape, "The backup");
        return latest with
        {
            IsDivided = latest.IsDivided && !PrecedesDivision,
            NodeMemoryBytes = PrecedesDivision && _blueprint.UndividedNodeBytes is > 0 and long bytes ? bytes : latest.NodeMemoryBytes,
            Cluster = cluster,
            Address = address,
            HostNames = _blueprint.HostNames,
            Zone = "",
            StandbyOf = "",
        };
    }

    /// <summary>Replaces new secrets with those of the backup.</summary>
    public void AddSecrets(Dictionary<string, string> secrets, string cluster)
    {
        foreach ((string name, string text) in _bucketSecrets.Concat(_blueprint is null ? [] : SavedSecrets.In(_blueprint)))
        {
            bool isGiven = name == MachineSecrets.OwnAuthority && secrets.ContainsKey(name);
            if (!isGiven) secrets[name] = text;
        }

        // Cluster clients use the ordinary ports, which cannot be closed. The restored users end this.
        if (HasPassword) RevokedPasswords.Withhold(secrets, SavedSecrets.Passwords);
        (string place, string? position) = _observation.Point;
        string target = position is null ? "" : S3Store.IsAddress(place) ? BucketCopy.Split(place).Prefix : place;
        secrets[Origin.Secret] = new Origin(RequestIn(_line), target, _blueprint?.MaxAge ?? "").Encode(cluster);
    }

    public RebuildPlan PlanFor(MachineSettings settings)
    {
        int count = settings.StartsAlone ? 1 : ClusterGoal.FewestMachines;
        while (!settings.IsUndivided && count < _blueprint?.MachineCount && CapacityOf(settings, count) < _blueprint.DataBytes) count++;
        return new RebuildPlan
        {
            Point = _observation.Point,
            MachineCount = count,
            Settings = NewestSettings(),
            HasNewPassword = !HasPassword,
            Ports = _blueprint?.Ports ?? "",
            Remarks = [.. Remarks(settings, count), .. Omissions().Select(static what => $"Not restored: {what}.")],
        };
    }

    private static string? PlaceIn(CommandLine line) => line.Value(FromBackup) is not { } typed ? null
        : S3Store.IsAddress(typed) ? typed.TrimEnd('/') : Path.TrimEndingDirectorySeparator(Path.GetFullPath(typed));

    private static string RequestIn(CommandLine line) => $"{PlaceIn(line)} {(line.Has(BeforeFlush) ? BeforeFlush : line.Value(Until))}";

    private static (BucketOptions, Dictionary<string, string>) LogIn(CommandLine line)
    {
        string keyFile = line.Value(KeyFile) ?? throw new MachineException($"A backup in a bucket needs its key: {KeyFile} FILE");
        KeyRing.Read(keyFile);
        Dictionary<string, string> secrets = BackupTarget.LoginInEnvironment(line.Has(BucketSetup.InstanceRole.Name));
        string login = secrets.GetValueOrDefault(BackupTarget.LoginSecret) ?? throw BackupTarget.MissingLogin();
        secrets[BackupTarget.KeySecret] = Files.ReadAllText(keyFile);
        return (BackupTarget.OptionsOf(login) with { KeyFile = keyFile }, secrets);
    }

    private static void RequireReadableFolder(CommandLine line, string place)
    {
        if (line.Has(KeyFile) || line.Has(BucketSetup.InstanceRole.Name))
            throw new MachineException("Only a bucket has a key and credentials.");
        if (SystemdUnit.Manages(line.Directory) && !(BackupTarget.IsInPackageFolder(place) && ServiceUser.CanRead(place)))
            throw new MachineException($"The service restores the backup. Put it below {BackupTarget.PackageFolder}, for the user hexad.");
    }

    private static (Blueprint?, string? Doubt) ReadBlueprint(string address, BucketOptions bucket)
    {
        (string prefix, string? id) = BucketCopy.Split(address);
        using IObjectStore store = S3Store.Open(prefix, bucket.Variables ?? Ambient.Variable, bucket.UsesInstanceRole);
        var objects = new Envelope(store, KeyRing.Read(bucket.KeyFile!));
        try
        {
            BucketCopy copy = BucketCopy.Open(objects, id!) ?? throw new MachineException($"{address} has just been deleted.");
            Blueprint? blueprint = copy.Summary.Link is { } link ? Blueprint.Read(objects, link.Chain) : null;
            return (blueprint, NewestKey.HasWrittenEndOf(objects, copy) ? null : "An older key has written the backup's end.");
        }
        catch (InvalidDataException e)
        {
            return (null, e.Message);
        }
    }

    private static long CapacityOf(MachineSettings settings, int machineCount)
    {
        ClusterGoal goal = MachineSetup.GoalOf(settings, Enumerable.Repeat(settings.Address, machineCount));
        return ClusterGoal.BytesThatFit(goal.ShardsFor(goal.Machines), settings.NodeMemoryBytes);
    }

    // The history is ahead if the blueprint's last upload has failed.
    private byte[]? NewestSettings()
    {
        bool trustsHistory = _doubt is null && _blueprint?.Secrets.ContainsKey(TheftRecord.Name) != true;
        return trustsHistory && _observation.SettingsUnixMs >= (_blueprint?.SavedUnixMs ?? 0)
            ? _observation.Settings : _blueprint?.Settings;
    }

    private IEnumerable<string> Remarks(MachineSettings settings, int machineCount)
    {
        yield return settings.StartsAlone ? $"Its data is from {_observation.Point.Place}."
            : $"It then restores {_observation.Point.Place}, and admits clients when it is whole.";
        yield return $"It writes nothing to that backup. '{_line.Typed("status")}' will print the command that begins its own.";
        yield return "No backup has the options of single nodes, as in node.conf, or the limits of the change log.";
        if (HasPassword) yield return "The applications keep their password and ca.crt.";
        if (_doubt is not null) yield return $"Warning: {_doubt} Logins count only under the newest key, since others may be stolen.";
        if (_blueprint is null) yield break;
        if (PrecedesDivision) yield return "It is a single shard, since that time precedes the resharding and its key groups.";
        if (_blueprint.HostNames.Count > 0) yield return $"It keeps the host names {string.Join(", ", _blueprint.HostNames)}";
        if (_blueprint.MachineCount > machineCount) yield return $"It had {_blueprint.MachineCount} machines. More can join afterwards.";
        if (ShapeFor(settings.Cluster, settings.Address) is { } former
            && former.NodeMemoryBytes * former.NodeCount > settings.NodeMemoryBytes * settings.NodeCount)
            yield return $"Its machines had {NewMachine.Nodes(former)}, which is more. '{_line.Typed("scale")}' will show how to grow.";
        if (CapacityOf(settings, machineCount) is var capacity && capacity < _blueprint.DataBytes)
        {
            yield return $"Warning: The latest data takes {SizeText.Of(_blueprint.DataBytes)}, and {machineCount} such machines are "
                + $"meant for {SizeText.Of(capacity)}. The restore stops if it does not fit.";
        }
    }

    private IEnumerable<string> Omissions()
    {
        if (_blueprint is null)
        {
            yield return "the shape, ports, host names and common.conf. They follow the options of this command";
            yield return "any zones, certificates of your own, and links to other regions";
        }

        if (!HasPassword) yield return "the certificate authority and secrets/password, which are new. Clients need the new ca.crt";
        if (NewestSettings() is null) yield return "the users and options";
        foreach (string omission in _blueprint?.Omissions ?? []) yield return omission;
    }
}
