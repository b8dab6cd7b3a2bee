using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What the service of a machine reports.</summary>
/// <param name="Silence">Why it has not answered; null if it has.</param>
/// <param name="Failures">The duties whose last run has failed, each with the reason.</param>
internal sealed record ServiceHealth(string? Silence, IReadOnlyList<DutyFailure> Failures)
{
    public bool Answers => Silence is null;

    /// <summary>Null if the service is silent.</summary>
    public MachineReport? Report { get; init; }

    public bool IsFailing(DutyKind duty) => Failures.Any(failure => failure.Duty == duty);

    /// <summary>Asks the service at an address. <paramref name="commands"/> writes the remedies that are run on this machine.</summary>
    public static ServiceHealth Of(MachineDirectory machine, string address, CommandText? commands = null)
    {
        Endpoint service = machine.Settings.ServiceAt(address);
        try
        {
            string[] reply = Peers.Call(machine, service, "REPORT");
            MachineReport report = address == machine.Settings.Address
                ? MachineReport.Decode(reply, commands ?? CommandText.Verbs, otherMachine: null)
                : MachineReport.Decode(reply, CommandText.Verbs, address);
            return new ServiceHealth(null, report.Failures) { Report = report };
        }
        catch (MachineException e)
        {
            return new ServiceHealth(e.Message, []);
        }
    }
}
