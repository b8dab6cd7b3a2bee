using System;
using System.IO;
using System.Linq;
using System.Net;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The options of <c>hexad run</c>. The constructor checks them and the mounted secrets, and changes nothing.</summary>
internal sealed class ContainerOptions
{
    public const string Restore = "restore", Ignore = UsedChoice.Ignore;

    public static readonly Flag Name = new("--name", "NAME", "The host name that leads to this container (default: its own host name)");
    public static readonly Flag Peers = new("--peers", "NAME,...|FILE", "All containers; the first forms the cluster (default: only this)");
    public static readonly Flag Secrets = new("--secrets", "DIRECTORY", "Has the files password and join-key, and others as needed");
    public static readonly Flag Port = new("--port", "PORT", "The port for clients, with which all others move (default: 6379)");

    public static readonly Flag ExistingBackup =
        new("--existing-backup", $"{Restore}|{Ignore}", "What a new cluster does if --backup has a backup already (default: it waits)");

    public static readonly Flag RestoreFrom =
        new("--restore-from", "URL", $"With {Restore}: which backup, if there are several (default: --backup)");

    public static readonly Flag RestoreUntil = new("--restore-until", "TIME", $"With {Restore}: the point in time (default: latest)");

    public static readonly Flag RepeatChoice =
        new("--repeat-choice", "NUMBER", "Uses such a choice although a former cluster has used it; the log names the number");
    public static readonly Flag StandbyOf = new("--standby-of", "FILE", "Makes a new cluster the standby of the one with this token");

    public static readonly Flag HostName =
        new("--host-name", "NAME", "A further name for the certificate, such as a Service's; can be repeated") { IsRepeatable = true };

    private static readonly Flag[] Certificate =
    [
        new("--cert", "FILE", "Your own certificate, with its chain; its renewals are followed"),
        new("--key", "FILE", "Its private key"),
        new("--cacert", "FILE", "Its CA, if the system does not know that"),
    ];

    /// <summary>Those that count only when the cluster is formed, and that <c>create</c> has under the same names.</summary>
    public static readonly Flag[] OfNewCluster = [Port, InitCommand.NoClientTls, InitCommand.Cache, InitCommand.LostAfter];

    private static readonly Flag Address = new("--address", "IP", "Its address, if it has several; it then listens on no other");
    private static readonly Flag Zone = new("--zone", "NAME|FILE", "The availability zone, or the file of 'hexad kubernetes-zone'");
    private static readonly Flag RunsOn = new("--runs-on", "NAME", "The computer under this container, over which copies are spread");
    private static readonly Flag SmallJoin = new(Consent.Yes.Name, "", "Joins even with less memory than the cluster's maxmemory needs");
    private static readonly Flag StopDelay = new("--stop-delay", "SECONDS", "How long it serves on after SIGTERM (default: 3; alone: 0)");

    public static readonly Flag[] Flags =
    [
        Name, Peers, Secrets, HostName, Address, Zone, RunsOn, .. Certificate, .. ClusterSettings.Flags, ExistingBackup, RestoreFrom,
        RestoreUntil, RepeatChoice, StandbyOf, .. OfNewCluster, StopDelay, SmallJoin,
    ];

    private const int DefaultStopDelaySeconds = 3, MaxStopDelaySeconds = 600, MaxLabelLength = 253;

    private readonly CommandLine _line;

    public ContainerOptions(CommandLine line)
    {
        _line = line;
        string name = PeerList.Normalize(line.Value(Name.Name) ?? Ambient.HostName);
        if (!PeerList.IsName(name)) throw MachineException.Usage($"{Name.Name} needs a host name of letters, digits, dots and hyphens.");
        string runsOn = line.Value(RunsOn.Name) ?? "";
        if (runsOn.Length > MaxLabelLength || !runsOn.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'))
            throw MachineException.Usage($"{RunsOn.Name} needs a name of letters, digits, dots, hyphens and underscores.");
        string? address = line.Value(Address.Name);
        if (address is not null && !JoinToken.IsAddress(address)) throw MachineException.Usage($"{Address.Name} needs an IP address.");
        Settings = new ContainerSettings(name, SourceOfPeers(line) ?? name, FolderOfSecrets(line))
        {
            RunsOn = runsOn,
            UnknownVariables = OptionVariables.Unknown(),
            Bind = address is null ? "* -::*" : IPAddress.IsLoopback(IPAddress.Parse(address)) ? address : $"{address} 127.0.0.1",
            ClusterArguments = line.ArgumentsOf(ClusterSettings.Flags),
            RestoreArguments = line.ArgumentsOf(RestoreFrom, RestoreUntil),
            ExistingBackup = line.Value(ExistingBackup.Name) ?? "",
            ChoiceRepetition = line.Number(RepeatChoice.Name, 0, int.MaxValue) ?? 0,
        };
        string[] peers = Settings.Peers;
        // A mounted file may still be that of a smaller cluster.
        if (!peers.Contains(name) && !PeerList.IsFile(Settings.PeerSource))
            throw MachineException.Usage($"{Peers.Name} lacks {name}. Give the same list to all containers, and each its {Name.Name}.");
        if (peers is not [var only] || only != name) Settings.Secrets.Require(MountedSecrets.JoinKeyFile, "A list of several peers");
        _ = (Settings.Secrets.JoinKey, Settings.Secrets.Password, line.DurationMs("--lost-after"));
        if (line.Value(ExistingBackup.Name) is not (null or Restore or Ignore))
            throw MachineException.Usage($"{ExistingBackup.Name} needs {Restore} or {Ignore}.");
        Cluster = new ClusterSettings(line);
        Cluster.RequireSecrets(Settings.Secrets);
        StopDelayMs = 1000 * (line.Number(StopDelay.Name, 0, MaxStopDelaySeconds) ?? (peers.Length > 1 ? DefaultStopDelaySeconds : 0));
        _ = MachineAt("127.0.0.1");
    }

    public ContainerSettings Settings { get; }

    public ClusterSettings Cluster { get; }

    public int StopDelayMs { get; }

    public static int PortIn(CommandLine line) =>
        line.Number(Port.Name, InitCommand.MinPort, InitCommand.MaxPort) ?? MachineSettings.DefaultPort;

    /// <summary>Null if the option is not given.</summary>
    public static string? SourceOfPeers(CommandLine line) =>
        line.Value(Peers.Name) is { } source && PeerList.IsFile(source) ? Path.GetFullPath(source) : line.Value(Peers.Name);

    /// <summary>Empty if the option is not given.</summary>
    public static string FolderOfSecrets(CommandLine line) => line.Value(Secrets.Name) is not { } folder ? ""
        : Files.FolderExists(folder) ? Path.GetFullPath(folder) : throw new MachineException($"{Secrets.Name}: {folder} is no directory.");

    /// <summary>The container's present address; null while it has several, and its name leads to none of them.</summary>
    public string? FindAddress()
    {
        if (_line.Value(Address.Name) is { } given)
            return OwnAddress.IsPresent(given) ? given : throw new MachineException($"{given} is not an address of this container.");
        string[] candidates = [.. MachinePorts.Preferred().DefaultIfEmpty(IPAddress.Loopback).Select(static it => $"{it}")];
        // The name may still lead to the former address, so it only chooses among several.
        return candidates is [var only] ? only : PeerList.AddressesOf(Settings.Name).Intersect(candidates).FirstOrDefault()
            ?? (Settings.Peers.Length == 1 ? candidates[0] : null);
    }

    /// <summary>The settings that are this container's own. The others have their defaults.</summary>
    public MachineSettings MachineAt(string address)
    {
        var line = new CommandLine(RunCommand.VerbWith(NewMachine.Flags), OwnArguments(address), _line.Console);
        var defaults = new MachineSettings { Cluster = "", Address = address, Port = PortIn(_line), NodeCount = 1 };
        return new NewMachine(line).WithOwnOptions(defaults);
    }

    /// <summary>Null if none is given. Throws if it is unfit.</summary>
    public GivenCertificate? ReadCertificate() => _line.ArgumentsOf(Certificate) is [] ? null : GivenCertificate.ReadMounted(_line);

    /// <summary>The arguments that <c>create</c> and <c>join</c> need for this container.</summary>
    public string[] OwnArguments(string address) =>
    [
        $"--dir={_line.Directory.Root}", $"--address={address}", .. _line.ArgumentsOf(HostName), $"{HostName.Name}={Settings.Name}",
        .. ReadZone() is { } zone ? [$"{Zone.Name}={zone}"] : (string[])[],
    ];

    private string? ReadZone() => _line.Value(Zone.Name) is not { } zone ? null : !zone.StartsWith('/') ? zone
        : Files.Exists(zone) ? Files.ReadAllText(zone).Split(default(char[]), StringSplitOptions.RemoveEmptyEntries).LastOrDefault() : null;
}
