using System;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Net.NetworkInformation;
using System.Runtime.InteropServices;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>
/// What a container runtime and the DNS give to pods: a network namespace on a bridge, an address that no pod has had before, names, and a
/// root directory in which only the volumes can be written. Packets to a pod that has ended get no answer.
/// </summary>
internal sealed class PodNetwork
{
    private const string Root = "/run/root";

    private readonly ConcurrentDictionary<string, string> _addresses = [];
    private readonly bool _usesIpv6;
    private int _last = 1;

    public PodNetwork(bool usesIpv6)
    {
        Assert.True(Environment.ProcessId == 1 && !NetworkInterface.GetIsNetworkAvailable(), "A play needs new namespaces");
        _usesIpv6 = usesIpv6;
        string dotnet = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../.."));
        Outcome outcome = Shell.Run("sh", ["-ec", $"""
            umask 022
            mount -t tmpfs -o mode=755 none /run
            mkdir -p {Root}/etc {Root}/app {Root}/dotnet {Root}/data
            for folder in usr bin lib lib64 proc dev; do
              if [ -d /$folder ]; then mkdir {Root}/$folder; mount --rbind /$folder {Root}/$folder; fi
            done
            mount --bind "$0" {Root}/app
            mount --bind "$1" {Root}/dotnet
            echo 'hosts: files' >{Root}/etc/nsswitch.conf
            ip link set lo up
            {NoDuplicateCheck}
            ip link add name hub address 02:00:00:00:00:01 type bridge
            ip address add {Subnet(1)} dev hub
            ip link set hub up
            """, Path.GetDirectoryName(Path.GetFullPath(SourceTree.Hexad))!, dotnet]);
        Assert.True(outcome.Code == 0, outcome.ToString());
    }

    private string NoDuplicateCheck => _usesIpv6 ? "echo 0 >/proc/sys/net/ipv6/conf/default/accept_dad" : "";

    /// <summary>The address of a name, as a pod in another namespace finds it; null if there is none.</summary>
    public string? Resolve(string name) =>
        name.EndsWith(".svc", StringComparison.Ordinal) && _addresses.TryGetValue(name, out string? found) ? found : null;

    /// <summary>Gives names to an address, or takes them back.</summary>
    public void Name(string[] names, string? address)
    {
        foreach (string name in names)
        {
            if (address is null) _addresses.TryRemove(name, out _);
            else _addresses[name] = address;
        }

        File.WriteAllLines($"{Root}/etc/hosts.new", _addresses.Select(static entry => $"{entry.Value} {entry.Key}"));
        File.Move($"{Root}/etc/hosts.new", $"{Root}/etc/hosts", overwrite: true);
    }

    /// <summary>Starts the program of the image.</summary>
    public (Process Process, string Address) Start(Launch launch, string log)
    {
        int number = ++_last;
        string mounts = string.Join('\n', launch.Mounts.Select(static mount =>
            $"mkdir -p -m 755 '{Root}{mount.Path}'; mount --bind '{mount.Folder}' '{Root}{mount.Path}'"));
        Process process = Shell.Start("unshare", ["--net", "--mount", "sh", "-ec", $"""
            exec >>"$0" 2>&1
            {NoDuplicateCheck}
            ip -batch - <<END
            link set lo up
            link add name eth0 type veth peer name pod{number} netns 1
            address add {Subnet(number)} dev eth0
            link set eth0 up
            END
            nsenter -t 1 -n ip link set pod{number} master hub up
            {mounts}
            exec chroot --userspec={launch.User} {Root} /usr/bin/env -i -C /data DOTNET_ROOT=/dotnet "$@"
            """, log, .. launch.Variables.Select(static variable => $"{variable.Key}={variable.Value}"),
            $"/app/{Path.GetFileName(SourceTree.Hexad)}", .. launch.Arguments]);
        return (process, AddressOf(number));
    }

    private string AddressOf(int number) => _usesIpv6 ? $"fd44::{number}" : $"10.44.{number / 256}.{number % 256}";

    private string Subnet(int number) => AddressOf(number) + (_usesIpv6 ? "/64" : "/16");
}
