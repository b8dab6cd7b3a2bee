using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Client;

/// <summary>A node's error reply to CLUSTER FACTS.</summary>
public sealed class FactsException(string message) : Exception(message)
{
    /// <summary>Whether a later attempt may succeed. A change that has failed in this way may still take effect.</summary>
    public bool IsTransient => Message.Split(' ')[0] is "TRYAGAIN" or "LOADING" or "BUSY";
}

/// <summary>
/// The named entries that tools keep in a durable cluster, through any of its nodes. Null means an absent entry. Each method throws a
/// <see cref="FactsException"/> for an error reply.
/// </summary>
public sealed class ClusterFacts(Func<string[], Reply> call)
{
    private const int MaxAttempts = 100;

    public ClusterFacts(Connection connection) : this(command => connection.CallAsOperator(command, out _))
    {
    }

    /// <summary>The committed entries whose names have this prefix, by their full names. It needs the shard of slot 0.</summary>
    public Dictionary<string, string> Read(string prefix = "") => EntriesOf(Call("GET", prefix));

    /// <summary>The same from the node's own copy, which may be outdated, but needs no other node.</summary>
    public Dictionary<string, string> ReadCopy(string prefix = "") => EntriesOf(Call("COPY", prefix));

    public string? Get(string name) => Read(name).GetValueOrDefault(name);

    /// <summary>Commits a value; false if the entry has another value than the expected one.</summary>
    public bool TrySet(string name, string? expected, string? value) =>
        TryAmend(new Dictionary<string, string?> { [name] = value }, new Dictionary<string, string?> { [name] = expected });

    /// <summary>Commits all values at once; false if one of <paramref name="ifValues"/> does not hold.</summary>
    public bool TryAmend(IReadOnlyDictionary<string, string?> values, IReadOnlyDictionary<string, string?> ifValues) =>
        Call(["AMEND", .. Clauses(values, "SET", "DEL"), .. Clauses(ifValues, "IF", "IFNOT")]).Integer == 1;

    /// <summary>Commits a function of the present value, and returns the result. The function may run several times.</summary>
    public string? Update(string name, Func<string?, string?> change)
    {
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            string? present = Get(name), next = change(present);
            if (next == present || TrySet(name, present, next)) return next;
        }

        throw new FactsException($"TRYAGAIN Another program keeps changing the entry {name}");
    }

    private static IEnumerable<string> Clauses(IReadOnlyDictionary<string, string?> entries, string withValue, string withoutValue) =>
        entries.SelectMany(entry => entry.Value is null ? [withoutValue, entry.Key] : (string[])[withValue, entry.Key, entry.Value]);

    private static Dictionary<string, string> EntriesOf(Reply reply) =>
        reply.Elements.Chunk(2).ToDictionary(static pair => pair[0].Text, static pair => pair[^1].Text);

    private Reply Call(params string[] arguments)
    {
        Reply reply = call(["CLUSTER", "FACTS", .. arguments]);
        return reply.IsError ? throw new FactsException(reply.Text) : reply;
    }
}
