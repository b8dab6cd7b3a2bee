using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Life;

/// <summary><c>hexad rotate</c>. No application may notice it.</summary>
internal static class Rotations
{
    private static readonly string[] Internal = [MachineSecrets.ServiceKey, MachineSecrets.NodePassword, MachineSecrets.BusSecret];

    public static void RotateSecrets(ManagedLife life) =>
        ReplacingSecrets(life, () => life.Operator.Achieve(life.AnyRegion, "rotate secrets"));

    /// <summary>After the action, the present secrets between nodes and between machines must be gone.</summary>
    public static void ReplacingSecrets(ManagedLife life, Action rotate)
    {
        string[] old = [.. Internal.Select(name => SecretOf(life.Members[0], name)!)];
        rotate();
        RequireGone(life, old);
        life.RequireRefused(life.Members, MachineDirectory.User, old[1]);
    }

    public static void RotatePassword(ManagedLife life)
    {
        string old = InTwoSteps(life, MachineSecrets.Password);
        life.RequireRefused(life.Members, "default", old);
    }

    public static void RotateAuthority(ManagedLife life)
    {
        string old = life.Members[0].Read("ca.crt")!;
        InTwoSteps(life, MachineSecrets.Authority);
        Server? trusting = Array.Find(life.Members, server => (server.Read("ca.crt") + server.Read("cluster-ca.crt")).Contains(old));
        ClusterLife.Require(trusting is null, Rule.NoFalseOk, $"{trusting} still trusts the old authority");
    }

    /// <summary>A server is away, which is when new secrets are needed most.</summary>
    public static void RotateWithoutOne(ManagedLife life)
    {
        life.ComeToRest();
        Region region = life.AnyRegion;
        life.Outages.Allow(Impact.Failover, region);
        Server absent = life.Dice.Of(region.Members);
        Server[] present = [.. region.Members.Except([absent])];
        string name = life.Dice.Of<string>([MachineSecrets.NodePassword, MachineSecrets.Password, MachineSecrets.Authority]);
        string old = SecretOf(absent, name)!;
        using (life.Dice.Of<Func<IDisposable>>([absent.Kill, absent.CutPower, absent.Hang])())
        {
            life.Tell($"{absent} is away");
            life.Insist(region.Balancer, "DBSIZE");
            string[] commands = name == MachineSecrets.NodePassword ? ["rotate secrets"] : [$"rotate {name}", Finish(name)];
            foreach (string command in commands)
            {
                life.Operator.Achieve(() => life.Dice.Of(present), () => command);
                life.UpdateClients(life.Dice.Of(present));
            }

            bool isNamed = life.Operator.Examine(region, followsAdvice: false)
                .Any(found => found.Code == FindingCode.SecretsUnconfirmed && found.Problem.Contains(absent.Address));
            ClusterLife.Require(isNamed, Rule.NoFalseOk, $"status does not say that {absent} lacks the new {name}");
            life.Count(ManagedEvent.RotationMissed);
        }

        life.ComeToRest();
        RequireGone(life, old);
        if (name != MachineSecrets.Authority)
            life.RequireRefused(life.Members, name == MachineSecrets.Password ? "default" : MachineDirectory.User, old);
    }

    /// <summary>A server misses a rotation, and returns without its key. It then needs the commands that <c>status</c> prints.</summary>
    public static void LoseMachineKey(ManagedLife life)
    {
        life.ComeToRest();
        Region region = life.AnyRegion;
        life.Outages.Allow(Impact.Failover, region);
        Server absent = life.Dice.Of(region.Members), member = region.Members.First(server => server != absent);
        using (absent.Kill())
        {
            life.Tell($"{absent} is away, and its key is damaged");
            absent.Hardware.Disk.Place($"{Server.Root}/secrets/.machine-key", "damaged"u8);
            life.Insist(region.Balancer, "DBSIZE");
            life.Operator.Achieve(() => member, static () => "rotate secrets");
        }

        (string printToken, string mend) = ($"token --for {absent}", "mend secrets --token");
        string status = life.Operator.Type(member, "status").Output;
        ClusterLife.Require(status.Contains(printToken) && status.Contains(mend), Rule.NoDeadEnd, $"status has no way back for {absent}");
        string token = life.Operator.Achieve(() => member, () => printToken).Output.Trim();
        life.Operator.Achieve(() => absent, () => $"{mend} {token}");
    }

    /// <summary>All servers of both regions use the same secrets.</summary>
    public static void CheckSecrets(ManagedLife life)
    {
        foreach (string name in Internal.Append(MachineSecrets.Password).Append(MachineSecrets.Authority))
        {
            ClusterLife.Require(life.Members.DistinctBy(server => SecretOf(server, name)).Count() == 1, Rule.NoFalseOk,
                $"status says OK, but the machines differ in their {name}");
        }
    }

    public static string? SecretOf(Server server, string name) => server.Read($"secrets/{name}")?.TrimEnd();

    // The applications take the new password only for new connections.
    private static string Finish(string name) => $"rotate {name} --finish{(name == MachineSecrets.Password ? " --keep-old-clients" : "")}";

    private static string InTwoSteps(ManagedLife life, string name)
    {
        string old = SecretOf(life.Members[0], name)!;
        // Only the server of the command is sure to have what the clients need.
        Server server = life.Members[0];
        life.Operator.Achieve(() => server = life.AnyRegion.Any, () => $"rotate {name}");
        Ambient.Sleep(life.Dice.Between(10, 1500));
        life.UpdateClients(server);
        life.Operator.Achieve(() => server = life.AnyRegion.Any, () => Finish(name));
        life.UpdateClients(server);
        RequireGone(life, old);
        return old;
    }

    // What the command has reported must also hold after a power failure.
    private static void RequireGone(ManagedLife life, params string[] oldSecrets)
    {
        if (life.Dice.OneIn(4))
        {
            Server struck = life.Dice.Of(life.Members);
            life.Tell($"The power of {struck} fails");
            life.Outages.Allow(Impact.Failover, struck.Region).Dispose();
            struck.CutPower().Dispose();
            life.Count(ManagedEvent.PowerCutAfterRotation);
        }

        // A server that a fault has kept away catches up, and status does not say OK before.
        life.ComeToRest();
        foreach (Server server in life.Members)
        {
            string? file = Array.Find(server.Hardware.Disk.List($"{Server.Root}/secrets"),
                name => oldSecrets.Any(SecretOf(server, name)!.Contains));
            ClusterLife.Require(file is null, Rule.NoFalseOk, $"after the rotation, {server} has an old secret in {file}");
        }
    }
}
