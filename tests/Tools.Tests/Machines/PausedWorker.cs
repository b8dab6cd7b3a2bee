using System;
using System.Text;
using System.Text.RegularExpressions;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Hexad.Machines;

using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>A command whose worker is paused before a request. Its heartbeat stops too, so another machine takes over.</summary>
internal sealed record PausedWorker(VirtualTool Terminal, VirtualTool Worker)
{
    /// <summary>Pauses before the first request with this argument.</summary>
    public static PausedWorker Begin(SimulatedMachines machines, int number, string command, string argument) =>
        Begin(machines, number, command, request => request.Contains($"\n{argument}\r"));

    public static PausedWorker Begin(SimulatedMachines machines, int number, string command, Func<string, bool> isMeant)
    {
        VirtualTool? paused = null;
        machines.World.HexadStarted += Watch;
        VirtualTool terminal = machines.Begin(number, command);
        Ambient.Host!.Wait(() => paused is not null || terminal.HasEnded, 120_000);
        machines.World.HexadStarted -= Watch;
        Assert.True(paused is not null, $"No worker has sent the request: {terminal.Output}");
        return new PausedWorker(terminal, paused);

        void Watch(VirtualTool tool)
        {
            if (tool.Arguments is not ["service", var verb, ..] || !OperationWorker.IsVerb(verb)) return;
            tool.BeforeSend = (_, request) =>
            {
                if (paused is not null || !isMeant(Encoding.Latin1.GetString(request))) return;
                (paused = tool).SetPaused(true);
                tool.Wait(() => !tool.IsPaused, -1);
            };
        }
    }

    /// <summary>Waits until a machine lists the end of the operation, and checks a condition meanwhile. It must not have failed.</summary>
    public void AwaitEnd(SimulatedMachines machines, int number, Action? check = null)
    {
        string id = Worker.Arguments[1].Split(':')[1], state = "";
        Polling.Until(HasEnded, 240_000, 1000);
        if (state is not ("done" or "cancelled")) Assert.Fail($"{state}: {machines.Type(number, $"operations {id}", exitCode: 1)}");

        // During a failover the list comes from a copy, which may lack the record.
        bool HasEnded()
        {
            check?.Invoke();
            VirtualTool list = machines.Begin(number, "operations");
            Assert.True(list.WaitForExit(120_000));
            state = Regex.Match(list.Output, $@"{id} on \S+: (\w+)").Groups[1].Value;
            return state is not ("" or "running");
        }
    }

    /// <summary>Lets the worker go on until it exits.</summary>
    public void Resume()
    {
        Worker.SetPaused(false);
        Assert.True(Worker.WaitForExit(240_000));
    }
}
