// A client that may write the shared document can store a signed restore again. So the services remember the orders that have ended,
// in a file that no client reaches. Each line is one order:
//
//   5f3a9c01 1767225600000 Done        the id, the time of the order, and its end
//
// A line also ends the earlier orders of its id. One machine that has it is enough, since a worker asks all.
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

internal enum OrderEnd
{
    Stopped,
    Done,
}

internal static class EndedOrders
{
    /// <summary>Adds the lines in its arguments, and returns all.</summary>
    public const string Request = "ENDED-ORDERS";

    /// <summary>No worker takes up an older order, so its line is not needed for ever.</summary>
    public const int LifetimeMs = 24 * 3_600_000;

    private const string FileName = "ended-orders";

    /// <summary>Notifies the services that answer, if the operation is a restore.</summary>
    public static void Add(MachineDirectory machine, Operation operation, OrderEnd end = OrderEnd.Stopped)
    {
        if (operation.Kind != OperationKind.Restore) return;
        RunnerRequests.CallAll(machine, MembersOf(machine), Request, $"{Line.Of(operation, end)}");
    }

    /// <summary>Null if no machine knows of an end.</summary>
    public static OrderEnd? Find(MachineDirectory machine, Operation operation)
    {
        var done = Line.Of(operation, OrderEnd.Done);
        List<Line> lines = Parse([.. Read(machine), .. RunnerRequests.CallAll(machine, MembersOf(machine), Request)]);
        if (lines.Contains(done)) return OrderEnd.Done;
        return lines.Exists(line => line.Id == done.Id && line.OrderedUnixMs >= done.OrderedUnixMs) ? OrderEnd.Stopped : null;
    }

    /// <summary>The caller holds a lock.</summary>
    public static string[] Answer(MachineDirectory machine, string[] added)
    {
        // The clocks of the machines differ.
        long oldestUnixMs = Ambient.UnixMs - (2 * LifetimeMs);
        string[] lines = [.. Parse(Read(machine).Union(added)).Where(it => it.OrderedUnixMs > oldestUnixMs).Select(static it => $"{it}")];
        if (added.Length > 0) MachineDirectory.Write(machine.PathOf(FileName), string.Join('\n', lines));
        return lines;
    }

    // The goal also names them, but a client can write that, and it needs a node that answers.
    private static IEnumerable<string> MembersOf(MachineDirectory machine) =>
        Enumerable.Range(0, machine.Nodes.Count).SelectMany(machine.HostsKnownTo).Append(machine.Settings.Address);

    private static string[] Read(MachineDirectory machine) =>
        Files.Exists(machine.PathOf(FileName)) ? Files.ReadAllLines(machine.PathOf(FileName)) : [];

    private static List<Line> Parse(IEnumerable<string> lines) => [.. lines.Select(Line.Parse).OfType<Line>()];

    private sealed record Line(string Id, long OrderedUnixMs, string End)
    {
        public static Line Of(Operation operation, OrderEnd end) => new(operation.Id, RestoreOrder.In(operation).OrderedUnixMs, $"{end}");

        public static Line? Parse(string text) =>
            text.Split(' ', 3) is [var id, var time, var end] && InfoFields.NumberIn(time) is { } unixMs ? new(id, unixMs, end) : null;

        public override string ToString() => $"{Id} {OrderedUnixMs} {End}";
    }
}
