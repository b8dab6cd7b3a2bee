using System;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>What applications need to connect.</summary>
internal static class ClientAccess
{
    /// <summary>The name under which clients verify this machine.</summary>
    public static string HostOf(MachineDirectory machine) => machine.Certificates.ClientHost;

    /// <summary>Adds the login to the verb's document, and returns the text for it.</summary>
    public static string Report(CommandLine line)
    {
        MachineDirectory machine = line.Directory;
        MachineSettings settings = machine.Settings;
        ClientPorts ports = ClientPorts.Of(machine);
        string stored = machine.Secret(MachineSecrets.Password);
        // On a member, a node that is behind may not have the password that a rotation has just made.
        string password = SetupMarks.IsPending(machine) && RevokedPasswords.Contains(machine, stored) ? "YOUR-PASSWORD" : stored;
        line.Report.Add("login", ("user", "default"), ("ca_file", machine.TrustFile), ("password", password));
        string shown = Uri.EscapeDataString(line.Shown(password));
        string Url(string scheme, int port) => $"{scheme}://default:{shown}@{new Endpoint(HostOf(machine), port)}";
        return "Clients connect to this or any other machine:\n"
            + (ports.HasPlain ? $"  without TLS     {Url("redis", ports.PlainPort)}\n" : "")
            + $"  URL             {Url("rediss", settings.TlsPort)}\n  CA certificate  {machine.TrustFile}"
            + (CertificateCommand.NoticeForClients(machine) is { } notice ? $"\n{notice}" : "");
    }
}
