using System;
using System.Collections.Generic;

namespace Hexad.Options;

/// <summary>
/// The shared options that the last release lacks. It ignores them in the shared settings, but does not start with one in a file. While
/// they have their defaults, it can run beside this release, and on its files.
/// </summary>
public static class RecentOptions
{
    public const string LastRelease = "0.7.0";

    public static IReadOnlyList<OptionRow> Rows { get; } = Array.FindAll(NodeOptions.Rows.ToArray(), Has);

    public static bool Has(OptionRow row) => row.Id is OptionId.ClusterDurableCommit or OptionId.AppendPreallocate
        or OptionId.RedeliveryLists or OptionId.StandbyNamesSource;
}
