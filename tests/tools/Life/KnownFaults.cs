using System;
using System.Text.RegularExpressions;

namespace Hexad.Life;

/// <summary>Faults of Hexad that lives find, and that are not mended yet. They are counted, and fail no run.</summary>
internal static class KnownFaults
{
    /// <summary>Each pattern is matched against <c>Operation + Fault: Rule: text</c>.</summary>
    private static readonly (string Name, string Pattern)[] All = [];

    public static string? NameOf(string violation) =>
        Array.Find(All, fault => Regex.IsMatch(violation, fault.Pattern, RegexOptions.Singleline)).Name;
}
