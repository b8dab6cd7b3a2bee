using System.Collections.Generic;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>What the service of a machine reports.</summary>
/// <param name="Silence">Why it has not answered; null if it has.</param>
/// <param name="Failures">The duties whose last run has failed, each with the reason.</param>
internal sealed record ServiceHealth(string? Silence, IReadOnlyList<string> Failures)
{
    public bool Answers => Silence is null;

    public static ServiceHealth Of(MachineDirectory machine, string address)
    {
        try
        {
            return new ServiceHealth(null, Peers.Call(machine, machine.Settings.ServiceAt(address), "FAILURES"));
        }
        catch (MachineException e)
        {
            return new ServiceHealth(e.Message, []);
        }
    }
}
