namespace Hexad.Processes;

/// <summary>Finds out whether a test can have a network of its own on this machine.</summary>
public static class NetworkNamespaces
{
    /// <summary>What a network of several machines needs: a bridge, links to it, and a firewall.</summary>
    public const string Bridged =
        "ip link add name hub type bridge && ip link add name one type veth peer name two && iptables -A INPUT -j DROP";

    /// <summary>Runs shell commands in new namespaces for the network and the processes; null if they succeed.</summary>
    /// <param name="commands">What the test does there.</param>
    /// <param name="mapsRoot">Whether the test makes a user namespace if it does not run as root.</param>
    public static string? WhyUnavailable(string commands, bool mapsRoot)
    {
        string user = mapsRoot ? "$([ $(id -u) = 0 ] || echo --user --map-root-user)" : "";
        Outcome probe = Shell.Run("/bin/sh", ["-c", $"unshare {user} --net --pid --fork --mount-proc sh -c \"$0\"", commands]);
        return probe.Code == 0 ? null : $"The network namespaces of this test cannot be made here: {probe.Error.Trim()}";
    }
}
