using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Runtime.InteropServices;
using System.Threading;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>
/// What a container runtime gives to pods: a network namespace on a bridge, an address that no pod has had before, and a root directory in
/// which only the volumes can be written. Packets to a pod that has ended get no answer. The control plane and the clients are at the hub.
/// </summary>
internal sealed class PodNetwork
{
    private const string Root = "/run/root";

    private readonly bool _usesIpv6;
    private int _last = 1;

    public PodNetwork(bool usesIpv6)
    {
        _usesIpv6 = usesIpv6;
        Run($"""
            mount -t tmpfs -o mode=755 none /run
            mkdir -p {Root}/etc {Root}/app {Root}/dotnet {Root}/data
            for folder in usr bin lib lib64 proc dev; do
              if [ -d /$folder ]; then mkdir {Root}/$folder; mount --rbind /$folder {Root}/$folder; fi
            done
            mount --bind "$0" {Root}/dotnet
            echo 'hosts: dns' >{Root}/etc/nsswitch.conf
            touch {Root}/etc/resolv.conf
            echo "$1" >/run/resolv.conf
            if [ -e /etc/resolv.conf ]; then mount --bind /run/resolv.conf /etc/resolv.conf; else
              mkdir -p "$(dirname "$(readlink -m /etc/resolv.conf)")"; cp /run/resolv.conf "$(readlink -m /etc/resolv.conf | grep ^/run/)"
            fi
            ip link set lo up
            ip link add name hub address 02:00:00:00:00:01 type bridge
            ip address add {Subnet(1)} dev hub
            ip link set hub up
            ip route add {Services} dev hub
            ip netns add first
            """, Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../..")), Resolver("127.0.0.1", "clients"));
    }

    /// <summary>The address of the bridge.</summary>
    public string Hub => AddressOf(1);

    /// <summary>The addresses of Services.</summary>
    public string Services => _usesIpv6 ? "fd96::/112" : "10.96.0.0/16";

    /// <summary>The text of resolv.conf in a namespace of Kubernetes.</summary>
    public static string Resolver(string server, string space) =>
        $"nameserver {server}\nsearch {space}.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5\n";

    public static void Remove(int sandbox) => Run($"ip link delete pod{sandbox}; ip netns delete pod{sandbox}");

    /// <summary>Starts the program of an image.</summary>
    public static Process Start(int sandbox, Launch launch, string log)
    {
        string mounts = string.Join('\n', launch.Mounts.Select(static mount =>
            $"[ -e '{Root}{mount.Path}' ] || mkdir -p '{Root}{mount.Path}'; mount --bind '{mount.Source}' '{Root}{mount.Path}'"));
        return Shell.Start("nsenter", [$"--net=/run/netns/pod{sandbox}", "unshare", "--mount", "sh", "-ec", $"""
            exec >>"$0" 2>&1
            mount --bind '{Path.GetDirectoryName(launch.Program)}' {Root}/app
            {mounts}
            exec chroot --userspec={launch.User} {Root} /usr/bin/env -i -C /data DOTNET_ROOT=/dotnet "$@"
            """, log, .. launch.Variables.Select(static variable => $"{variable.Key}={variable.Value}"),
            $"/app/{Path.GetFileName(launch.Program)}", .. launch.Arguments]);
    }

    /// <summary>Makes the network namespace of a pod, and returns its number.</summary>
    public int Add()
    {
        int sandbox = Interlocked.Increment(ref _last);
        Run($"""
            ip -batch - <<END
            netns add pod{sandbox}
            link add name pod{sandbox} type veth peer name eth0 netns pod{sandbox}
            link set pod{sandbox} master hub up
            END
            nsenter --net=/run/netns/pod{sandbox} ip -batch - <<END
            link set lo up
            address add {Subnet(sandbox)} dev eth0
            link set eth0 up
            route add {Services} via {Hub}
            END
            """);
        return sandbox;
    }

    public string AddressOf(int sandbox) => _usesIpv6 ? $"fd44::{sandbox}" : $"10.44.{sandbox / 256}.{sandbox % 256}";

    private static void Run(string script, params string[] arguments)
    {
        Outcome outcome = Shell.Run("sh", ["-ec", script, .. arguments]);
        Assert.True(outcome.Code == 0, outcome.ToString());
    }

    private string Subnet(int sandbox) => AddressOf(sandbox) + (_usesIpv6 ? "/64 nodad" : "/16");
}
