using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Control;

namespace Hexad.SharedFacts;

/// <summary>
/// Which grants of <see cref="SourceUsers"/> the files of one node have ever had. Files that lack such a grant are not outdated: the
/// operator has removed it.
/// </summary>
/// <param name="Had">In the words of <see cref="SourceUsers.GrantsOf"/>.</param>
/// <param name="AreCurrent">Whether the node has saved or loaded its files since the promotion, so that they lack nothing.</param>
internal sealed record FiledGrants(HashSet<string> Had, bool AreCurrent)
{
    private const string CurrentMark = "current";

    public static FiledGrants Parse(string text)
    {
        HashSet<string> lines = [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries)];
        return new FiledGrants(lines, lines.Remove(CurrentMark));
    }

    public string Encode() => string.Join('\n', Had.Order(StringComparer.Ordinal).Concat(AreCurrent ? [CurrentMark] : []));

    /// <summary>Adds what some users have. What the source has revoked is forgotten, so that it can be granted anew.</summary>
    public FiledGrants With(ListedUser[] users, SourceUsers source) =>
        new([.. Had.Union(SourceUsers.GrantsOf(users)).Intersect(SourceUsers.GrantsOf(source.Present))], AreCurrent && source.HasEnded);

    /// <summary>The grants that files with these users have lost.</summary>
    public HashSet<string> RemovedFrom(ListedUser[] filed) => [.. Had.Except(SourceUsers.GrantsOf(filed))];
}
