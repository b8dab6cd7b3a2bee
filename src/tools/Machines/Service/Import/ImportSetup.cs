using System;
using System.Net;
using Hexad.Client;
using Hexad.Transfer;

namespace Hexad.Machines;

/// <summary>Checks that the services can run an import, and prepares its goal.</summary>
internal static class ImportSetup
{
    /// <summary>Stores the secrets, and returns a goal for this machine that names them.</summary>
    public static ImportGoal NewGoal(
        MachineDirectory machine, NodeSession node, SourceAccess access, ImportMethod method, ImportStage stage)
    {
        string address = machine.Settings.Address;
        // Machines that have loopback addresses themselves are all on one host.
        bool isLocal = access.Url is not { } url || (IsLoopback(url.Host) && !IsLoopback(address));
        return new ImportGoal(SourceSecrets.Store(machine, node, access), $"{access}", method, stage, address)
        {
            Home = isLocal ? address : null,
        };
    }

    public static bool CanServiceRead(MachineDirectory machine, string path) =>
        Peers.CallOwn(machine, ImportRequests.Check, path) is [[_, ..] seen] && seen == ImportRequests.Describe(path);

    private static bool IsLoopback(string? host) => string.Equals(host, "localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(host, out IPAddress? address) && IPAddress.IsLoopback(address));
}
