using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.Core;
using Hexad.Durability;

namespace Hexad.Backup;

/// <summary>Reads the shared document without a node.</summary>
public static class StoredFacts
{
    /// <summary>The tools' entries in the newest intact file of a machine's nodes; null if there is none.</summary>
    public static Dictionary<string, string>? EntriesOn(MachineDirectory machine)
    {
        SharedDocument[] copies = [.. machine.Nodes.Select((_, index) => machine.ViewFile(index) + FactsFile.Suffix).Where(Files.Exists)
            .Select(static file => FactsFile.Decode(Files.ReadAllBytes(file))?.Document).OfType<SharedDocument>()];
        return copies is [] ? null : copies.Aggregate(static (newest, next) => newest.OrNewer(next)).Under(SharedDocument.ToolPrefix)
            .ToDictionary(static entry => TextOf(entry.Name), static entry => TextOf(entry.Value));
    }

    /// <summary>The users in saved settings, as ACL LIST prints them; null if the settings are damaged.</summary>
    internal static string[]? UsersIn(byte[] settings) =>
        SharedDocument.Decode(settings)?.Under("user:").Select(static user => TextOf($"user {user.Name} {user.Value}")).ToArray();

    private static string TextOf(string stored) => LosslessUtf8.GetString(Encoding.Latin1.GetBytes(stored));
}
