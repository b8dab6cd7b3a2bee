// What a node may store or propagate, and another server or the previous release may not read. A replica announces the names of its
// features. The previous release refuses writes beside one that leaves a name out, so no name is ever removed.
//
// A new data type has its feature in its row. A new write command of an older type names one in its declaration.
using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>Something that not every server can read.</summary>
/// <param name="Name">The name that nodes announce, and that messages use.</param>
/// <param name="OldestRedis">The oldest Redis that has it: 8_08_00 is 8.8.0. 0 if it does not set other servers apart,
/// <see cref="int.MaxValue"/> if none has it.</param>
public sealed record Feature(string Name, int OldestRedis);

/// <summary>The features of this release, and which of them a call or a dataset needs.</summary>
public static class Features
{
    private const int PayloadFooterBytes = 10, NewestOfFirstBuild = 12;

    /// <summary>All features.</summary>
    public static IReadOnlyList<Feature> All { get; } =
    [
        new("functions", 0), new("slot-migration", 0), new("newer-payloads", 0), new("streams-8.8", 8_08_00),
        new("value-parts", int.MaxValue), new("transactions", int.MaxValue), new("search-catalog", int.MaxValue),
        new("key-locks", int.MaxValue),
        .. DataTypes.All.Where(static type => type.Feature is not null)
            .Select(static type => new Feature(type.Feature!, type.OldestRedis)).Distinct(),
        new("unicode-words", int.MaxValue), new("changes", int.MaxValue),
    ];

    /// <summary>What this release has.</summary>
    public static FeatureSet Own { get; } = FeatureSet.Where(static _ => true);

    /// <summary>What the previous release has.</summary>
    public static FeatureSet OfLastRelease { get; } = FeatureSet.Parse("functions slot-migration newer-payloads streams-8.8 value-parts "
        + "transactions search-catalog key-locks json sketches vector-sets arrays search time-series unicode-words changes");

    /// <summary>RESTORE-PART.</summary>
    public static FeatureSet ValueParts { get; } = FeatureSet.Parse("value-parts");

    /// <summary>The intents and decisions of transactions across shards.</summary>
    public static FeatureSet Transactions { get; } = FeatureSet.Parse("transactions");

    /// <summary>The hidden databases of an atomic slot migration, and the commands that end it.</summary>
    public static FeatureSet SlotMigration { get; } = FeatureSet.Parse("slot-migration");

    /// <summary>Indexes, dictionaries and suggestions.</summary>
    public static FeatureSet Search { get; } = FeatureSet.Parse("search");

    /// <summary>Indexes with UNICODEWORDS.</summary>
    public static FeatureSet UnicodeWords { get; } = FeatureSet.Parse("unicode-words");

    /// <summary>The marks of the log of changes, and stamps in the records of transactions.</summary>
    public static FeatureSet Changes { get; } = FeatureSet.Parse("changes");

    private static FeatureSet NewerPayloads { get; } = FeatureSet.Parse("newer-payloads");

    private static FeatureSet NewerStreams { get; } = FeatureSet.Parse("streams-8.8");

    private static (DataType Type, FeatureSet Needs)[] Types { get; } =
        [.. DataTypes.All.Where(static type => type.Feature is not null).Select(static type => (type, FeatureSet.Parse(type.Feature!)))];

    private static Dictionary<string, FeatureSet> ByName { get; } =
        All.ToDictionary(static feature => feature.Name, static feature => FeatureSet.Parse(feature.Name));

    /// <summary>What it takes to hold a key of a snapshot.</summary>
    public static FeatureSet Of(SnapshotRecord record) =>
        record.Encoding == ObjectEncoding.ExtendedStream ? NewerStreams : OfType(record.Type);

    /// <summary>What it takes to hold all keys.</summary>
    public static FeatureSet Of(Databases databases)
    {
        FeatureSet held = databases.HasExtendedStreams ? NewerStreams : default;
        foreach ((DataType row, FeatureSet needs) in Types)
        {
            if (databases.Holds(row.Type)) held = held.With(needs);
        }

        return held;
    }

    /// <summary>What it takes to repeat a call, which has the arity of its command.</summary>
    public static FeatureSet Of(CommandRow row, in Arguments call)
    {
        if ((row.Flags & Flags.Write) == 0) return default;
        foreach ((DataType type, FeatureSet needs) in Types)
        {
            if (row.Feature is null && type.HasCommand(row)) return needs;
        }

        if (row.Has(Traits.TakesPayload)) return OfPayload(call[3]);
        if (row.Has(Traits.MayNameProducer) && HasProducer(call)) return NewerStreams;
        return row.Feature is { } name ? ByName[name] : default;
    }

    private static FeatureSet OfType(ObjectType type)
    {
        foreach ((DataType row, FeatureSet needs) in Types)
        {
            if (row.Type == type) return needs;
        }

        return default;
    }

    private static FeatureSet OfPayload(ReadOnlySpan<byte> payload)
    {
        if (payload.Length <= PayloadFooterBytes) return default;
        int version = BinaryPrimitives.ReadUInt16LittleEndian(payload[^PayloadFooterBytes..]);
        RdbFlavour flavour = version >= RdbVersion.OldestValkey ? RdbFlavour.Valkey : RdbFlavour.Redis;
        FeatureSet needs = version > NewestOfFirstBuild && version != RdbVersion.OldestValkey ? NewerPayloads : default;
        // Of the newest form of streams, only what XNACK leaves needs the feature.
        if (flavour == RdbFlavour.Redis && payload[0] == RdbType.StreamListpacks5 && RdbStreamReader.HasReleased(new(payload[1..])))
            needs = needs.With(NewerStreams);
        return RdbCodecs.TypeOf(payload[0], flavour, new RdbCursor(payload[1..])) is { } type ? needs.With(OfType(type)) : needs;
    }

    // The options of XADD end at the id, which is the first argument that does not begin with a letter and is no operand.
    private static bool HasProducer(in Arguments call)
    {
        for (int i = 2; i < call.Count && call[i] is [var first, ..] && char.IsAsciiLetter((char)first); i++)
        {
            if (Is(call[i], "IDMP"u8) || Is(call[i], "IDMPAUTO"u8)) return true;
            bool trims = Is(call[i], "MAXLEN"u8) || Is(call[i], "MINID"u8);
            if (trims || Is(call[i], "LIMIT"u8)) i++;
            if (trims && i < call.Count && call[i] is [(byte)'~' or (byte)'=']) i++;
        }

        return false;
    }

    private static bool Is(ReadOnlySpan<byte> argument, ReadOnlySpan<byte> keyword) => Ascii.EqualsIgnoreCase(argument, keyword);
}
