using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.RandomCalls;

/// <summary>The two questions that tests ask a random number generator most often.</summary>
public static class Dice
{
    /// <summary>One of the items.</summary>
    public static T Pick<T>(this SeededRandom random, params IReadOnlyList<T> items) => items[random.Below(items.Count)];

    /// <summary>True in this many of 100 cases.</summary>
    public static bool Percent(this SeededRandom random, int percent) => random.Below(100) < percent;
}
