using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.Persistence.Rdb;

namespace Hexad.Transfer;

/// <summary>The server that gets an export, and which values it can hold.</summary>
/// <param name="Product">Redis, Valkey or Hexad.</param>
/// <param name="Release">Its version; of Hexad, the version of Redis whose data it holds.</param>
/// <param name="Modules">The names of the needs that its modules meet.</param>
internal sealed record TargetSoftware(string Product, Version Release, IReadOnlyCollection<string> Modules)
{
    private const string Redis = "Redis", Valkey = "Valkey", Hexad = "Hexad", Json = "json";

    private static readonly Dictionary<string, string> CommandOfModule = new()
    {
        [Json] = "JSON.GET",
        ["sketches"] = "TDIGEST.ADD",
        ["vector-sets"] = "VADD",
        ["time-series"] = "TS.ADD",
        [ValueNeed.Search.Name] = "FT.SUGADD",
    };

    /// <summary>The Redis that holds all values.</summary>
    public static TargetSoftware Newest { get; } = new(Redis, new Version(8, 8), CommandOfModule.Keys);

    public bool IsHexad => Product == Hexad;

    /// <summary>The newest version of RDB that is written for it.</summary>
    public int RdbVersion => (Product, Number) switch
    {
        (Valkey, >= 9_00_00) => ValueConverter.Valkey9,
        (Valkey, _) => ValueConverter.Redis72,
        (_, >= 8_08_00) => ValueConverter.Redis88,
        (_, >= 7_04_00) => ValueConverter.Redis74,
        (_, >= 7_02_00) => ValueConverter.Redis72,
        _ => ValueConverter.Redis70,
    };

    /// <summary>Redis stores the deadline of a hash field in 48 bits.</summary>
    public long MaxFieldDeadlineMs => Product == Redis ? (1L << 48) - 1 : long.MaxValue;

    private int Number => (Release.Major * 1_00_00) + (Release.Minor * 1_00);

    /// <summary>From a name such as <c>redis-7.2</c>. Redis 8 is taken to have its modules.</summary>
    public static TargetSoftware Named(string name) => name.ToLowerInvariant().Split('-') switch
    {
        ["redis", var release] => new(Redis, ReleaseOf(release), CommandOfModule.Keys),
        ["valkey", var release] => new(Valkey, ReleaseOf(release), []),
        _ => throw new ImportException("Name the server that loads the file by its URL, or as in redis-7.2 or valkey-9.1."),
    };

    /// <summary>From the INFO of a server, and the commands that it knows.</summary>
    public static TargetSoftware Of(string info, Func<string, bool> knows)
    {
        string[] modules = [.. CommandOfModule.Keys.Where(module => knows(CommandOfModule[module]))];
        if (InfoText.Field(info, "hexad_version") is not null) return new(Hexad, Newest.Release, modules);
        return InfoText.Field(info, "valkey_version") is { } release ? new(Valkey, ReleaseOf(release), modules)
            : new(Redis, ReleaseOf(InfoText.Field(info, "redis_version") ?? ""), modules);
    }

    /// <summary>The servers that meet some needs, in words.</summary>
    public static string Meeting(IReadOnlyCollection<ValueNeed> needs)
    {
        int oldest = needs.Select(static need => need.OldestRedis).Append(7_00_00).Max();
        string modules = string.Join(", ", needs.Where(static need => need.IsOfModule).Select(static need => need.Name));
        return $"Redis {oldest / 1_00_00}.{oldest / 1_00 % 100} or newer"
            + (needs.Count == 0 ? ", or Valkey" : modules.Length > 0 ? $", with the modules for {modules}" : "");
    }

    public bool Meets(ValueNeed need)
    {
        if (need.IsOfModule && !Modules.Contains(need.Name)) return false;
        if (Product != Valkey) return Number >= need.OldestRedis;
        // Valkey's other modules have formats of their own.
        return need == ValueNeed.ExpiringFields ? RdbVersion == ValueConverter.Valkey9 : need.Name == Json;
    }

    public override string ToString() => IsHexad ? Product : $"{Product} {Release}";

    private static Version ReleaseOf(string text) =>
        Version.TryParse(text.Contains('.', StringComparison.Ordinal) ? text : $"{text}.0", out Version? release) && release.Major >= 7
            ? release : throw new ImportException($"An export needs Redis 7.0 or newer, or Valkey, and not version '{text}'.");
}
