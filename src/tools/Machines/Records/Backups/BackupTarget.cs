using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;

using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Machines;

/// <summary>Checks the place of the cluster's own backup, and keeps the key and login of a bucket among the machines' secrets.</summary>
internal static class BackupTarget
{
    /// <summary>The name of the cluster and the assignment that <c>create</c> was asked for, until there is a shared document.</summary>
    public const string FirstSecret = "first-backup";

    public const string KeySecret = "backup.key", LoginSecret = "bucket-login", AuthoritySecret = "bucket-ca.crt";
    public const string Kinds = "A backup goes to a directory, or to s3://BUCKET/PREFIX.";
    public const int KeyBytes = 32;

    /// <summary>The package's service can write there.</summary>
    public const string PackageFolder = "/var/backups/hexad";

    private const string BundleVariable = "AWS_CA_BUNDLE", InstanceRole = "instance-role";

    // systemd gives the service its own /tmp, /var/tmp and /run/hexad, and deletes them whenever it stops.
    private static readonly string[] TemporaryFolders = ["/tmp", "/var/tmp", "/run", "/var/run", "/dev"];

    private static readonly string[] Variables =
    [
        "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_REGION", "AWS_DEFAULT_REGION", "AWS_ENDPOINT_URL",
        "AWS_ENDPOINT_URL_S3",
    ];

    /// <summary>The form in which a target is stored.</summary>
    public static string Normalize(string typed) => typed switch
    {
        _ when ResembledBucket(typed) is { } meant => throw new MachineException($"{Kinds} Did you mean {Invocation.Word(meant)}?"),
        _ when typed.Length == 0 || typed.Any(char.IsControl) || (typed.Contains("://") && !S3Store.IsAddress(typed)) =>
            throw new MachineException(Kinds),
        BackupAssignment.Off => typed,
        _ when !S3Store.IsAddress(typed) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(typed)),
        _ when BucketCopy.Split(typed) is (var prefix, not null) =>
            throw new MachineException($"{typed} ends with the id of one backup. Use {prefix}"),
        _ => typed.TrimEnd('/'),
    };

    /// <summary>The address that was probably meant by the name of a directory; null if it resembles none.</summary>
    public static string? ResembledBucket(string typed) =>
        typed is ['s' or 'S', '3', ':', ..] or ['s' or 'S', '3', '/', '/', ..] && !S3Store.IsAddress(typed)
            ? $"s3://{typed["s3:".Length..].TrimStart('/')}" : null;

    /// <summary>Checks the target of <c>create</c>, and returns the secrets for it.</summary>
    public static Dictionary<string, string> ForInit(MachineDirectory machine, string typed, Action<string> print)
    {
        var first = BackupAssignment.After(null, machine.Settings.Address, Normalize(typed));
        if (first is { IsOn: true, IsBucket: false })
        {
            // The service has fewer rights than this command, and cannot be asked yet.
            if (SystemdUnit.Manages(machine) && !IsInPackageFolder(first.Target))
            {
                throw new MachineException($"The service can write below {PackageFolder}. For another directory, add it to the unit's "
                    + "ReadWritePaths, and use 'hexad backup' once the cluster is set up.");
            }

            CheckFolder(machine, first.Target);
        }

        Dictionary<string, string> secrets = first.IsBucket ? CheckBucket(machine, first.Target, null, usesInstanceRole: false, print) : [];
        secrets[FirstSecret] = $"{machine.Settings.Cluster}\n{first.Encode()}";
        return secrets;
    }

    /// <summary>The assignment of <c>create</c>. A standby has the secrets of its source, but not its backup.</summary>
    public static BackupAssignment? FirstOf(MachineDirectory machine) =>
        machine.FindSecret(FirstSecret)?.Split('\n', 2) is [var cluster, var text] && cluster == machine.Settings.Cluster
            ? BackupAssignment.Parse(text) : null;

    public static string KeyNotice(MachineDirectory machine) =>
        $"Copy {machine.SecretFile(KeySecret)} to a safe place outside the cluster. Nothing can be restored from the bucket without it.";

    /// <summary>Throws unless this process can write a continuous backup there. It leaves nothing behind.</summary>
    public static void CheckFolder(MachineDirectory machine, string path)
    {
        if (IsWithin(path, machine.Root))
            throw new MachineException($"The backup must be outside {machine.Root}, since it would be lost with that directory.");
        bool isPackaged = machine.Root == MachineDirectory.PackagePath;
        if (isPackaged && TemporaryFolders.Any(folder => IsWithin(path, folder)))
            throw new MachineException($"{path} is temporary, so a restart would delete the backup. Use {PackageFolder}.");
        try
        {
            if (Files.Exists(path) || (Files.FolderExists(path) && !new HistoryFolder(path).Exists && Files.Exists($"{path}/nodes.json")))
                throw new MachineException($"{path} is a file, or has an ordinary backup. Use another directory.");
            string existing = path;
            while (!Files.PathExists(existing)) existing = Path.GetDirectoryName(existing)!;
            Files.Create(Path.Join(existing, Convert.ToHexStringLower(Ambient.RandomBytes(8))), FileOptions.DeleteOnClose).Dispose();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new MachineException($"The user {MachineSystem.Current.UserName} cannot write to {path}: {e.Message}"
                + (isPackaged ? $"\nThat user must own the directory. Outside {PackageFolder}, also add it to ReadWritePaths "
                    + "with 'systemctl edit hexad', and restart the service. Home directories cannot be used." : ""));
        }
    }

    /// <summary>Tries a bucket with the login in the environment, or else the stored one. Returns the secrets for all machines.</summary>
    public static Dictionary<string, string> CheckBucket(
        MachineDirectory machine, string address, string? keyFile, bool usesInstanceRole, Action<string> print)
    {
        Dictionary<string, string> secrets = LoginInEnvironment(usesInstanceRole);
        secrets[KeySecret] = KeysOf(machine, keyFile);
        secrets[SavedSecrets.ConsentSecret] = machine.Settings.Cluster;
        BucketOptions options = GivenOrStored(machine, secrets);
        using IObjectStore store = S3Store.Open(address, options.Variables!, options.UsesInstanceRole);
        try
        {
            foreach (string warning in BucketProbe.Run(store)) print($"Warning: {warning}");
        }
        catch (IOException e) when (!secrets.ContainsKey(LoginSecret))
        {
            throw new MachineException($"{e.Message}\nThat was tried with the stored credentials. For others, set {Variables[0]} and "
                + $"{Variables[1]} for this command, with any other variables of the bucket; sudo passes them on with -E.");
        }

        if (BucketProbe.WarningOfLogin(options.Variables) is { } expiry) print($"Warning: {expiry}");
        return secrets;
    }

    /// <summary>The secrets for the login that this command has got; none if it has got none.</summary>
    public static Dictionary<string, string> LoginInEnvironment(bool usesInstanceRole)
    {
        if (!usesInstanceRole && Variable(Variables[0]) is null) return [];
        return new()
        {
            [LoginSecret] = string.Concat(Variables.Select(static name => $"{name}={Variable(name)}\n"))
                + (usesInstanceRole ? $"{InstanceRole}=yes" : ""),
            [AuthoritySecret] = Variable(BundleVariable) is { } bundle ? Files.ReadAllText(bundle) : "",
        };
    }

    /// <summary>The login among some secrets, or else the machine's.</summary>
    public static BucketOptions GivenOrStored(MachineDirectory machine, Dictionary<string, string> secrets) =>
        (secrets.TryGetValue(LoginSecret, out string? login) ? OptionsOf(login) : StoredOptions(machine)) ?? throw MissingLogin();

    public static MachineException MissingLogin() => new($"All machines need the credentials for the bucket. Set {Variables[0]} and "
        + $"{Variables[1]} for this command; sudo passes them on with -E.");

    public static bool IsInPackageFolder(string path) => IsWithin(path, PackageFolder);

    /// <summary>The stored key and login, whose names may have a prefix; null if there are none.</summary>
    public static BucketOptions? StoredOptions(MachineDirectory machine, string prefix = "")
    {
        if (machine.FindSecret(prefix + LoginSecret) is not { } login) return null;
        // The library of AWS reads this one itself.
        Ambient.SetVariable(
            BundleVariable, machine.FindSecret(prefix + AuthoritySecret) is null ? null : machine.SecretFile(prefix + AuthoritySecret));
        return OptionsOf(login) with { KeyFile = machine.SecretFile(prefix + KeySecret) };
    }

    /// <summary>The options for a restore: what the user has given, and the stored key and login for the rest.</summary>
    public static BucketOptions ForRestore(MachineDirectory machine, string? keyFile, bool usesInstanceRole)
    {
        bool hasLogin = usesInstanceRole || (Variable(Variables[0]) ?? Variable("AWS_PROFILE")) is not null;
        return ((hasLogin ? null : StoredOptions(machine)) ?? new BucketOptions { UsesInstanceRole = usesInstanceRole }) with
        {
            KeyFile = keyFile ?? (machine.FindSecret(KeySecret) is not null ? machine.SecretFile(KeySecret)
                : throw new MachineException("A backup in a bucket needs its key: --key-file FILE")),
        };
    }

    /// <summary>Whether <see cref="ForRestore"/> yields only a key, a login and an authority that every machine has.</summary>
    public static bool IsStoredAccess(MachineDirectory machine, string? keyFile, bool usesInstanceRole)
    {
        if (machine.FindSecret(LoginSecret) is null) return false;
        if (keyFile is not null && Path.GetFullPath(keyFile) != machine.SecretFile(KeySecret)) return false;
        Dictionary<string, string> given = LoginInEnvironment(usesInstanceRole);
        return given.Count > 0
            ? given.All(secret => secret.Value.Trim() == (machine.FindSecret(secret.Key) ?? "").Trim())
            : Variable("AWS_PROFILE") is null;
    }

    /// <summary>A text that changes with any secret which a running backup has read.</summary>
    public static string SecretsOf(MachineDirectory machine) => string.Join('\n',
        ((string[])[MachineSecrets.NodePassword, KeySecret, LoginSecret, AuthoritySecret]).Select(machine.FindSecret));

    private static bool IsWithin(string path, string folder) => $"{path}/".StartsWith($"{folder}/", StringComparison.Ordinal);

    private static string? Variable(string name) => Ambient.Variable(name)?.Trim() is [_, ..] value ? value : null;

    public static BucketOptions OptionsOf(string login)
    {
        ILookup<string, string> values = login.Split('\n').Select(static line => line.Split('=', 2))
            .ToLookup(static pair => pair[0], static pair => pair[^1]);
        return new BucketOptions { Variables = name => values[name].FirstOrDefault(), UsesInstanceRole = values.Contains(InstanceRole) };
    }

    // A new key comes first, and so encrypts. The earlier ones stay, for what they have encrypted.
    private static string KeysOf(MachineDirectory machine, string? keyFile)
    {
        string? stored = machine.FindSecret(KeySecret);
        if (keyFile is null) return stored ?? Convert.ToHexStringLower(Ambient.RandomBytes(KeyBytes));
        KeyRing.Read(keyFile);
        return string.Join('\n', Files.ReadLines(keyFile).Union(stored?.Split('\n') ?? []));
    }
}
