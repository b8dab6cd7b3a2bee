using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>
/// What a container runtime gives to pods: a network namespace on a bridge, an address, and the files of the image, of which only the
/// volumes can be written. Packets to a pod that has ended get no answer. The control plane and the clients are at the hub.
/// It forwards a pod's packets for a Service, also back to the same pod.
/// </summary>
internal sealed class PodNetwork
{
    private readonly bool _usesIpv6, _reusesAddresses;
    private readonly ImageRoot _image;
    private readonly Queue<int> _freed = [];
    private int _last = 1;

    /// <param name="usesIpv6">In place of IPv4.</param>
    /// <param name="reusesAddresses">Whether a pod gets the address that another has had, if there is one.</param>
    public PodNetwork(bool usesIpv6, bool reusesAddresses)
    {
        (_usesIpv6, _reusesAddresses) = (usesIpv6, reusesAddresses);
        Run("mount -t tmpfs -o mode=755 none /run");
        _image = new ImageRoot("/run/root");
        Run($"""
            chmod 755 {_image.Folder}/tmp {_image.Folder}/data
            echo "$0" >/run/resolv.conf
            if [ -e /etc/resolv.conf ]; then mount --bind /run/resolv.conf /etc/resolv.conf; else
              mkdir -p "$(dirname "$(readlink -m /etc/resolv.conf)")"; cp /run/resolv.conf "$(readlink -m /etc/resolv.conf | grep ^/run/)"
            fi
            ip link set lo up
            ip link add name hub address 02:00:00:00:00:01 type bridge
            ip address add {Subnet(1)} dev hub
            ip link set hub up
            ip route add {Services} dev hub
            echo 1 >/proc/sys/net/ipv4/ip_forward
            ip netns add first
            """, Resolver("127.0.0.1", "clients"));
    }

    /// <summary>The address of the bridge.</summary>
    public string Hub => AddressOf(1);

    /// <summary>The addresses of Services.</summary>
    public string Services => _usesIpv6 ? "fd96::/112" : "10.96.0.0/16";

    /// <summary>The text of resolv.conf in a namespace of Kubernetes.</summary>
    public static string Resolver(string server, string space) =>
        $"nameserver {server}\nsearch {space}.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5\n";

    public void Remove(int sandbox)
    {
        Run($"ip link delete pod{sandbox}; ip netns delete pod{sandbox}");
        lock (_freed) _freed.Enqueue(sandbox);
    }

    /// <summary>Starts the first process of a container, as the child of the result.</summary>
    public Process Start(int sandbox, Launch launch, string log)
    {
        string root = _image.Folder, mounts = string.Join('\n', launch.Mounts.Select(mount =>
            $"[ -e '{root}{mount.Path}' ] || mkdir -p '{root}{mount.Path}'; mount --bind '{mount.Source}' '{root}{mount.Path}'"));
        return Shell.Start("nsenter", [$"--net=/run/netns/pod{sandbox}", "unshare", .. _image.Start(launch.Program,
            $"exec >>'{log}' 2>&1\n{mounts}", launch.User, [.. launch.Assignments, ImageRoot.Entrypoint, .. launch.Arguments])]);
    }

    /// <summary>Makes the network namespace of a pod, and returns its number.</summary>
    public int Add()
    {
        int sandbox;
        // The latest that was freed is probably that of the same pod.
        lock (_freed) sandbox = _reusesAddresses && _freed.Count > 1 ? _freed.Dequeue() : ++_last;
        Run($"""
            ip -batch - <<END
            netns add pod{sandbox}
            link add name pod{sandbox} type veth peer name eth0 address 02:00:00:01:{sandbox / 256:x2}:{sandbox % 256:x2} netns pod{sandbox}
            link set pod{sandbox} master hub up
            link set pod{sandbox} type bridge_slave hairpin on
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
