using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>An application uses up what the nodes allow to clients.</summary>
internal static class ClientFloods
{
    private const int MaxClients = 24;

    /// <summary><c>status</c> names the cause, and <c>hexad cli</c> ends it.</summary>
    public static void LeakConnections(ManagedLife life)
    {
        life.ComeToRest();
        Region region = life.AnyRegion;
        Server server = region.Any;
        using var allowance = life.Outages.Allow(Impact.Outage, region);
        life.Operator.Achieve(region, "cli -e ACL SETUSER leaky on >leaky +ping");
        life.Operator.Achieve(region, $"cli -e CONFIG SET maxclients {MaxClients}");
        // A shared port would spread the connections unevenly.
        Endpoint[] ports = life.IsSingleShard ? [server.ClientPort] : server.Nodes;
        List<Connection> leaked = [.. ports.SelectMany(port => Enumerable.Range(0, MaxClients).Select(_ => Leak(life, port)))];

        Result status = life.Operator.Type(server, "status");
        ClusterLife.Require(status.Output.Contains("maxclients"), Rule.NoFalseOk, $"with full nodes, status says: {status.Output}");
        life.Operator.Achieve(() => server, static () => "cli -e CLIENT KILL USER leaky");
        life.Operator.Achieve(region, "cli -e CONFIG SET maxclients 10000");
        life.Operator.Achieve(region, "cli -e ACL DELUSER leaky");
        leaked.ForEach(static connection => connection.Dispose());
    }

    private static Connection Leak(ManagedLife life, Endpoint node)
    {
        var connection = Connection.Open(node, new ConnectOptions { Tls = life.LoginFor(Role.Application, node).Tls });
        try
        {
            connection.Call("AUTH", "leaky", "leaky");
        }
        catch (ConnectionException e) when (e.Fault is ConnectionFault.Closed or ConnectionFault.Broken)
        {
            // A full node closes the connection with the request unread, and that reset can overtake its error.
            life.Tell($"{node} has refused a connection: {e.Message}");
        }

        return connection;
    }
}
