// Notices that a server has been written to, by its INFO alone. The replication offset is no sign, since pings and expirations move it.
//
//   rdb_changes_since_last_save     decides, unless a save has reset it, or expiring fields may have moved it
//   the calls of write commands     decide otherwise, although some of them change nothing
//   the keys without an expiration  show only some writes
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Transfer;

internal sealed class WriteWatch(ScannedServer server)
{
    private const string Changes = "rdb_changes_since_last_save", CallsPrefix = "cmdstat_";

    private string _before = Read(server);

    /// <summary>Whether there was a time in which a write could have gone unnoticed.</summary>
    public bool HasGap { get; private set; }

    /// <summary>What has happened to the server since the last call; null if nothing has.</summary>
    public string? FindChange()
    {
        (string before, string now) = (_before, Read(server));
        _before = now;
        if (Differs("run_id", "role")) return "has restarted or had a failover";
        bool hasSaved = Differs("rdb_last_save_time", "rdb_saves");
        bool hasExpiredFields = !server.IsHexad && Differs("expired_subkeys", "expired_fields");
        // A proxy may always show 0.
        bool counts = InfoText.Field(now, Changes) is { } changes && (changes != "0" || CallsIn(now).Count > 0);
        if (counts && !hasSaved && !hasExpiredFields)
            return Differs(Changes) ? $"has had {Math.Abs(InfoText.Number(now, Changes) - InfoText.Number(before, Changes))} writes" : null;

        Dictionary<string, long> calls = CallsIn(now), earlier = CallsIn(before);
        // A node of Hexad also writes for the clients of other nodes.
        HasGap |= calls.Count == 0 || server.IsHexad;
        string[] writes = [.. calls.Keys.Where(name => calls[name] != earlier.GetValueOrDefault(name) && IsWrite(name))];
        if (writes.Length > 0) return $"has run {string.Join(", ", writes).ToUpperInvariant()}";
        // A hash goes with its last field.
        return LastingKeys(now) != LastingKeys(before) && !hasExpiredFields ? "has another number of keys" : null;

        bool Differs(params string[] fields) => fields.Any(name => InfoText.Field(before, name) != InfoText.Field(now, name));
    }

    private static string Read(ScannedServer server) => $"{server.Ask("INFO").Text}\n{server.AskIfAllowed("INFO", "commandstats")?.Text}";

    private static long LastingKeys(string info) =>
        InfoText.Databases(info).Sum(database => InfoText.KeyCount(info, database, "keys") - InfoText.KeyCount(info, database, "expires"));

    // cmdstat_set:calls=5,usec=9,…
    private static Dictionary<string, long> CallsIn(string info)
    {
        Dictionary<string, long> calls = [];
        foreach (string line in info.Split('\n').Where(static line => line.StartsWith(CallsPrefix, StringComparison.Ordinal)))
        {
            if (line[CallsPrefix.Length..].Split(":calls=") is [var name, var figures]) calls[name] = CNumber.Integer(figures);
        }

        return calls;
    }

    private bool IsWrite(string command)
    {
        if (server.AskIfAllowed("COMMAND", "INFO", command)?.Elements is [{ Elements: [_, _, var flags, ..] }])
            return flags.Elements.Any(static flag => flag.Text == "write");
        HasGap = true;
        return false;
    }
}
