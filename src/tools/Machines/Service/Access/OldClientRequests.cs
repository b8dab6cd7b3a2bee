using System.Linq;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Lists or closes the connections to this machine that a replaced password has opened.</summary>
internal static class OldClientRequests
{
    public const string Request = "OLD-CLIENTS";

    public const string Count = "count", Close = "close";

    /// <summary>Answers <see cref="Request"/> with the host of each such connection.</summary>
    public static string[] Answer(MachineDirectory machine, string action)
    {
        var connections = new OldConnections(machine);
        string[] peers = connections.Clients();
        if (action == Close) connections.CloseClients();
        return [.. peers.Select(static peer => peer[..peer.LastIndexOf(':')])];
    }
}
