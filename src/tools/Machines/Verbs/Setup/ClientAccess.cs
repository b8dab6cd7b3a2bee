using System;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>What applications need to connect.</summary>
internal static class ClientAccess
{
    /// <summary>The name under which clients verify this machine.</summary>
    public static string HostOf(MachineDirectory machine) => machine.Certificates.ClientHost;

    /// <summary>Adds the login to the verb's document, and returns the text for it. Any output but a terminal may be a log.</summary>
    /// <param name="line">The verb.</param>
    /// <param name="hidesPassword">Whether even a terminal does not get it.</param>
    /// <param name="mountedFile">The file from which the password has come, if any. Then the document lacks it too.</param>
    public static string Report(CommandLine line, bool hidesPassword = false, string? mountedFile = null)
    {
        MachineDirectory machine = line.Directory;
        MachineSettings settings = machine.Settings;
        ClientPorts ports = ClientPorts.Of(machine);
        string stored = machine.Secret(MachineSecrets.Password);
        // On a member, a node that is behind may not have the password that a rotation has just made.
        bool isRevoked = SetupMarks.IsPending(machine) && RevokedPasswords.Contains(machine, stored);
        string password = isRevoked ? "YOUR-PASSWORD" : stored;
        line.Report.Add("login", ("user", "default"), ("ca_file", machine.TrustFile), ("password", mountedFile is null ? password : null));
        bool isHidden = !isRevoked && (hidesPassword || mountedFile is not null || !line.Console.OutputIsTerminal);
        string shown = Uri.EscapeDataString(isHidden ? "PASSWORD" : line.Shown(password));
        string Url(string scheme, int port) => $"{scheme}://default:{shown}@{new Endpoint(HostOf(machine), port)}";
        string place = mountedFile
            ?? $"{machine.SecretFile(MachineSecrets.Password)}, or run '{line.Typed("connect --show-password")}'";
        return "Clients connect to this or any other machine:\n"
            + (ports.HasPlain ? $"  without TLS     {Url("redis", ports.PlainPort)}\n" : "")
            + $"  URL             {Url("rediss", settings.TlsPort)}\n"
            + (isHidden ? $"  PASSWORD        see {place}\n" : "")
            + $"  CA certificate  {machine.TrustFile}"
            + (CertificateCommand.NoticeForClients(machine) is { } notice ? $"\n{notice}" : "");
    }
}
