using System.Collections.Generic;
using Hexad.Client;

namespace Hexad.Reconciling;

/// <summary>What has become of the source's keys in the scope.</summary>
public sealed class Counts
{
    /// <summary>Under their own names, and by this attempt.</summary>
    public long Written { get; internal set; }

    /// <summary>Those that the target had already, also from an earlier attempt, and has kept.</summary>
    public long Kept { get; internal set; }

    /// <summary>The kept ones whose values differ.</summary>
    public Tally Different { get; } = new();

    public long Expired { get; internal set; }
}

/// <summary>A number of keys, and the first of them.</summary>
public sealed class Tally
{
    public const int ExampleCount = 5;

    private readonly List<SourceKey> _examples = [];

    public long Count { get; private set; }

    public IReadOnlyList<SourceKey> Examples => _examples;

    internal void Add(int database, in Entry key)
    {
        if (Count++ < ExampleCount) _examples.Add(key.In(database));
    }
}
