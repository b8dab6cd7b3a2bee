using System.Linq;

namespace Hexad.Life;

/// <summary>Makes a cluster of empty nodes.</summary>
internal static class Creation
{
    public static void Create(HandRunLife life, Side side, Machine[] machines)
    {
        string groups = life.Settings.IsSingleShard ? "" : $" --cluster-key-group {Key.Grouped}={Key.Grouped}:";
        string verb = life.Dice.Of("create", "scale");
        side.Outsiders = [.. side.Outsiders.Except(machines)];
        life.Operator.Achieve(side, () => $"{verb} {Membership.Shape(life, machines)} --cluster-durable --cluster-changes{groups}");
    }
}
