using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Finds secrets that are damaged, and that the machine cannot make anew.</summary>
internal static class DamagedSecrets
{
    public static string[] NamesOn(MachineDirectory machine) => FileChecksum.DamagedIn(machine.SecretsFolder);

    /// <summary>Keeps a damaged secret from spreading to other machines.</summary>
    public static void RequireNone(MachineDirectory machine)
    {
        if (NamesOn(machine) is [var name, ..])
            throw new MachineException($"The secret {name} of {machine.Settings.Address} is damaged. See 'hexad status' there.");
    }

    /// <summary>Adds the checksums that an earlier release, or a power failure, has left out.</summary>
    public static void AddChecksums(MachineDirectory machine)
    {
        IEnumerable<string> secrets = machine.ReadSecrets().Keys.Where(MachineSecrets.HasChecksum).Select(machine.SecretFile);
        foreach (string file in secrets.Append(machine.Certificates.Files.CertificateFile).Where(Files.Exists)) FileChecksum.Adopt(file);
    }

    public static IEnumerable<Finding> Findings(MachineDirectory machine, CommandText commands)
    {
        string address = machine.Settings.Address;
        foreach (string file in NamesOn(machine).Select(machine.SecretFile))
        {
            yield return Finding.Risk(FindingCode.DamagedSecret, address, $"The secret {file} on {address} is damaged or missing.",
                "It does not have its checksum.",
                $"If you have changed it yourself, remove {FileChecksum.ChecksumFileOf(file)}. Otherwise print a token on another machine, "
                + "and run: " + commands.ForMachine("mend", "secrets", "--token", Placeholder.Token));
        }
    }
}
