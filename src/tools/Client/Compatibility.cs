using System;
using System.Linq;

namespace Hexad.Client;

/// <summary>A behaviour of an earlier release that the environment brings back, for callers whose command lines cannot change.</summary>
public sealed class Compatibility
{
    public const string Variable = "HEXAD_COMPAT";

    private readonly string _name;

    private Compatibility(string name) => _name = name;

    /// <summary>The cluster tool runs as with <c>--cluster-accept-gap</c>.</summary>
    public static Compatibility AcceptGap { get; } = new("accept-gap");

    /// <summary>A restore does not ask before it stops a standby.</summary>
    public static Compatibility RestoreStopsStandby { get; } = new("restore-stops-standby");

    /// <summary>The umask alone decides who can read a backup.</summary>
    public static Compatibility BackupUmask { get; } = new("backup-umask");

    /// <summary><c>hexad up</c> does not set <c>primary-port-unknown-outcome</c>.</summary>
    public static Compatibility UnknownOutcomeError { get; } = new("unknown-outcome-error");

    /// <summary>The cluster tool's one-time copy of a server takes only database 0, and no functions.</summary>
    public static Compatibility ImportDatabase0 { get; } = new("import-database-0");

    /// <summary><c>hexad backup --max-age</c> runs as with <c>--prune-now</c>.</summary>
    public static Compatibility PruneNow { get; } = new("prune-now");

    /// <summary>The service begins a new backup when its directory is empty or missing.</summary>
    public static Compatibility BackupRestartsEmpty { get; } = new("backup-restarts-empty");

    /// <summary><c>hexad init --foreground</c> prints a token and the password at each start.</summary>
    public static Compatibility InitPrintsSecrets { get; } = new("init-prints-secrets");

    /// <summary>For <c>status</c> and <c>doctor</c>, an expiring certificate is only a note until its last hour.</summary>
    public static Compatibility CertificateLastHour { get; } = new("certificate-last-hour");

    /// <summary>The Debian package's postinst script restarts the service without <c>hexad service check</c>.</summary>
    public static Compatibility UpgradeAlwaysRestarts { get; } = new("upgrade-always-restarts");

    public bool IsOn => Chosen.Contains(_name);

    private static string[] Chosen =>
        (Ambient.Variable(Variable) ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>What is wrong with the variable, or null.</summary>
    public static string? WhyInvalid()
    {
        Compatibility[] all =
        [
            AcceptGap, RestoreStopsStandby, BackupUmask, UnknownOutcomeError,
            ImportDatabase0, PruneNow, BackupRestartsEmpty, InitPrintsSecrets, CertificateLastHour, UpgradeAlwaysRestarts,
        ];
        string[] names = Array.ConvertAll(all, static setting => setting._name);
        return Chosen.Except(names).FirstOrDefault() is { } unknown
            ? $"{Variable} has the unknown value '{unknown}'. It takes these, separated by commas: {string.Join(", ", names)}." : null;
    }
}
