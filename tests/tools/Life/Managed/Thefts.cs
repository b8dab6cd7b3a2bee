using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Life;

/// <summary><c>hexad rotate --stolen</c>. Applications are interrupted, and lose no write.</summary>
internal static partial class Thefts
{
    private const int LongestRunMs = 30_000;

    private static readonly string[] Replaced =
    [
        MachineSecrets.ServiceKey, MachineSecrets.NodePassword, MachineSecrets.BusSecret, MachineSecrets.Password, MachineSecrets.Authority,
    ];

    /// <summary>The server is off or still runs, a rotation may be unfinished, and a user is added after the operator has looked.</summary>
    public static void StealServer(ManagedLife life)
    {
        if (life.Dice.OneIn(3)) life.Operator.Achieve(life.AnyRegion, $"rotate {life.Dice.Of("password", "authority")}");
        life.ComeToRest();
        Region region = life.AnyRegion;
        Server stolen = life.Dice.Of(region.Leader, life.Dice.Of(region.Members));
        string[] loot = SecretsOn(stolen);
        (string password, string nodePassword) = (life.Password, stolen.Read($"secrets/{MachineSecrets.NodePassword}")!.TrimEnd());
        using (life.Outages.Allow(Impact.Outage))
        {
            life.Tell($"{stolen} is stolen");
            stolen.Standing = Standing.Gone;
            if (life.Dice.OneIn(2)) stolen.CutPower();
            ShutOut(life, stolen);
            stolen.CutPower();
            ClusterLife.Require(!region.IsInGoal(stolen), Rule.NoFalseOk, $"{stolen} is stolen, and still in the goal");
            MachineChanges.Replenish(life, region);
            life.Backups.MoveOff(stolen);
            life.Backups.ReplaceLogins();
            life.Mend();
        }

        foreach (Server server in life.Members)
            ClusterLife.Require(!SecretsOn(server).Intersect(loot).Any(), Rule.NoFalseOk, $"{server} still has a stolen secret");
        life.RequireRefused(life.Members, "default", password);
        life.RequireRefused(life.Members, MachineDirectory.User, nodePassword);
        life.RequireRefused(life.Members, "intruder", "intruder");
    }

    /// <summary>The arguments with which the command says to accept its list; empty if it has printed none.</summary>
    public static string AcceptingCommand(string output) => Accepting().Match(output).Value;

    private static void ShutOut(ManagedLife life, Server stolen)
    {
        Server desk = life.Dice.Of(life.Members);
        Result list = life.Operator.Type(desk, $"rotate --stolen {stolen}");
        string command = AcceptingCommand(list.Output);
        ClusterLife.Require(command.Length > 0, Rule.NoDeadEnd, $"rotate shows no list: {list.Output}");
        life.Insist(stolen.Region.Balancer, "ACL", "SETUSER", "intruder", "on", ">intruder", "+@all");
        if (life.Episode.HasFaults) life.StrikeSoon(life.Dice.Of(life.Members), LongestRunMs);
        if (life.Dice.OneIn(2) || !life.Operator.Type(desk, command, killAfterMs: life.Dice.Between(1000, LongestRunMs)).IsOk)
        {
            // A command that dies after its last step has deleted its list.
            life.Operator.Achieve(() => desk, () => command, isDone: () => desk.Read("secrets/.access-list") is null);
        }

        life.Episode.AwaitFaults();
        life.UpdateClients(desk);
    }

    private static string[] SecretsOn(Server server) =>
    [
        .. Replaced.SelectMany(static name => new[] { name, MachineSecrets.Next(name), MachineSecrets.Former(name) })
            .Select(name => server.Read($"secrets/{name}")).OfType<string>(),
    ];

    [GeneratedRegex(@"rotate --stolen \S+ --confirm .*")]
    private static partial Regex Accepting();
}
