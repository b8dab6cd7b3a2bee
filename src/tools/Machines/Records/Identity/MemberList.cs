using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The addresses in the last goal that included this machine. A file keeps them, since a reset node forgets them.</summary>
internal static class MemberList
{
    private const string FileName = "members";

    public static string[] Read(MachineDirectory machine) => AddressList.Read(machine.PathOf(FileName));

    public static void Write(MachineDirectory machine, ClusterGoal goal) =>
        AddressList.Write(machine.PathOf(FileName), goal.Machines.Select(static listed => listed.Name));
}
