using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Net.Sockets;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Finds what would keep a machine from starting: its files, its addresses and ports, its certificate and its disk.</summary>
internal sealed class ReturnCheck(MachineDirectory machine, CommandText commands)
{
    // A start writes small files: the configuration, and the records of each node.
    private const long StartBytes = 1 << 20;

    private static readonly string[] PortOptions = ["port", "metrics-port", "primary-port", "primary-port-plain"];

    private readonly RunningOptions _running = new(machine);

    private string Address => machine.Settings.Address;

    /// <summary>Each obstacle names the way on.</summary>
    public List<string> Obstacles()
    {
        try
        {
            DamagedSecrets.RequireNone(machine);
            var files = new ConfigCheck(machine);
            if (files.Faults.Count > 0) return [.. files.Faults];
            return [.. files.Nodes.SelectMany(ObstaclesOf).OfType<string>().Distinct(), .. ClosedToService(files)];
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            return [e.Message];
        }
    }

    /// <summary>Null if the disks have room for the start of this node.</summary>
    public string? LackOfRoom(NodeConfiguration node) => ((string[])[machine.Root, node.Options.Directory])
        .Where(static folder => Files.FolderExists(folder) && MachineSystem.Current.SpaceOf(folder).FreeBytes < StartBytes)
        .Select(static folder => $"The disk of {folder} is full, and a start has to write to it. Make room there.").FirstOrDefault();

    private static SocketError TryListen(string address, int port)
    {
        try
        {
            Ambient.Listen(new Endpoint(address, port)).Dispose();
            return SocketError.Success;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode;
        }
    }

    private static bool IsAbsent(string address) => IPAddress.TryParse(address, out _) && !OwnAddress.IsPresent(address);

    private string?[] ObstaclesOf(NodeConfiguration node) =>
        [MissingAddress(node) ?? TakenPort(node), UnfitCertificate(node), LackOfRoom(node), LostDatabases(node)];

    // Root can read a file that it has put there, but the package's service may not.
    private IEnumerable<string> ClosedToService(ConfigCheck check)
    {
        if (!ServiceUser.IsNeededFor(machine) || !ServiceUser.CanRead(machine.Root)) return [];
        TlsFiles tls = machine.Certificates.NodeFiles;
        if (machine.Certificates is { AreOwn: true, Own: { Accepted: "", Inbox: var inbox } })
            tls = tls with { CertificateFile = inbox.CertificateFile, KeyFile = inbox.KeyFile };
        return check.Nodes.SelectMany(static node => node.Edits, static (_, line) => line.Path!)
            .Union([machine.SettingsFile, machine.CommonConfigFile, tls.CertificateFile, tls.KeyFile])
            .Where(static file => Files.Exists(file) && !ServiceUser.CanRead(file))
            .Select(static file => $"The user hexad may not read {file}. Make it the owner of that file.");
    }

    private string PlaceOf(NodeConfiguration node, string option) =>
        node.EditOf(option) is { } line ? NodeConfiguration.PlaceOf(line) : machine.SettingsFile;

    private string? MissingAddress(NodeConfiguration node)
    {
        if (IsAbsent(Address))
        {
            return $"{machine.SettingsFile}: this machine does not have the address {Address}. To give it another one, run '"
                + $"{commands.ForMachine("address", Placeholder.Ip)}'.";
        }

        return Array.Find(node.Options.Bind.Addresses, IsAbsent) is { } absent
            ? $"{PlaceOf(node, "bind")}: this machine does not have the address {absent}. Correct that line." : null;
    }

    // The ports that the nodes have now will be free.
    private string? TakenPort(NodeConfiguration node)
    {
        IEnumerable<string?> held = Enumerable.Range(0, machine.Nodes.Count).SelectMany(static _ => PortOptions, _running.ValueOf);
        if (ServiceLock.IsRunning(machine) && held.Contains(null)) return null;
        return PortOptions.Where(option => int.TryParse(node.ValueOf(option), out int port) && port > 0 && !held.Contains($"{port}")
                && TryListen(Address, port) == SocketError.AddressAlreadyInUse)
            .Select(option => $"{PlaceOf(node, option)}: {option} {node.ValueOf(option)} is in use. Free it, or choose another.")
            .FirstOrDefault();
    }

    private string? UnfitCertificate(NodeConfiguration node)
    {
        string PathOf(string option) => Path.Combine(node.Options.Directory, node.ValueOf(option));
        var files = new TlsFiles(PathOf("tls-cert-file"), PathOf("tls-key-file"), PathOf("tls-ca-cert-file"));
        // The start replaces a certificate of the cluster's own authority.
        if (!machine.Certificates.AreOwn && files == machine.Certificates.NodeFiles)
        {
            return machine.Settings.HostNames.FirstOrDefault(static name => !CertificateAuthority.IsName(name)) is { } invalid
                ? $"{machine.SettingsFile}: '{invalid}' in the line 'host-names' is no name for a certificate. Correct it." : null;
        }

        if (files == machine.Certificates.NodeFiles)
        {
            // The start takes the better of the two.
            CertificateVerdict offer = machine.Certificates.Own.CheckOffer(), accepted = machine.Certificates.Own.CheckAccepted();
            bool isUsable = offer.Fitness >= Fitness.LacksName || accepted.Fitness >= Fitness.LacksName;
            return isUsable ? null : $"{offer.Reason} Replace the certificate.";
        }

        return files.WhyUnfit([], Ambient.Time.GetUtcNow()) is { } fault ? $"{fault} Replace the certificate." : null;
    }

    private string? LostDatabases(NodeConfiguration node) =>
        node.Options.IsSharded && _running.DatabasesInUse > node.Options.ClusterDatabases
        ? $"{PlaceOf(node, "cluster-databases")}: database {_running.DatabasesInUse - 1} has keys, which the nodes could not load with "
            + $"cluster-databases {node.Options.ClusterDatabases}. Correct that line." : null;
}
