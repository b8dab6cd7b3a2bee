using System.Linq;

namespace Hexad.Life;

/// <summary>Sets everything up.</summary>
internal static class Creation
{
    public static void Run(ClusterLife life)
    {
        life.Insist(life.Rehearsal.Add(1)[0].Endpoint, "CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        if (life.Fleet is { } fleet) fleet.Create();
        else Create(life, life.Source, life.Source.Add(life.Settings.IsSingleShard ? 3 : life.Dice.Of(4, 4, 6)));
        life.Insist(life.Source.Balancer, "FT.CREATE", Contents.Index, "PREFIX", "1", $"{Key.Indexed}:", "SCHEMA", "title", "TEXT");
        life.Insist(life.Source.Balancer, Upkeep.LibraryLoad(Contents.Library, 0));
        life.Writer.Resume();
        life.Reader.Start();
        life.Backup.BeginAnew();
        Create(life, life.Standby, life.Standby.Add(life.Settings.IsSingleShard ? 3 : 4));
        life.Operator.Achieve(life.Standby, () => $"standby {life.Standby} {life.Source}");
        foreach (Side side in life.Dice.OneIn(3) && life.Operator.Knows("shared-settings") ? (Side[])[life.Source, life.Standby] : [])
            life.Operator.Achieve(side, () => $"shared-settings {side.Any} on");
        life.Operator.Mend();
        HealthChecks.Run(life);
    }

    public static void Create(ClusterLife life, Side side, Machine[] machines)
    {
        string groups = life.Settings.IsSingleShard ? "" : $" --cluster-key-group {Key.Grouped}={Key.Grouped}:";
        string verb = life.Dice.Of("create", "scale");
        side.Outsiders = [.. side.Outsiders.Except(machines)];
        life.Operator.Achieve(side, () => $"{verb} {Membership.Shape(life, machines)} --cluster-durable --cluster-changes{groups}");
    }
}
