using Hexad.Client;
using Hexad.Machines;

namespace Hexad.Life;

/// <summary>The operator opens and closes ports for clients, which the application must not notice.</summary>
internal static class ClientPortChanges
{
    private const int SentinelPort = 26_379, PlainPort = 6378, FollowMs = 30_000;

    public static void SwitchClientPorts(ManagedLife life)
    {
        Region region = life.AnyRegion;
        (bool hasSentinel, bool hasPlain, bool closes) = (life.Dice.OneIn(2), life.Dice.OneIn(2), life.Dice.OneIn(2));
        life.Operator.Achieve(region, $"clients --sentinel {Word(hasSentinel)} --plain {Word(hasPlain)} --close-isolated {Word(closes)}");
        life.ComeToRest();
        foreach (Server server in region.Members)
        {
            ClusterLife.Eventually(Rule.NoFalseOk, FollowMs,
                () => Mismatch(server, SentinelPort, hasSentinel) ?? Mismatch(server, PlainPort, hasPlain));
        }

        if (hasSentinel) life.Operator.Achieve(region, "connect redis-py");
    }

    private static string Word(bool isOn) => isOn ? "on" : "off";

    private static string? Mismatch(Server server, int port, bool isWanted)
    {
        bool isOpen = MachinePorts.IsOpen(new Endpoint(server.Address, port));
        return isOpen == isWanted ? null : $"port {port} of {server} is {(isOpen ? "open" : "closed")}";
    }
}
