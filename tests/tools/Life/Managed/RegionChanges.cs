using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Life;

/// <summary>What concerns both regions of a managed cluster.</summary>
internal static class RegionChanges
{
    /// <summary>The source makes a user and deletes it, which may overtake the standby's round.</summary>
    public static void RevokeInBothRegions(ManagedLife life)
    {
        (Region source, Region standby) = (life.Source, life.Standby!);
        bool HasUser() => life.Insist(standby.Balancer, "ACL", "USERS").Elements.Any(static name => name.Text == "report");
        life.Operator.Achieve(standby, $"regions --name region-{standby.Balancer.Host.Split('.')[1]}");
        life.Insist(source.Balancer, "ACL", "SETUSER", "report", "on", ">report", "%R~*", "+@read");
        if (life.Dice.OneIn(2)) Ambient.Sleep(life.Dice.Between(1, 6000));
        else DataChecks.Eventually(life, () => HasUser() ? null : "the standby lacks a new user");
        life.Insist(source.Balancer, "ACL", "DELUSER", "report");
        life.ComeToRest();
        ManagedLife.AwaitRepair(() => HasUser() ? "the standby keeps a deleted user" : null);
        life.RequireRefused(life.Members, "report", "report");
    }

    /// <summary>
    /// The standby is promoted and fences its source while the machine that it has followed is off. The clients stay with the
    /// source, so that is opened again after the fence, and the standby gets a new copy.
    /// </summary>
    public static void PromoteByMistake(ManagedLife life)
    {
        life.ComeToRest();
        (Region source, Region standby) = (life.Source, life.Standby!);
        using var allowance = life.Outages.Allow(Impact.Outage);
        string Field(Region region, string name) => life.Insist(region.Balancer, "CLUSTER", "STANDBY", "STATUS").Find(name)!.Text;

        life.Operator.Achieve(standby, "promote --no-fence --yes");
        source.IsDisturbed = true;
        using ((source.Find(Field(standby, "source").Split(':')[0]) ?? source.Any).CutPower())
        {
            foreach (Region region in life.Regions)
                ManagedLife.AwaitRepair(() => ReportsTwoSides(life, region) ? null : $"{region} does not report that both take writes");
            life.Operator.Achieve(standby, "promote --yes");
            ManagedLife.AwaitRepair(() => Field(source, "state") == "sealed" ? null : "the fence does not reach the former source");
            ManagedLife.AwaitRepair(() => ReportsTwoSides(life, standby) ? "the fence stays pending" : null);
        }

        life.Insist(source.Balancer, "CLUSTER", "STANDBY", "UNSEAL");
        life.Operator.Achieve(() => standby.Any, () => $"standby {standby.Any} --replace --no-keep --yes");
        life.ComeToRest();
    }

    private static bool ReportsTwoSides(ManagedLife life, Region region) =>
        Array.Exists(life.Operator.Examine(region, followsAdvice: false), static found => found.Code == FindingCode.TwoSidesWrite);
}
