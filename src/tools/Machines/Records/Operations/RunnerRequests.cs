using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Whether a machine's service can run a kind of operation.</summary>
internal enum RunnerSupport
{
    Silent,
    TooOld,
    Supported,
}

/// <summary>What a verb asks the runners of the machines.</summary>
internal static class RunnerRequests
{
    /// <summary>The reply has the kinds that the service can run. It also makes its runner look for work at once.</summary>
    public const string Kinds = "OPERATIONS";

    private const int AnswerMs = 4000;

    /// <summary>By the address of each machine.</summary>
    public static Dictionary<string, RunnerSupport> Ask(MachineDirectory machine, IEnumerable<string> addresses, OperationKind kind) =>
        AskAll(addresses, address => AskOne(machine, machine.Settings.ServiceAt(address), $"{kind}"));

    /// <summary>For services of any region, which may have other ports.</summary>
    public static bool IsAnyTooOld(MachineDirectory machine, IEnumerable<Endpoint> services, OperationKind kind) =>
        AskAll(services, service => AskOne(machine, service, $"{kind}")).ContainsValue(RunnerSupport.TooOld);

    /// <summary>Whether each machine answers, and has a word in its reply to <see cref="Kinds"/>.</summary>
    public static bool DoAllSupport(MachineDirectory machine, IEnumerable<string> addresses, string kind) =>
        AskAll(addresses, it => AskOne(machine, machine.Settings.ServiceAt(it), kind))
            .All(static it => it.Value == RunnerSupport.Supported);

    /// <summary>Sends a request to several services at once, and joins the replies of those that take it in time.</summary>
    public static string[] CallAll(MachineDirectory machine, IEnumerable<string> addresses, string request, params string[] arguments)
    {
        Task<string[]>[] calls = [.. addresses.Distinct().Select(address => Ambient.Start(() => Call(address)))];
        Ambient.Wait(Task.WhenAll(calls), AnswerMs);
        return [.. calls.Where(static call => call.IsCompleted).SelectMany(static call => Ambient.ResultOf(call))];

        string[] Call(string address)
        {
            try
            {
                return Peers.Call(machine, machine.Settings.ServiceAt(address), request, arguments);
            }
            catch (Exception e) when (MachineException.IsExpected(e))
            {
                return [];
            }
        }
    }

    private static Dictionary<T, RunnerSupport> AskAll<T>(IEnumerable<T> targets, Func<T, RunnerSupport> ask) where T : notnull
    {
        var calls = targets.Distinct().ToDictionary(static it => it, it => Ambient.Start(() => ask(it)));
        Ambient.Wait(Task.WhenAll(calls.Values), AnswerMs);
        return calls.ToDictionary(static it => it.Key,
            static it => it.Value.IsCompleted ? Ambient.ResultOf(it.Value) : RunnerSupport.Silent);
    }

    private static RunnerSupport AskOne(MachineDirectory machine, Endpoint service, string kind)
    {
        try
        {
            string[] kinds = Peers.Call(machine, service, Kinds);
            return kinds.Contains(kind) ? RunnerSupport.Supported : RunnerSupport.TooOld;
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            return e is MachineException { IsUnknownRequest: true } ? RunnerSupport.TooOld : RunnerSupport.Silent;
        }
    }
}
