using System;
using System.Buffers.Text;
using System.Collections.Generic;
using System.Globalization;
using System.Text;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.ChangeLog;

/// <summary>The one source that a standby follows.</summary>
public readonly record struct SourcePin(long Identity, long Era);

/// <summary>What a source says of itself. On the link it has a line <c>name:value</c> for each, and a reader skips other lines.</summary>
/// <param name="Identity">A random number, which the cluster keeps.</param>
/// <param name="Era">0 if the log is off for any shard.</param>
/// <param name="IsSharded">False for a single shard.</param>
/// <param name="KeyGroups">They decide the slots of its keys.</param>
/// <param name="Databases">Their number.</param>
/// <param name="Stamp">The present one.</param>
/// <param name="MaxAgeMs">A limit of its history.</param>
/// <param name="MaxBytes">The other limit.</param>
/// <param name="KeyCount">The keys in the slots that were named.</param>
/// <param name="Bytes">The memory that these take.</param>
public sealed record SourceDescription(
    long Identity, long Era, bool IsSharded, KeyGroups KeyGroups, int Databases, long Stamp, long MaxAgeMs, long MaxBytes, long KeyCount,
    long Bytes)
{
    internal const int MaxTextBytes = 64 << 10;

    /// <summary>The last argument of PULL from a standby that follows changes of the key groups.</summary>
    internal const string Barriers = "BARRIERS";

    private const int MaxDatabases = 1 << 24;

    public SourcePin Pin => new(Identity, Era);

    /// <summary>Whether it follows another cluster, and therefore has no log. This line may be absent.</summary>
    public bool IsStandby { get; init; }

    /// <summary>The share of <c>maxmemory</c> of the slots that were named; 0 without a limit. This line may be absent.</summary>
    public long MaxMemoryBytes { get; init; }

    /// <summary>Whether its key groups are being changed. This line may be absent.</summary>
    public bool IsRegrouping { get; init; }

    /// <summary>Where its sentinels send clients. This line may be absent.</summary>
    public Referral? Referral { get; init; }

    /// <summary>Its promotion, while it has yet to fence its former source. This line may be absent.</summary>
    public Transition? FencingPromotion { get; init; }

    /// <summary>That of the link.</summary>
    internal long Version { get; init; } = LinkProtocol.Version;

    /// <summary>Null if the text is something else.</summary>
    internal static SourceDescription? Decode(ReadOnlySpan<byte> text)
    {
        Dictionary<string, string> lines = [];
        foreach (string line in Encoding.Latin1.GetString(text).Split("\r\n"))
            if (line.Split(':', 2) is [var name, var value]) lines[name] = value;
        if (!lines.TryGetValue("key_groups", out string? list) || !KeyGroups.TryParse(list, out KeyGroups? groups, out _)) return null;
        bool isValid = true;
        var description = new SourceDescription(
            Number("identity"), Number("era"), Number("sharded", 1) == 1, groups, (int)Number("databases", MaxDatabases), Number("stamp"),
            Number("max_age_ms"), Number("max_bytes"), Number("keys"), Number("bytes"))
        {
            Version = Number("version"),
            IsRegrouping = lines.GetValueOrDefault("regrouping") == "1",
            Referral = Referral.Decode(lines.GetValueOrDefault("referral")),
            FencingPromotion = lines.TryGetValue("fencing", out string? record) && Base64.IsValid(record)
                ? StandbyRecord.Decode(Convert.FromBase64String(record)) as Transition : null,
            IsStandby = lines.GetValueOrDefault("standby") == "1",
            MaxMemoryBytes = lines.ContainsKey("maxmemory") ? Number("maxmemory") : 0,
        };
        return isValid && description.Databases > 0 ? description : null;

        long Number(string name, long max = ChangesModule.MaxStamp + 1)
        {
            isValid &= long.TryParse(lines.GetValueOrDefault(name), NumberStyles.None, CultureInfo.InvariantCulture, out long number);
            isValid &= number <= max;
            return number;
        }
    }

    internal byte[] Encode() => Encoding.Latin1.GetBytes(string.Create(CultureInfo.InvariantCulture,
        $"version:{Version}\r\nidentity:{Identity}\r\nera:{Era}\r\nsharded:{(IsSharded ? 1 : 0)}\r\nkey_groups:{KeyGroups}\r\n" +
        $"databases:{Databases}\r\nstamp:{Stamp}\r\nmax_age_ms:{MaxAgeMs}\r\nmax_bytes:{MaxBytes}\r\n" +
        $"keys:{KeyCount}\r\nbytes:{Bytes}\r\nstandby:{(IsStandby ? 1 : 0)}\r\nmaxmemory:{MaxMemoryBytes}\r\n")
        + (Referral is null ? "" : $"referral:{Referral.Encode()}\r\n")
        + (FencingPromotion is null ? "" : $"fencing:{Convert.ToBase64String(FencingPromotion.Encode().ToArray())}\r\n")
        // A standby of 0.8.0 uses GRANTS, barriers and named copies only if it sees these lines.
        + $"takes_grants:1\r\nregrouping:{(IsRegrouping ? 1 : 0)}\r\nregisters_copies:1\r\n");
}
