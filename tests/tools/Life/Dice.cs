using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Life;

/// <summary>Random choices. Each thread has its own.</summary>
internal sealed class Dice(ulong seed)
{
    private readonly SeededRandom _random = new(seed);

    /// <summary>A seed for a named part of a life, which does not depend on the other parts.</summary>
    public static ulong SeedOf(ulong lifeSeed, string part) =>
        part.Aggregate(lifeSeed, static (mixed, letter) => new SeededRandom(mixed).Next() + letter);

    public ulong NextSeed() => _random.Next();

    public Dice Split() => new(NextSeed());

    public int Below(int bound) => _random.Below(bound);

    public bool OneIn(int count) => Below(count) == 0;

    public T Of<T>(params IReadOnlyList<T> choices) => choices[Below(choices.Count)];

    /// <summary>A number for which each order of magnitude is equally likely.</summary>
    public int Between(int least, int most) => (int)(least * Math.Pow((double)most / least, _random.Fraction()));

    public T Weighted<T>(IEnumerable<T> choices, Func<T, int> weight) =>
        Of<T>([.. choices.SelectMany(choice => Enumerable.Repeat(choice, weight(choice)))]);
}
