using System;
using System.Collections.Generic;

namespace Hexad.Serving;

/// <summary>
/// Commands of Redis and Valkey that Hexad lacks, each with the reason that a client gets. Remove a command from this list when you add it;
/// a test compares the list with the recorded command tables.
/// </summary>
public static class MissingCommands
{
    private static readonly (string Reason, string[] Names)[] Features =
    [
    ];

    private static readonly Dictionary<string, string> Reasons = ByName();

    /// <summary>The names, subcommands as <c>container|subcommand</c>.</summary>
    public static IEnumerable<string> Names => Reasons.Keys;

    /// <summary>Why there is no such command; null if no other server has it either.</summary>
    public static string? Reason(string name) => Reasons.GetValueOrDefault(name);

    private static Dictionary<string, string> ByName()
    {
        var byName = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach ((string reason, string[] names) in Features)
            foreach (string name in names) byName.Add(name, reason);
        return byName;
    }
}
