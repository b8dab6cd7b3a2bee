using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;

namespace Hexad.Transfer;

/// <summary>Finds the values of types that Hexad does not have. It scans only servers that are newer, or have other modules.</summary>
public static class ForeignValues
{
    private const string ModulePrefix = "module:name=";

    private static readonly Version NewestRedis = new(8, 8, int.MaxValue), NewestValkey = new(9, 1, int.MaxValue);

    private static readonly string[] KnownModules = ["ReJSON", "bf", "search", "timeseries", "vectorset"];

    /// <summary>As TYPE names them.</summary>
    public static IReadOnlyList<string> KnownTypes { get; } =
    [
        "string", "list", "set", "zset", "hash", "stream", "ReJSON-RL", "MBbloom--", "MBbloomCF", "CMSk-TYPE", "TopK-TYPE", "TDIS-TYPE",
        "vectorset", "array", "TSDB-TYPE", "trietype0",
    ];

    internal static void Find(IEnumerable<ScannedServer> servers, ImportFindings findings)
    {
        SortedDictionary<string, (long Count, SourceKey Example)> types = new(StringComparer.Ordinal);
        foreach (ScannedServer server in servers.Where(MayHaveSome))
        {
            if (IsNewer(server))
                findings.Add("newer-source", ImportSeverity.Unknown, $"whether Hexad reads the newer formats of {server.Node.Address}.");
            foreach (int database in server.Databases) server.Scan(database, keys => Count(server, database, keys));
        }

        foreach ((string type, (long count, SourceKey example)) in types)
        {
            findings.Add("foreign-type", ImportSeverity.Obstacle, $"{count} values of the type {type} cannot be copied, such as {example}. "
                + "The import stops at the first of them, so move them elsewhere before.");
        }

        if (types.Count == 0) findings.Add("known-types", ImportSeverity.Note, "Hexad has the types of all values.");

        void Count(ScannedServer server, int database, byte[][] keys)
        {
            foreach ((byte[] key, Reply type) in keys.Zip(server.CallForEach("TYPE", keys)))
            {
                if (type.IsError) throw new ImportException($"{server.Node.Address} refuses TYPE: {type.Text}");
                if (type.Text == "none" || KnownTypes.Contains(type.Text)) continue;
                types[type.Text] = (types.GetValueOrDefault(type.Text).Count + 1, new SourceKey(database, key));
            }
        }
    }

    private static bool MayHaveSome(ScannedServer server)
    {
        if (server.IsHexad) return false;
        string[] modules = [.. server.Info.Split('\n').Where(static line => line.StartsWith(ModulePrefix, StringComparison.Ordinal))
            .Select(static line => line[ModulePrefix.Length..].Split(',')[0])];
        // Valkey's modules have the names of those of Redis, and other types. Its Lua is a module too.
        bool isValkey = InfoText.Field(server.Info, "valkey_version") is not null;
        return IsNewer(server) || !server.Info.Contains("# Modules", StringComparison.Ordinal)
            || modules.Any(name => isValkey ? name != "lua" : !KnownModules.Contains(name));
    }

    private static bool IsNewer(ScannedServer server) =>
        Version.TryParse(InfoText.Field(server.Info, "valkey_version"), out Version? valkey) ? valkey > NewestValkey
        : Version.TryParse(InfoText.Field(server.Info, "redis_version"), out Version? redis) && redis > NewestRedis;
}
