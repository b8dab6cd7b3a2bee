using System.Collections.Generic;
using System.Linq;

namespace Hexad.Life;

/// <summary>What the client knows of a write.</summary>
internal enum WriteOutcome
{
    /// <summary>It may take effect, at any time after its beginning.</summary>
    InDoubt,
    Acknowledged,

    /// <summary>It must never take effect.</summary>
    Refused,
}

/// <summary>What a write does to one cell of a key. No other write gives the cell the same value; null deletes it.</summary>
internal sealed record Effect(Write Write, Key Key, string Cell, string? Value)
{
    /// <summary>Whether a confirmed loss covers it.</summary>
    public bool IsForgiven { get; set; }
}

/// <summary>A command or a transaction, and its effects. Writes are numbered in the order in which they begin.</summary>
/// <param name="pipeline">The number of the first write of its pipeline.</param>
internal sealed class Write(int number, int pipeline, long beganMs)
{
    // In the year 2100, so that no jump of a clock lets a key expire.
    private const long FirstDeadlineMs = 4_102_444_800_000;

    private readonly List<string[]> _commands = [];

    public int Number => number;

    public int Pipeline => pipeline;

    public string Name { get; } = $"w{number}";

    public long BeganMs => beganMs;

    public WriteOutcome Outcome { get; private set; }

    public long AcknowledgedMs { get; private set; } = long.MaxValue;

    /// <summary>The number of the first write that began after the acknowledgment.</summary>
    public int FirstSuccessor { get; private set; } = int.MaxValue;

    public List<Effect> Effects { get; } = [];

    public string[][] Commands => _commands.Count == 1 ? [.. _commands] : [["MULTI"], .. _commands, ["EXEC"]];

    public bool IsOwed => Outcome == WriteOutcome.Acknowledged && !Effects.Exists(static effect => effect.IsForgiven);

    private string Deadline => $"{FirstDeadlineMs + number}";

    /// <summary>Whether it takes effect before another write, if both do.</summary>
    public bool Precedes(Write other) => FirstSuccessor <= other.Number || (pipeline == other.Pipeline && number < other.Number);

    public void Acknowledge(long nowMs, int firstSuccessor) =>
        (Outcome, AcknowledgedMs, FirstSuccessor) = (WriteOutcome.Acknowledged, nowMs, firstSuccessor);

    public void Refuse() => Outcome = WriteOutcome.Refused;

    /// <summary>Adds its name to a collection. In a hash, it also overwrites a field.</summary>
    public void Add(Key key)
    {
        string value = key.Prefix is Key.Indexed or Key.Ranks or Key.Stream ? $"{number}.5" : Key.Present;
        _commands.Add(key.Prefix switch
        {
            Key.Indexed => ["HSET", key.Name, Name, value, Key.Latest, Name],
            Key.Grouped => ["RPUSH", key.Name, Name],
            Key.Set => ["SADD", key.Name, Name],
            Key.Ranks => ["ZADD", key.Name, value, Name],
            Key.Stream => ["XADD", key.Name, "*", Name, value],
            Key.Text => ["APPEND", key.Name, $"{Name},"],
            _ => ["EVAL", "return redis.call('rpush', KEYS[1], ARGV[1])", "1", key.Name, Name],
        });
        Note(key, Name, value);
        if (key.Prefix == Key.Indexed) Note(key, Key.Latest, Name);
    }

    /// <summary>Removes an element, unless the key is a stream or a string. It follows <see cref="Add"/>, so the key stays.</summary>
    public void Remove(Key key, string element)
    {
        if (key.Prefix is Key.Stream or Key.Text) return;
        _commands.Add(key.Prefix switch
        {
            Key.Indexed => ["HDEL", key.Name, element],
            Key.Set => ["SREM", key.Name, element],
            Key.Ranks => ["ZREM", key.Name, element],
            _ => ["LREM", key.Name, "1", element],
        });
        Note(key, element, null);
    }

    /// <summary>It follows <see cref="Add"/>, so the key exists.</summary>
    public void SetExpiration(Key key, bool expires)
    {
        _commands.Add(expires ? ["PEXPIREAT", key.Name, Deadline] : ["PERSIST", key.Name]);
        Note(key, Key.Expiration, expires ? Deadline : null);
    }

    /// <summary>Only for <see cref="Key.Plain"/>, like <see cref="Delete"/>: otherwise one write in doubt would excuse many.</summary>
    public void Overwrite(Key key, bool expires)
    {
        _commands.Add(expires ? ["SET", key.Name, Name, "PXAT", Deadline] : ["SET", key.Name, Name]);
        Note(key, Key.Latest, Name);
        Note(key, Key.Expiration, expires ? Deadline : null);
    }

    public void OverwriteAll(Key[] keys)
    {
        _commands.Add(["MSET", .. keys.SelectMany(key => (string[])[key.Name, Name])]);
        foreach (Key key in keys)
        {
            Note(key, Key.Latest, Name);
            Note(key, Key.Expiration, null);
        }
    }

    public void Delete(Key key)
    {
        _commands.Add(["DEL", key.Name]);
        Note(key, Key.Latest, null);
        Note(key, Key.Expiration, null);
    }

    /// <summary>Sets a key that expires within the life.</summary>
    public void OpenSession(int session, int forMs) => _commands.Add(["SET", $"{Contents.Sessions}{session}", "x", "PX", $"{forMs}"]);

    public override string ToString() => $"{Name} to {string.Join(" and ", Effects.Select(static effect => effect.Key).Distinct())}";

    private void Note(Key key, string cell, string? value) => Effects.Add(new Effect(this, key, cell, value));
}
