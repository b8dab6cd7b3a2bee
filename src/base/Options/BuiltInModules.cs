using System;
using System.Collections.Generic;

namespace Hexad.Options;

/// <summary>The modules of Redis and Valkey whose commands Hexad has itself, and the options that correspond to their settings.</summary>
internal static class BuiltInModules
{
    // What the names of their files contain: redisbloom.so, rebloom.so, libvalkey_bloom.so, rejson.so, libjson.so, vset.so.
    private static readonly string[] FileNames = ["bloom", "json", "vset", "vectorset", "vector-set", "timeseries"];

    // Valkey names a setting of its module with this prefix on a line of its own, and without it after loadmodule.
    private const string ValkeyPrefix = "bf.";

    private static readonly Dictionary<string, string> Settings = new(StringComparer.OrdinalIgnoreCase)
    {
        ["INITIAL_SIZE"] = "bf-initial-size",
        ["ERROR_RATE"] = "bf-error-rate",
        ["CF_MAX_EXPANSIONS"] = "cf-max-expansions",
        ["bloom-capacity"] = "bf-initial-size",
        ["bloom-fp-rate"] = "bf-error-rate",
        ["bloom-expansion"] = "bf-expansion-factor",
        ["COMPACTION_POLICY"] = "ts-compaction-policy",
        ["RETENTION_POLICY"] = "ts-retention-policy",
        ["DUPLICATE_POLICY"] = "ts-duplicate-policy",
        ["CHUNK_SIZE_BYTES"] = "ts-chunk-size-bytes",
        ["ENCODING"] = "ts-encoding",
        ["IGNORE_MAX_TIME_DIFF"] = "ts-ignore-max-time-diff",
        ["IGNORE_MAX_VAL_DIFF"] = "ts-ignore-max-val-diff",
    };

    private static readonly string[] OwnPrefixes = ["bf-", "cf-", "vset-", "ts-"];

    /// <summary>Whether a path is that of such a module.</summary>
    public static bool Has(string path)
    {
        string file = path[(path.AsSpan().LastIndexOfAny('/', '\\') + 1)..];
        return Array.Exists(FileNames, name => file.Contains(name, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>The option that an argument of such a module sets, or null.</summary>
    public static OptionRow? OptionOfArgument(string name) =>
        Settings.TryGetValue(name, out string? option) ? NodeOptions.Find(option)
        : Array.Exists(OwnPrefixes, prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)) ? NodeOptions.Find(name)
        : null;

    /// <summary>The option that a directive such as <c>bf.bloom-capacity</c> sets, or null.</summary>
    public static OptionRow? OptionOfDirective(string name) =>
        name.StartsWith(ValkeyPrefix, StringComparison.OrdinalIgnoreCase) ? OptionOfArgument(name[ValkeyPrefix.Length..]) : null;

    /// <summary>Whether an option is a default of time series, which their module also takes as an argument.</summary>
    public static bool IsOfSeries(OptionRow row) => row.Id is
        OptionId.SeriesRetentionMs or OptionId.SeriesDuplicates or OptionId.SeriesIgnoredMs
        or OptionId.SeriesIgnoredChange or OptionId.SeriesCompaction
        or OptionId.SeriesEncoding or OptionId.SeriesChunkBytes;
}
