using System;
using System.IO;
using System.Text;

using Hexad.Client;
using Hexad.Control;
using Hexad.Life;
using Hexad.Machines;

using Operation = Hexad.Control.Operation;

namespace Hexad.Tools.Tests;

/// <summary>A single shard on three simulated machines, on which a test runs verbs and works of its own.</summary>
internal sealed class OperationScene
{
    private readonly SimulatedMachines _machines;

    public OperationScene(SimulatedMachines machines) => OperationFaults.Form(_machines = machines, "create");

    /// <summary>With an answer, the verb has a terminal.</summary>
    public VirtualTool Begin(int number, Func<CommandLine, NodeSession, int> body, string? answer = null)
    {
        var verb = new MachineCommand("restore", "", "", [], line =>
        {
            using NodeSession node = NodeSession.ToCluster(line.Machine);
            return body(line, node);
        })
        { Example = "" };
        ToolConsole ConsoleOf(Stream output) => new(new MemoryStream(Encoding.UTF8.GetBytes(answer ?? "")), output, output)
        {
            InputIsTerminal = answer is not null,
            OutputIsTerminal = answer is not null,
        };
        return new VirtualTool(_machines.World, output => verb.Run([], ConsoleOf(output))) { Machine = _machines[number] };
    }

    /// <summary>Submits a work that stays in its terminal.</summary>
    public VirtualTool Submit(int number, OperationKind kind, string argument, OperationWork work) => Begin(number, (line, node) =>
    {
        var run = new OperationRun(line, node, line.Log(line.Commands)) { WorkHere = work, OnInterrupt = OnInterrupt.Cancel };
        return run.Run(run.New(kind, argument) with { Place = OperationPlace.Terminal });
    });

    public void Store(Operation operation) => SimulatedMachines.AssertExit(0, Begin(1, (_, node) =>
        node.Facts.Update(operation.Entry, _ => operation.Encode()) is null ? 1 : 0));
}
