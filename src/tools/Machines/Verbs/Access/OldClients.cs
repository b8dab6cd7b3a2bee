using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The clients that are still connected with a password that a verb has taken away.</summary>
internal static class OldClients
{
    public static readonly Flag Close =
        new("--close-old-clients", "", "With --finish: closes the connections that the old password has opened (default)");

    public static readonly Flag Keep = new("--keep-old-clients", "", "With --finish: leaves the connections of the old password open");

    private const int MaxNamedHosts = 5;

    public static void CheckOption(CommandLine line)
    {
        if (line.Has(Close.Name) && line.Has(Keep.Name)) throw MachineException.Usage($"Give either {Close.Name} or {Keep.Name}.");
        bool endsPassword = line.Argument == MachineSecrets.Password && line.Has("--finish");
        if (!endsPassword && Array.Find([Close.Name, Keep.Name], line.Has) is { } flag)
            throw MachineException.Usage($"{flag} is only for '{line.Typed("rotate password --finish")}'.");
    }

    /// <summary>Closes those of a user on these machines, or with <see cref="Keep"/> counts them. Returns what to print.</summary>
    public static string End(CommandLine line, NodeSession node, string user, IEnumerable<Endpoint> services, string closingVerb)
    {
        bool closes = !line.Has(Keep.Name);
        string action = closes ? OldClientRequests.Close : OldClientRequests.Count;
        string[] arguments = user == OldClientRequests.ImpliedUser ? [action] : [action, user];
        List<string> hosts = [], failures = [];
        foreach (Endpoint service in services)
        {
            try
            {
                hosts.AddRange(Peers.Call(line.Machine, service, OldClientRequests.Request, arguments));
            }
            catch (MachineException e)
            {
                failures.Add($"Clients with the old password may still be connected to {service.Host}. {e.Message}");
            }
        }

        string advice = $"To disconnect them, run '{line.Typed(closingVerb)}'.";
        bool isOrdered = closes && EndedLogins.TryAdd(line.Machine, node, user);
        line.Report.Add("old-clients", ("count", hosts.Count), ("hosts", hosts.Distinct()), ("closed", closes));
        foreach (string failure in failures)
            line.Warn($"{failure} {(isOrdered ? "That machine disconnects them when it is back." : advice)}");
        if (hosts.Count > 0) return closes ? Describe(hosts, closes) : $"{Describe(hosts, closes)}\n{advice}";
        return $"No client is connected with the old password{(failures.Count > 0 ? " to the machines that answer" : "")}.";
    }

    private static string Describe(List<string> hosts, bool areClosed)
    {
        string[] distinct = [.. hosts.Distinct().Order(StringComparer.Ordinal)];
        string origins = string.Join(", ", distinct.Take(MaxNamedHosts))
            + (distinct.Length > MaxNamedHosts ? $" and {distinct.Length - MaxNamedHosts} more" : "");
        string clients = hosts.Count == 1 ? "1 client" : $"{hosts.Count} clients";
        return areClosed ? $"Disconnected {clients} with the old password, from {origins}."
            : $"{clients} {(hosts.Count == 1 ? "is" : "are")} still connected with the old password, from {origins}.";
    }
}
