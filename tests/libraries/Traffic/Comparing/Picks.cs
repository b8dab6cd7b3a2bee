using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Traffic.Comparing;

/// <summary>Random choices.</summary>
internal static class Picks
{
    public static T Any<T>(this SeededRandom random, IReadOnlyList<T> items) => items[random.Below(items.Count)];

    public static T[] Some<T>(this SeededRandom random, int least, int most, Func<T> next) =>
        [.. Enumerable.Range(0, least + random.Below(most - least + 1)).Select(_ => next())];
}
