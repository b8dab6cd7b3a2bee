using System;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

/// <summary><c>hexad rotate</c>. No application may notice it.</summary>
internal static class Rotations
{
    private static readonly string[] Internal = [MachineSecrets.ServiceKey, MachineSecrets.NodePassword, MachineSecrets.BusSecret];

    public static void RotateSecrets(ManagedLife life)
    {
        string[] old = [.. Internal.Select(name => SecretOf(life.Members[0], name)!)];
        life.Operator.Achieve(life.AnyRegion, "rotate secrets");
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

    /// <summary>A server is down, which is when new secrets are needed most.</summary>
    public static void RotateWithoutOne(ManagedLife life)
    {
        life.ComeToRest();
        Region region = life.Source;
        life.Outages.Allow(Impact.Failover, region);
        Server absent = life.Dice.Of(region.Members);
        using IDisposable outage = absent.Kill();
        life.Insist(region.Balancer, "DBSIZE");
        Result result = life.Operator.Type(region.Any, "rotate secrets");
        KnownFault known = result.Output.Contains($"{absent} does not answer") ? KnownFault.RotationNeedsAllMachines : KnownFault.None;
        life.Check(() => ClusterLife.Require(result.IsOk, Rule.NoDeadEnd, $"with one machine down, {result.Output}", known));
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

    private static string? SecretOf(Server server, string name) => server.Read($"secrets/{name}")?.TrimEnd();

    private static string InTwoSteps(ManagedLife life, string name)
    {
        string old = SecretOf(life.Members[0], name)!;
        life.Operator.Achieve(life.AnyRegion, $"rotate {name}");
        Ambient.Sleep(life.Dice.Between(10, 1500));
        life.UpdateClients(life.Dice.Of(life.Members));
        life.Operator.Achieve(life.AnyRegion, $"rotate {name} --finish");
        life.UpdateClients(life.Dice.Of(life.Members));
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

        foreach (Server server in life.Members)
        {
            string? file = Array.Find(server.Hardware.Disk.List($"{Server.Root}/secrets"),
                name => oldSecrets.Any(SecretOf(server, name)!.Contains));
            ClusterLife.Require(file is null, Rule.NoFalseOk, $"after the rotation, {server} has an old secret in {file}");
        }
    }
}
