using System;
using System.Collections.Generic;
using System.Linq;
using System.Security.Cryptography;
using System.Text;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Shows which users have changed. It has a hash for each of at most 256 groups of names, so that it fits in a record.</summary>
internal static class UserDigest
{
    private const int GroupDigits = 2, HashDigits = 10;

    public static string Of(Dictionary<string, ListedUser> users) => string.Join(',', users
        .GroupBy(static user => GroupOf(user.Key), static user => user.Value.Line)
        .Select(static group => group.Key + HashOf(string.Join('\n', group.Order(StringComparer.Ordinal)))));

    /// <summary>The names whose group differs between two digests.</summary>
    public static string[] ChangedAmong(string[] names, string earlier, string later)
    {
        HashSet<string> groups = [.. earlier.Split(',')];
        groups.SymmetricExceptWith(later.Split(','));
        return Array.FindAll(names, name => GroupOf(name) is var own && groups.Any(it => it.StartsWith(own, StringComparison.Ordinal)));
    }

    private static string GroupOf(string name) => HashOf(name)[..GroupDigits];

    private static string HashOf(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..HashDigits];
}
