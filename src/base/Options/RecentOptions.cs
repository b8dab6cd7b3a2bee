using System.Collections.Generic;

namespace Hexad.Options;

/// <summary>The shared options that the last release lacks. They keep their defaults until no node runs it.</summary>
public static class RecentOptions
{
    public const string LastRelease = "0.8.0";

    public static IReadOnlyList<OptionRow> Rows { get; } = [];
}
