using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace Hexad.Releases.Tests;

/// <summary>Names that a program offers, each with its details. A file has a line for each: <c>getex: EX EXAT PERSIST</c>.</summary>
internal sealed class Offers
{
    private readonly SortedDictionary<string, SortedSet<string>> _details = new(StringComparer.Ordinal);

    public void Add(string name, params IEnumerable<string> details)
    {
        if (!_details.TryGetValue(name, out SortedSet<string>? known)) _details[name] = known = new(StringComparer.Ordinal);
        known.UnionWith(details);
    }

    public void Save(string file) =>
        File.WriteAllLines(file, _details.Select(static offer => string.Join(' ', offer.Value.Prepend(offer.Key + ":"))));

    /// <summary>The names and details in a file that are not offered here.</summary>
    public IEnumerable<string> MissingOf(string file)
    {
        foreach (string line in File.ReadLines(file))
        {
            int colon = line.IndexOf(':', StringComparison.Ordinal);
            string name = line[..colon];
            if (!_details.TryGetValue(name, out SortedSet<string>? known))
            {
                yield return name;
                continue;
            }

            foreach (string detail in line[(colon + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries))
                if (!known.Contains(detail)) yield return $"{name}: {detail}";
        }
    }
}
