// Which snapshots and commands a replica supports, by what it sends with REPLCONF.
//
//   capa features=…          Hexad, with these features (see Features)
//   version 9.0.0 …          Valkey 9, with its own snapshot format. No Redis reports a version.
//   version 8.0.0 …          Valkey 8, which has the data types and commands of Redis 7.2
//   capa rdb-channel-repl    Redis 8 or newer
//   nothing                  Redis, in the version that repl-assumed-version names
//
// A Redis that was the primary of this node has named its version in its snapshot. repl-assumed-features adds features to any other server.
//
// There is one stream for all replicas. A replica ignores commands that it does not support (HPEXPIREAT for Redis 7.0), and ignores the
// whole transaction around them: from then on its data would differ, without anybody noticing. So it is disconnected before such a command
// is sent, and may return when a snapshot contains nothing that it cannot load.
using System;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Options;
using Hexad.Persistence.Rdb;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Replicating;

/// <summary>Decides what a replica can be sent.</summary>
internal readonly struct ReplicaReach(Replica replica, CommandNames names, NodeOptions options, string knownVersion)
{
    private const int WithListpackSets = 7_02_00, WithExpiringFields = 7_04_00, WithRdbChannel = 8_00_00, FirstOfValkeysOwn = 9_00_00;
    private const long MaxToSearchBytes = 16L << 20;
    private static readonly RequestLimits Limits = new() { MaxBulkLength = 1L << 40 };

    public bool IsHexad => replica.Has(ReplicaCapabilities.Hexad);

    /// <summary>Whether the replica may not support all commands that this node propagates.</summary>
    public bool IsLimited => !IsTool && (!IsHexad || Features != Commands.Features.Own || NeedsConfiguredNames);

    /// <summary>Whether it would not know a renamed command by its original name. It is taken to have the renames of this node.</summary>
    public bool NeedsConfiguredNames => names.AnyRenamed && !IsTool && !replica.Has(ReplicaCapabilities.OriginalNames);

    /// <summary>The features that it can read.</summary>
    public FeatureSet Features
    {
        get
        {
            if (IsHexad) return FeatureSet.Parse(replica.Features ?? "");
            int version = IsValkey ? 0 : Version;
            return FeatureSet.Where(feature => feature.OldestRedis <= version).With(Assumed);
        }
    }

    /// <summary>The software of the replica, for the log.</summary>
    public string Software => IsHexad ? "an older Hexad"
        : IsValkey ? $"Valkey {replica.Version}"
        : Version == Number(knownVersion) ? $"Redis {knownVersion}"
        : Version > Number(options.AssumedReplicaVersion) ? "taken for Redis 8.0, see repl-assumed-version"
        : $"taken for Redis {options.AssumedReplicaVersion}, see repl-assumed-version";

    private FeatureSet Assumed => FeatureSet.Parse(options.AssumedReplicaFeatures);

    // Clients that want no stream, or send SYNC, only read the data (redis-cli --rdb, --replica).
    private bool IsTool => replica.Has(ReplicaCapabilities.SnapshotOnly | ReplicaCapabilities.Sync);

    private bool IsValkey => Number(replica.Version) >= WithListpackSets;

    // The version of Redis whose commands the replica supports; Valkey 9 has all that Hexad propagates without a feature.
    private int Version => IsValkey ? Number(replica.Version) >= FirstOfValkeysOwn ? FirstOfValkeysOwn : WithListpackSets
        : Math.Max(Math.Max(Number(options.AssumedReplicaVersion), Number(knownVersion)),
            replica.Has(ReplicaCapabilities.RdbChannel) ? WithRdbChannel : 0);

    /// <summary>The newest snapshot format that the replica can load; a client that only wants a file gets the format of files.</summary>
    public RdbForm Form(RdbForm ofFiles)
    {
        if (IsTool) return ofFiles;
        if (IsHexad) return RdbForm.Newest;
        if (Version >= WithExpiringFields) return IsValkey ? RdbForm.NewestOfValkey : RdbForm.Newest;
        return Version >= WithListpackSets ? RdbForm.NewestOfAll : RdbForm.Lowest;
    }

    /// <summary>
    /// Describes the first call in a part of the stream that the replica does not support; or null. The part consists of whole commands.
    /// </summary>
    public string? FirstUnknown(ReadOnlySpan<byte> stream)
    {
        int version = Version;
        var parser = new RequestParser();
        while (stream.Length > 0 && parser.Parse(stream, Limits) != ParseOutcome.Malformed && parser.Count > 0)
        {
            int end = 0;
            for (int i = 0; i < parser.Count; i++)
            {
                Arguments call = parser.Request(i, stream);
                if (names.FindLogged(call) is { } row && row.Accepts(call.Count) && Unknown(row, call, version) is { } unknown)
                    return unknown;
                end = parser.EndOf(i);
            }

            parser.Shift(end);
            stream = stream[end..];
        }

        return null;
    }

    /// <summary>
    /// Whether the replica supports all commands that the backlog has for it; false if they are too many to check.
    /// </summary>
    public bool KnowsAll(Backlog backlog, ReplicationOffset from)
    {
        if (!IsLimited) return true;
        long length = backlog.End - from;
        if (length > MaxToSearchBytes) return false;
        byte[] stream = new byte[length];
        for (int at = 0; at < length;)
        {
            ReadOnlySpan<byte> part = backlog.From(from + at);
            part.CopyTo(stream.AsSpan(at));
            at += part.Length;
        }

        return FirstUnknown(stream) is null;
    }

    private string? Unknown(CommandRow row, in Arguments call, int version)
    {
        if (NeedsConfiguredNames && names.LacksConfiguredName(call)) return $"{row.FullName.ToUpperInvariant()} under its original name";
        FeatureSet needed = Commands.Features.Of(row, call);
        if (!needed.IsEmpty && needed.Without(Features) is { IsEmpty: false } missing)
            return $"{row.FullName.ToUpperInvariant()} with the feature '{missing.First.Name}'";
        bool isTooNew = !IsHexad && Number(row.Since) > version && (needed.IsEmpty || !needed.Without(Assumed).IsEmpty);
        return isTooNew ? $"{row.FullName.ToUpperInvariant()} (new in {row.Since})" : null;
    }

    // "7.4.12" is 7_04_12; a part that is not a number counts as 0.
    private static int Number(string version)
    {
        int number = 0, part = 0, parts = 1;
        foreach (char c in version)
        {
            if (char.IsAsciiDigit(c)) part = Math.Min(part * 10 + (c - '0'), 99);
            if (c != '.') continue;
            if (++parts > 3) break;
            (number, part) = (number * 100 + part, 0);
        }

        number = number * 100 + part;
        for (; parts < 3; parts++) number *= 100;
        return number;
    }
}
