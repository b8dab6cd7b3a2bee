using System.Linq;
using Hexad.Client;
using Hexad.Machines;

namespace Hexad.Life;

/// <summary>A server that has been cut off for a while must not attract clients.</summary>
internal static class IsolationChecks
{
    private const int NoticeMs = 10_000, SentinelPort = 26_379, FewestVoters = 3;
    private const string Closes = "primary-port-close-when-isolated";

    public static void IsolateAndCheck(ServerStrike at)
    {
        (long fromMs, int serverCount) = (Ambient.NowMs, at.Cluster.All.Length);
        using (at.Server.Isolate())
        {
            at.Until(() =>
            {
                // A server that has been added meanwhile still reaches it.
                bool isOnlyChange = at.Life.Episode.Faults.Length == 1 && at.Cluster.All.Length == serverCount;
                if (isOnlyChange && Ambient.NowMs - fromMs >= NoticeMs && HasNoticed(at.Life, at.Server)) Check(at.Life, at.Server);
            });
        }
    }

    // The operation may have restarted its nodes, or have recovered the cluster from this server alone.
    private static bool HasNoticed(ManagedLife life, Server server) => server is { Standing: Standing.Member, IsUp: true }
        && server.Nodes.Select(node => life.Call(node, "INFO", "server", "durability").Text).All(static info =>
            InfoText.Number(info, "uptime_in_seconds") * 1000 >= NoticeMs
            && (InfoText.Field(info, "durability_voters") is not [_, ..] voters || voters.Split(',').Length >= FewestVoters));

    private static void Check(ManagedLife life, Server isolated)
    {
        if (isolated.Nodes.All(node => life.Call(node, "CONFIG", "GET", Closes).Find(Closes)?.Text == "yes"))
        {
            ClusterLife.Require(!MachinePorts.IsOpen(isolated.ClientPort), Rule.NoOutage, $"{isolated} is cut off, and accepts clients");
            life.Tell($"! {isolated} has closed its port");
        }

        foreach (Server server in isolated.Region.Members.Where(server => server == isolated || server.TakesClients))
        {
            if (MasterNamedBy(life, server) is not { } named) continue;
            life.Tell($"! the sentinel of {server} names {named}");
            // A standby names the primary of its source, which the isolated server still reaches.
            bool isOfSource = isolated.Region != life.Source && life.Source.Members.Any(member => member.Address == named);
            ClusterLife.Require((server != isolated || isOfSource) && named != isolated.Address, Rule.NoOutage,
                $"the sentinel of {server} names {named}, although {isolated} is cut off");
        }
    }

    // Null if it names none, or does not take the connection: its sentinel port may be off, and the operation may restart it.
    private static string? MasterNamedBy(ManagedLife life, Server server)
    {
        var sentinel = new Endpoint(server.Address, SentinelPort);
        ClientTls? tls = life.LoginFor(Role.Operator, sentinel).Tls;
        var options = new ConnectOptions { ConnectTimeoutMs = 1000, ReplyTimeoutMs = 1000, Tls = tls };
        try
        {
            using var connection = Connection.Open(sentinel, options);
            Reply login = connection.Call("AUTH", life.Password);
            if (login.IsError) life.Tell($"! {sentinel} refuses the login: {login.Text}");
            return connection.Call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster") is { Elements: [var host, _] } ? host.Text : null;
        }
        catch (ConnectionException failure)
        {
            life.Tell($"! {sentinel} does not answer: {failure.Message}");
            return null;
        }
    }
}
