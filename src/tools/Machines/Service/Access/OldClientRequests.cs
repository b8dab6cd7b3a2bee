using System.Linq;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Lists or closes the connections to this machine that a replaced password has opened.</summary>
internal static class OldClientRequests
{
    public const string Request = "OLD-CLIENTS";

    public const string Count = "count", Close = "close";

    /// <summary>The user of a request that names none.</summary>
    public const string ImpliedUser = "default";

    /// <summary>Answers <see cref="Request"/> with the host of each such connection.</summary>
    public static string[] Answer(MachineDirectory machine, string action, string user = ImpliedUser)
    {
        var connections = new OldConnections(machine);
        string[] peers = connections.Clients(user);
        if (action == Close) connections.CloseClients(user);
        return [.. peers.Select(static peer => peer[..peer.LastIndexOf(':')])];
    }
}
