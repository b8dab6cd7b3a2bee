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

    /// <summary>An older service would neither take an import over nor erase its login. A silent one is not waited for.</summary>
    public static void RequireKnownToAll(MachineDirectory machine)
    {
        if (Peers.Of(machine).Find(it => IsOlder(machine, it)) is { } service)
            throw new MachineException($"The service of {service.Host} is of an older release. First upgrade and restart it.");
    }

    private static bool IsOlder(MachineDirectory machine, Endpoint service)
    {
        try
        {
            Peers.Call(machine, service, ImportRequests.Check);
            return false;
        }
        catch (MachineException e)
        {
            return e.IsUnknownRequest;
        }
    }

    private static bool IsLoopback(string? host) => string.Equals(host, "localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(host, out IPAddress? address) && IPAddress.IsLoopback(address));
}
