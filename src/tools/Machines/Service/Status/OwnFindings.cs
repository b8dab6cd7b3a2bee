using System;
using System.Collections.Generic;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What only a machine itself can find out. It is read from files, so it needs neither the nodes nor the service.</summary>
internal static class OwnFindings
{
    private static readonly Func<MachineDirectory, CommandText, IEnumerable<Finding>>[] Sources =
    [
        TheftMark.Findings,
        PendingCatchUp.Findings,
        IdentityFindings.Of,
        AsideFolder.Findings,
        DamagedSecrets.Findings,
        SecretFindings.OfOwnKey,
        NodeTroubleFindings.Of,
        static (machine, _) => CertificateDuty.Findings(machine),
        static (machine, _) => DutyProcessCrash.Findings(machine),
        EditFindings.Of,
        static (machine, _) => BucketFindings.Of(machine),
    ];

    public static List<Finding> Of(MachineDirectory machine, CommandText commands)
    {
        string address = machine.Settings.Address;
        var findings = new List<Finding>();
        foreach (Func<MachineDirectory, CommandText, IEnumerable<Finding>> source in Sources)
        {
            try
            {
                findings.AddRange(source(machine, commands));
            }
            catch (Exception e) when (MachineException.IsExpected(e))
            {
                findings.Add(Finding.Risk(FindingCode.NotExamined, address, $"The machine {address} cannot examine its files.", e.Message,
                    "Fix that cause."));
            }
        }

        return findings;
    }
}
