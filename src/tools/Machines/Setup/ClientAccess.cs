using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>What applications need to connect.</summary>
internal static class ClientAccess
{
    /// <summary>The name under which clients verify this machine.</summary>
    public static string HostOf(MachineDirectory machine) =>
        machine.Settings.HostNames.FirstOrDefault(static name => !name.StartsWith('*')) ?? machine.Settings.Address;

    public static string Describe(MachineDirectory machine)
    {
        MachineSettings settings = machine.Settings;
        string Url(string scheme, int port) =>
            $"{scheme}://default:{machine.Secret(MachineSecrets.Password)}@{new Endpoint(HostOf(machine), port)}";
        return "Clients connect to this or any other machine:\n"
            + (settings.RequiresClientTls ? "" : $"  without TLS     {Url("redis", settings.Port)}\n")
            + $"  URL             {Url("rediss", settings.TlsPort)}\n  CA certificate  {machine.TrustFile}";
    }
}
