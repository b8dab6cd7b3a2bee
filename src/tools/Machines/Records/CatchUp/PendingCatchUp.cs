using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// A catch-up before it has a record. A stopped cluster stores nothing, and a takeover erases the survivor's position. So the order is a
/// file of this machine, and each node pauses its clients by itself, for a limited time.
/// </summary>
internal static class PendingCatchUp
{
    public const int PauseMs = 5 * 60_000;

    private const int AnswerMs = 3000;
    private const string FileName = "pending-catch-up";

    public static CatchUpOrder? On(MachineDirectory machine) =>
        Files.Exists(machine.PathOf(FileName)) ? CatchUpOrder.Parse(Files.ReadAllText(machine.PathOf(FileName))) : null;

    public static void Begin(MachineDirectory machine, CatchUpOrder order, Endpoint[] nodes)
    {
        bool isRenewal = On(machine) is not null;
        Store(machine, order);
        if (nodes.Except(Pause(machine, nodes, $"{PauseMs}").Keys).FirstOrDefault() is not { } refusing) return;
        if (!isRenewal) End(machine, nodes);
        throw new MachineException($"{refusing} has not paused its clients, so nothing was changed. Try again.");
    }

    /// <summary>Whether all these nodes still have the pause. It ends with their process.</summary>
    public static bool IsPausing(MachineDirectory machine, Endpoint[] nodes) =>
        Pause(machine, nodes).Values.Count(static replies => replies[0].Integer > 0) == nodes.Length;

    public static void End(MachineDirectory machine, IEnumerable<Endpoint> nodes)
    {
        Pause(machine, nodes, "0");
        MachineDirectory.Delete(machine.PathOf(FileName));
    }

    public static IEnumerable<Finding> Findings(MachineDirectory machine, CommandText commands)
    {
        if (On(machine) is not { } order) yield break;
        string address = machine.Settings.Address;
        AdvisedCommand again = commands.ForMachine(order.Verb).If(Precondition.Chosen) with { Machine = address };
        yield return Finding.Risk(FindingCode.OperationFailed, address, $"The catch-up from {order.Newest.Title} has not begun.",
            $"The cluster lacks newer data. Clients wait for up to {PauseMs / 60_000} minutes, and then get the older data.",
            $"Unless its command is still running, repeat it on {address}: " + again);
    }

    // Root must not follow a link in the service's directory, and the service must be able to read the file.
    private static void Store(MachineDirectory machine, CatchUpOrder order)
    {
        string draft = machine.PathOf($"{FileName}.new");
        Files.Delete(draft);
        using (Stream file = Files.Open(draft, FileMode.CreateNew, FileAccess.Write, bufferSize: 0))
        {
            file.Write(Encoding.UTF8.GetBytes(order.Encode()));
            Files.Sync(file);
        }

        if (ServiceUser.IsNeededFor(machine)) ServiceUser.Give(draft);
        Files.Move(draft, machine.PathOf(FileName), overwrite: true);
        Files.SyncFolder(machine.Root);
    }

    private static Dictionary<Endpoint, Reply[]> Pause(MachineDirectory machine, IEnumerable<Endpoint> nodes, params string[] duration) =>
        QuickCalls.Ask(machine, nodes, AnswerMs, [["CLUSTER", "FACTS", "PAUSE", .. duration]]);
}
