using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Asks nodes all at once, for a check that has to end in time whatever their state is.</summary>
internal static class QuickCalls
{
    /// <summary>The replies of those nodes that have answered all commands in time, and without an error.</summary>
    public static Dictionary<Endpoint, Reply[]> Ask(
        MachineDirectory machine, IEnumerable<Endpoint> nodes, int timeoutMs, params string[][] commands)
    {
        Credentials login = machine.Login;
        Dictionary<Endpoint, Task<Reply[]?>> calls =
            nodes.Distinct().ToDictionary(static node => node, node => Ambient.Start(() => AskOne(node, login, timeoutMs, commands)));
        Ambient.Wait(Task.WhenAll(calls.Values), timeoutMs);
        Dictionary<Endpoint, Reply[]> answers = [];
        foreach ((Endpoint node, Task<Reply[]?> call) in calls)
            if (call.IsCompleted && Ambient.ResultOf(call) is { } replies) answers[node] = replies;
        return answers;
    }

    private static Reply[]? AskOne(Endpoint node, Credentials login, int timeoutMs, string[][] commands)
    {
        using var client = new NodeClient([node], login, new CallTimeouts(timeoutMs));
        List<Reply> replies = [];
        foreach (string[] command in commands)
        {
            if (client.Call(command).Value is not { } reply) return null;
            replies.Add(reply);
        }

        return [.. replies];
    }
}
