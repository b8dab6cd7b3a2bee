using System;
using System.Linq;

namespace Hexad.Client;

/// <summary>A behaviour of release 0.5.0 that the environment brings back, for callers whose command lines cannot change.</summary>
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

    public bool IsOn => Chosen.Contains(_name);

    private static string[] Chosen =>
        (Ambient.Variable(Variable) ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>What is wrong with the variable, or null.</summary>
    public static string? WhyInvalid()
    {
        string[] names = [AcceptGap._name, RestoreStopsStandby._name, BackupUmask._name, UnknownOutcomeError._name];
        return Chosen.Except(names).FirstOrDefault() is { } unknown
            ? $"{Variable} has the unknown value '{unknown}'. It takes these, separated by commas: {string.Join(", ", names)}." : null;
    }
}
