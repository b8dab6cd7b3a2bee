using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The end of <c>rotate password --finish</c>: the clients that are still connected with the old password.</summary>
internal static class OldClients
{
    public static readonly Flag Option =
        new("--close-old-clients", "", "With password --finish: closes the connections that the old password has opened");

    private const int MaxNamedHosts = 5;

    public static void CheckOption(CommandLine line)
    {
        if (line.Has(Option.Name) && !(line.Argument == MachineSecrets.Password && line.Has("--finish")))
            throw MachineException.Usage($"{Option.Name} is only for '{line.Typed("rotate password --finish")}'.");
    }

    /// <summary>Prints how many there are on these machines. With <see cref="Option"/>, it closes them, or fails.</summary>
    public static void Report(CommandLine line, IEnumerable<Endpoint> services)
    {
        bool closes = line.Has(Option.Name);
        string action = closes ? OldClientRequests.Close : OldClientRequests.Count;
        List<string> hosts = [], failures = [];
        foreach (Endpoint service in services)
        {
            try
            {
                hosts.AddRange(Peers.Call(line.Machine, service, OldClientRequests.Request, action));
            }
            catch (MachineException e)
            {
                failures.Add($"Clients with the old password may still be connected to {service.Host}. {e.Message}");
            }
        }

        line.Report.Add("old-clients", ("count", hosts.Count), ("hosts", hosts.Distinct()), ("closed", closes));
        if (hosts.Count > 0) line.Print(Describe(line, hosts));
        else if (failures.Count == 0) line.Print("No client is connected with the old password.");
        if (closes && failures.Count > 0) throw new MachineException(string.Join('\n', failures));
        foreach (string failure in failures) line.Warn(failure);
    }

    private static string Describe(CommandLine line, List<string> hosts)
    {
        string[] distinct = [.. hosts.Distinct().Order(StringComparer.Ordinal)];
        string origins = string.Join(", ", distinct.Take(MaxNamedHosts))
            + (distinct.Length > MaxNamedHosts ? $" and {distinct.Length - MaxNamedHosts} more" : "");
        string clients = hosts.Count == 1 ? "1 client" : $"{hosts.Count} clients";
        if (line.Has(Option.Name)) return $"Disconnected {clients} with the old password, from {origins}.";
        return $"{clients} {(hosts.Count == 1 ? "is" : "are")} still connected with the old password, from {origins}.\n"
            + $"To disconnect them, run '{line.Typed($"rotate password --finish {Option.Name}")}'.";
    }
}
