using System;
using System.Linq;
using System.Text;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Hexad.Machines;

using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>What an operation loses.</summary>
public enum OperationLoss
{
    Terminal,

    /// <summary>The machine of its worker, and the terminal too.</summary>
    Machine,

    /// <summary>The same, but that machine comes back at once, with a new address.</summary>
    Address,
}

/// <summary>Stops the workers of operations at a chosen request, and takes their terminal or their machine away there.</summary>
internal sealed class OperationFaults
{
    private const int PatienceMs = 120_000;

    private readonly SimulatedMachines _machines;
    private byte[]? _marker;
    private VirtualTool? _held;

    /// <summary>It sees the workers that start from now on.</summary>
    public OperationFaults(SimulatedMachines machines)
    {
        _machines = machines;
        machines.World.HexadStarted += tool =>
        {
            if (tool.Arguments is ["service", var verb, ..] && (verb == ImportWorker.Verb || OperationWorker.IsVerb(verb)))
                tool.BeforeSend = (_, bytes) => HoldAtMarker(tool, bytes);
        };
    }

    /// <summary>Makes a cluster of three machines with a command such as <c>create --sharded</c>.</summary>
    public static void Form(SimulatedMachines machines, string setup, int first = 1)
    {
        machines.Type(first, setup);
        for (int number = first + 1; number < first + 3; number++) machines.Type(number, $"join {machines.Type(first, "token")}");
        machines.Type(first, "status --wait 60");
    }

    public static void Until(Func<bool> holds) => Assert.True(Polling.Until(holds, PatienceMs, 500));

    /// <summary>Types a command, and holds the thread of a worker that is about to send a text, such as <c>stage Running</c>.</summary>
    public (VirtualTool Terminal, VirtualTool Worker) Hold(int number, string command, string marker)
    {
        _marker = Encoding.ASCII.GetBytes(marker);
        VirtualTool terminal = _machines.Begin(number, command);
        Ambient.Host!.Wait(() => _held is not null || terminal.ExitCode is not null, PatienceMs);
        Assert.True(_held is not null, $"No worker has sent '{marker}': {terminal.Output}");
        return (terminal, _held);
    }

    public void Release() => _held = null;

    /// <summary>Lets the loss strike there. Returns the number of the worker's machine.</summary>
    public int Strike(int number, string command, string marker, OperationLoss loss)
    {
        (VirtualTool terminal, VirtualTool worker) = Hold(number, command, marker);
        terminal.Abort();
        int struck = Enumerable.Range(1, 6).First(each => _machines[each] == worker.Machine);
        if (loss == OperationLoss.Machine) worker.Machine.PowerFailure();
        if (loss == OperationLoss.Address) _machines.ReturnAtNewAddress(struck);
        Release();
        return struck;
    }

    /// <summary>Starts a machine again, if it was lost.</summary>
    public void Revive(int number)
    {
        if (_machines[number].IsOn) return;
        _machines[number].SwitchOn();
        _machines.Type(number, "service start");
        _machines.Type(number, "service wait");
    }

    private void HoldAtMarker(VirtualTool worker, byte[] bytes)
    {
        if (_marker is null || bytes.AsSpan().IndexOf(_marker) < 0) return;
        (_marker, _held) = (null, worker);
        Ambient.Host!.Wait(() => _held != worker, PatienceMs);
    }
}
