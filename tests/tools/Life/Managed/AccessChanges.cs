using Hexad.Client;

namespace Hexad.Life;

/// <summary>The operator gives access to applications, and ends connections.</summary>
internal static class AccessChanges
{
    /// <summary>As after a theft, whatever the connections carry at that moment.</summary>
    public static void ClosedConnections(ServerStrike at)
    {
        foreach (Endpoint node in at.Server.Nodes) at.Life.Call(node, "CLUSTER", "CONNECTIONS", "CLOSE-ALL");
    }

    public static void AddApplicationUser(ManagedLife life)
    {
        life.ComeToRest();
        Region region = life.Source;
        Result added = life.Operator.Type(region.Any, "add-user shop");
        ClusterLife.Require(added.IsOk, Rule.NoDeadEnd, $"add-user fails: {added.Output}");
        string password = added.Output.Split('\n')[0];
        foreach (Server server in region.Members)
        {
            Reply login = life.Call(server.ClientPort, "AUTH", "shop", password);
            ClusterLife.Require(!login.IsError, Rule.NoFalseOk, $"the added user gets at {server}: {login.Text}");
        }

        life.Insist(region.Balancer, "ACL", "DELUSER", "shop");
        life.RequireRefused(region.Members, "shop", password);
    }
}
