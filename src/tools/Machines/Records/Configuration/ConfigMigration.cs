// Release 0.6.0 wrote its options into common.conf and node.conf once, and operators edited them there. A comparison with what it wrote
// separates the two:
//
//   a line that is as 0.6.0 wrote it     is dropped, so the option follows the release from now on
//   a line that was changed or added     stays, and so do comments
//   a line that was deleted              becomes one with the server's default
//
// The texts in this file are those of 0.6.0, and never change.
using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Options;
using Hexad.Up;

namespace Hexad.Machines;

/// <summary>Reduces the files of release 0.6.0 to the operator's edits.</summary>
internal static class ConfigMigration
{
    /// <summary>The address for which a common.conf was written; null if edits hide it.</summary>
    public static string? AddressIn(string common) => ConfigText.Lines(common).Select(ConfigText.Words)
        .Where(static words => words is ["bind" or "cluster-machine" or "cluster-announce-ip", _]).DistinctBy(static words => words[0])
        .CountBy(static words => words[1]).FirstOrDefault(static same => same.Value > 1 && JoinToken.IsAddress(same.Key)).Key;

    public static string EditsOfCommon(MachineDirectory machine, string text)
    {
        string[] lines = ConfigText.Lines(text), written = ConfigText.Lines(Common(machine));
        return ConfigText.Join(Deleted(lines, written).Select(DefaultLine).Concat(Edited(lines, written, machine)));
    }

    public static string EditsOfNode(MachineDirectory machine, int index, string text, string common)
    {
        string[] lines = ConfigText.Lines(text), written = ConfigText.Lines(OfNode(machine, index));
        string FormerLine(OptionRow row) =>
            ConfigText.Lines(common).LastOrDefault(line => ConfigText.OptionOf(line) == row) ?? DefaultLine(row);

        // No node has run without these two, so their absence is damage.
        IEnumerable<OptionRow> deleted = Deleted(lines, written)
            .Where(static row => row.Id is not (OptionId.Directory or OptionId.TlsPort));
        return ConfigText.Join(Edited(lines, written, machine).Concat(deleted.Select(FormerLine)));
    }

    private static IEnumerable<OptionRow> Deleted(string[] lines, string[] written) =>
        written.Select(ConfigText.OptionOf).Except(lines.Select(ConfigText.OptionOf)).OfType<OptionRow>();

    private static string DefaultLine(OptionRow row) => $"{row.Name} {ConfigTokens.QuoteIfNeeded(row.DefaultText)}";

    private static IEnumerable<string> Edited(string[] lines, string[] written, MachineDirectory machine)
    {
        // A line of the release has to stay if it overrides an earlier one of the operator.
        HashSet<OptionRow> edited = [];
        foreach (string line in lines)
        {
            if (ConfigText.OptionOf(line) is { } row)
            {
                string? original = Array.Find(written, each => ConfigText.OptionOf(each) == row);
                if (original is not null && !edited.Contains(row) && ConfigText.ValueOf(original) == ConfigText.ValueOf(line)) continue;
                edited.Add(row);
            }
            else if (ConfigText.Words(line) is ["include", var path] && path != machine.CommonConfigFile)
            {
                edited.UnionWith(ConfigText.ReadIncluded(path).SelectMany(static file => ConfigText.Lines(file.Text ?? ""))
                    .Select(ConfigText.OptionOf).OfType<OptionRow>());
            }
            else if (written.Contains(line.Trim()))
            {
                continue;
            }

            yield return line;
        }
    }

    private static string OfNode(MachineDirectory machine, int index) => $"""
        dir {InstanceConfig.Quote(machine.NodeFolder(index))}
        tls-port {machine.Nodes[index].Port}
        metrics-port {machine.Settings.MetricsPort + index}

        """ + ReleaseOptions.SocketOf(machine, index);

    private static string Common(MachineDirectory machine)
    {
        MachineSettings settings = machine.Settings;
        TlsFiles tls = machine.Certificates.NodeFiles;
        if (machine.Certificates.AreOwn) tls = new TlsFiles(machine.PathOf("own.crt"), machine.PathOf("own.key"), tls.AuthorityFile);
        return $"""
            # The options of all nodes of this machine. After a change, run "hexad service restart".
            # The cluster itself stores the users and most options: change those with ACL SETUSER and CONFIG SET.
            bind {settings.Address}
            logfile node.log
            supervised auto
            hide-secrets-from-config-get yes

            port 0
            tls-cluster yes
            tls-replication yes
            tls-auth-clients no
            standby-tls yes
            tls-cert-file {InstanceConfig.Quote(tls.CertificateFile)}
            tls-key-file {InstanceConfig.Quote(tls.KeyFile)}
            tls-ca-cert-file {InstanceConfig.Quote(tls.AuthorityFile)}
            tls-auto-reload-interval 60
            cluster-enabled yes
            cluster-databases 16
            cluster-node-timeout 5000
            cluster-require-full-coverage no
            cluster-allow-replica-migration no
            cluster-machine {settings.Address}
            cluster-announce-ip {settings.Address}
            availability-zone {ConfigTokens.Quote(settings.Zone)}
            appendonly yes
            appendfsync always
            save ""
            maxmemory {settings.NodeMemoryBytes}
            primary-port {settings.TlsPort}
            primary-port-shared yes

            """
            + (settings.RequiresClientTls ? "" : $"primary-port-plain {settings.Port}\n")
            + (settings.IsCache ? "maxmemory-policy allkeys-lru\nprimary-port-order relaxed\n"
                : "maxmemory-policy noeviction\nprimary-port-unknown-outcome close\nredelivery-window 10000\n");
    }
}
