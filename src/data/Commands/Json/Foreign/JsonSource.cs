using System;
using System.Globalization;

namespace Hexad.Commands;

/// <summary>The modules whose JSON writes Hexad may have to repeat.</summary>
public enum JsonModule : byte
{
    Hexad,
    RedisJson,
    ValkeyJson,

    /// <summary>Any of them.</summary>
    Unknown,
}

/// <summary>
/// The software that has executed the JSON writes of a log or of a replication stream. All of them propagate a write as they got it, and
/// some writes mean something else to each.
/// </summary>
/// <param name="Module">The module.</param>
/// <param name="Version">Of RedisJSON: 2_08_14 is 2.8.14. If only the server's version is known, the oldest that came with it.</param>
public readonly record struct JsonSource(JsonModule Module, int Version = 0)
{
    public static JsonSource Valkey => new(JsonModule.ValkeyJson);

    public static JsonSource Unknown => new(JsonModule.Unknown);

    public bool IsForeign => Module != JsonModule.Hexad;

    /// <summary>Its name in messages.</summary>
    public string Name => Module == JsonModule.RedisJson ? $"RedisJSON {Version / 10_000}.{Version / 100 % 100}"
        : Module == JsonModule.ValkeyJson ? "valkey-json" : Module == JsonModule.Unknown ? "an unknown server" : "Hexad";

    /// <summary>The source that a value of <c>aof-json-source</c> names; null for "auto".</summary>
    public static JsonSource? Named(string text) => text.ToLowerInvariant() switch
    {
        "hexad" => default(JsonSource),
        "valkey" => Valkey,
        var name => name.Split('-') is ["redis", var version] ? OfRedis(version) : null,
    };

    /// <summary>The RedisJSON of a version of Redis or Redis Stack, such as "7.4.2".</summary>
    public static JsonSource OfRedis(string version)
    {
        string[] parts = version.Split('.');
        int Part(int index) => index < parts.Length && int.TryParse(parts[index], CultureInfo.InvariantCulture, out int part)
            ? Math.Clamp(part, 0, 99) : 0;
        int server = Part(0) * 10_000 + Part(1) * 100;
        return new(JsonModule.RedisJson, server >= 8_00_00 ? server : server >= 7_04_00 ? 2_08_00 : server >= 7_02_00 ? 2_06_00 : 2_04_00);
    }
}
