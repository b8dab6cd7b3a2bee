using System;
using System.Collections.Generic;
using System.Linq;
using System.Numerics;

namespace Hexad.Commands;

/// <summary>A set of <see cref="Features"/>. Only their names leave the process.</summary>
public readonly record struct FeatureSet(ulong Bits)
{
    public bool IsEmpty => Bits == 0;

    /// <summary>The first feature of a set that is not empty.</summary>
    public Feature First => Features.All[BitOperations.TrailingZeroCount(Bits)];

    /// <summary>The features that match a condition.</summary>
    public static FeatureSet Where(Func<Feature, bool> matches)
    {
        ulong bits = 0;
        for (int i = 0; i < Features.All.Count; i++) bits |= matches(Features.All[i]) ? 1UL << i : 0;
        return new FeatureSet(bits);
    }

    /// <summary>The features in a list of names with commas or spaces. Those of later releases are left out.</summary>
    public static FeatureSet Parse(string names)
    {
        string[] named = names.Split(',', ' ');
        return Where(feature => named.Contains(feature.Name, StringComparer.OrdinalIgnoreCase));
    }

    public FeatureSet With(FeatureSet other) => new(Bits | other.Bits);

    public FeatureSet Without(FeatureSet other) => new(Bits & ~other.Bits);

    /// <summary>The names, with commas.</summary>
    public override string ToString()
    {
        ulong bits = Bits;
        IEnumerable<Feature> features = Features.All.Where((_, i) => (bits >> i & 1) != 0);
        return string.Join(',', features.Select(static feature => feature.Name));
    }
}
