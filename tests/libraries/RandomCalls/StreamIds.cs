using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.RandomCalls;

/// <summary>IDs of stream entries. They count up for each key, so that a new one is accepted and a recent one probably exists.</summary>
internal sealed class StreamIds(SeededRandom random, long firstMs)
{
    private const long FarFutureMs = 3_000_000_000_000;
    private readonly Dictionary<string, long> _counts = [];

    public string New(string key)
    {
        if (random.Percent(10)) return firstMs > FarFutureMs && random.Percent(50) ? "*" : $"{firstMs + Count(key)}-*";
        _counts[key] = Count(key) + 1;
        return Back(key, 0);
    }

    public string Recent(string key) => Back(key, random.Below(random.Pick(3, 8, 16)) - 1);

    public string Old(string key) => Back(key, 3 + random.Below(20));

    public string Extreme() => random.Pick("0-0", "0-1", "-", "+", "18446744073709551615", "18446744073709551615-18446744073709551615");

    private long Count(string key) => _counts.GetValueOrDefault(key);

    private string Back(string key, int steps) =>
        Math.Max(0, firstMs + Count(key) - steps) + (random.Percent(85) ? "-0" : random.Pick("", "-1"));
}
