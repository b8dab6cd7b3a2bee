using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Introspection;
using Hexad.Keyspace;
using Hexad.Serving;

namespace Hexad.Engine.Tests.Replication.Agreement;

/// <summary>
/// Reads all that clients can learn about the data of a node, and changes nothing. It includes keys and fields that have expired and are
/// not removed yet: a copy must have them, too, since later commands of the stream may rely on them.
/// </summary>
internal static partial class ObservedState
{
    public const int DatabaseCount = 2;

    /// <summary>A text for each key, named "database key", and for each library of functions.</summary>
    public static Dictionary<string, string> Of(NetHost host)
    {
        NetClient client = host.Connect();
        client.SpeakResp3();
        Session session = host.Node.Serving.Sessions.Find((long)ReplyTree.Parse(client.Run("CLIENT ID"))!)!;
        session.Flags |= SessionFlags.ReadOnly;
        Dictionary<string, string> state = [];
        for (int index = 0; index < DatabaseCount; index++)
        {
            session.Db = host.Node.State.Databases[index].With(ExpiredKeys.Ignore);
            foreach (string key in Keys(session.Db))
                state[$"{index} {key}"] = $"{Value(client, key)} expires {client.Call("PEXPIRETIME", key)}";
        }

        foreach (Dictionary<string, object?> library in ((object?[])ReplyTree.Parse(client.Run("FUNCTION LIST WITHCODE"))!)
            .Cast<Dictionary<string, object?>>())
            state[$"library {library["library_name"]}"] = (string)library["library_code"]!;
        state["search"] = RandomIndexes.StateOf(host.Node.Search);
        client.Leave();
        return state;
    }

    // KEYS would leave out those that have expired.
    private static IEnumerable<string> Keys(Database database)
    {
        var keys = new KeyBuffer();
        ulong cursor = 0;
        do cursor = database.Scan(cursor, keys);
        while (cursor != 0);
        return Enumerable.Range(0, keys.Count).Select(i => Encoding.Latin1.GetString(keys[i]));
    }

    private static string Value(NetClient client, string key) => client.Call("TYPE", key).TrimEnd() switch
    {
        "+string" => "string " + client.Call("GET", key),
        "+list" => "list " + client.Call("LRANGE", key, "0", "-1"),
        "+set" => "set " + string.Join("\r\n", Sorted(client.Call("SMEMBERS", key))),
        // As Redis: the scores -0 and 0 are equal, and only the larger encoding keeps the sign.
        "+zset" => "zset " + client.Call("ZRANGE", key, "0", "-1", "WITHSCORES").Replace("\n,-0\r", "\n,0\r", StringComparison.Ordinal),
        "+hash" => "hash " + Hash(client, key),
        "+ReJSON-RL" => "json " + client.Call("JSON.GET", key),
        "+stream" => "stream " + NodeLocal().Replace(client.Call("XINFO", "STREAM", key, "FULL", "COUNT", "0"), "$1"),
        "+vectorset" => "vectorset " + VectorSet(client, key),
        "+trietype0" => "suggestions " + client.Call("FT.SUGGET", key, "", "MAX", "1000", "WITHSCORES", "WITHPAYLOADS"),
        "+array" => "array " + client.Call("ARSCAN", key, "0", "18446744073709551614") + client.Call("ARNEXT", key),
        "+TSDB-TYPE" => "series " + client.Call("DUMP", key),
        "+MBbloom--" or "+MBbloomCF" or "+CMSk-TYPE" or "+TopK-TYPE" or "+TDIS-TYPE" => "sketch " + client.Call("DUMP", key),
        var other => throw new InvalidOperationException($"There is no way to read '{key}': {other}"),
    };

    // With the links: every node builds the same graph.
    private static string VectorSet(NetClient client, string key) => string.Concat(Sorted(client.Call("VRANGE", key, "-", "+"))
        .Select(name => name + client.Call("VEMB", key, name, "RAW") + client.Call("VGETATTR", key, name)
            + client.Call("VLINKS", key, name)));

    private static string Hash(NetClient client, string key)
    {
        string[] fields = Sorted(client.Call("HKEYS", key));
        return string.Join("\r\n", fields) + client.Call(["HMGET", key, .. fields])
            + client.Call(["HPEXPIRETIME", key, "FIELDS", $"{fields.Length}", .. fields]);
    }

    private static string[] Sorted(string reply) => [.. ((object?[])ReplyTree.Parse(reply)!).Cast<string>().Order(StringComparer.Ordinal)];

    // The layout in memory, and the times at which a node has seen a consumer, which no command can set. That it has never been active
    // (-1) is compared. Each node forgets idempotent IDs by its own clock.
    [GeneratedRegex(@"(radix-tree-keys|radix-tree-nodes|seen-time|active-time|pids-tracked|iids-tracked)\r\n:\d+")]
    private static partial Regex NodeLocal();
}
