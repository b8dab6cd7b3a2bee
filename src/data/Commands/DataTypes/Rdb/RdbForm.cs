using System;
using Hexad.Keyspace;

namespace Hexad.Commands;

/// <summary>
/// The version that is written to an RDB file, and who reads it: Redis and Valkey have different numbers from 12 on.
///
/// <code>
///   10, 11          read by Redis 7.0 and newer, and by every Valkey
///   12              Redis 7.4 and newer
///   14              Redis 8.8 and newer
///   80              Valkey 9 and newer
/// </code>
/// </summary>
public readonly record struct RdbForm(RdbFlavour Flavour, int Version)
{
    private const int NewestCommon = 11;
    private const int OldestWithExpiringFields = 12;

    /// <summary>The lowest version, which is enough for all data without expiring hash fields.</summary>
    public static RdbForm Lowest => new(RdbFlavour.Redis, RdbVersion.Written);

    /// <summary>The newest version that both Redis and Valkey read.</summary>
    public static RdbForm NewestOfAll => new(RdbFlavour.Redis, NewestCommon);

    /// <summary>The newest version that can be written.</summary>
    public static RdbForm Newest => new(RdbFlavour.Redis, RdbVersion.NewestWritten);

    /// <summary>The newest version of Valkey that can be written.</summary>
    public static RdbForm NewestOfValkey => new(RdbFlavour.Valkey, RdbVersion.OldestValkey);

    /// <summary>Whether the number is one of Valkey's own.</summary>
    public bool IsValkeys => Version >= RdbVersion.OldestValkey;

    /// <summary>Whether it supports expiring hash fields.</summary>
    public bool HoldsExpiringFields => Version >= OldestWithExpiringFields;

    /// <summary>Whether it has what came with Redis 7.2: sets in listpacks, and when a stream's consumer was last active.</summary>
    internal bool IsOf72 => Version >= NewestCommon;

    /// <summary>This form if it can hold hashes of which fields expire, else the lowest one that can.</summary>
    public RdbForm WithExpiringFields =>
        HoldsExpiringFields ? this : Flavour == RdbFlavour.Valkey ? NewestOfValkey : new(RdbFlavour.Redis, OldestWithExpiringFields);

    /// <summary>This form if it can hold streams with released entries or producers, else the lowest one that can.</summary>
    public RdbForm WithExtendedStreams =>
        !IsValkeys && Version >= RdbVersion.OfRedis88 ? this : new(RdbFlavour.Redis, RdbVersion.OfRedis88);

    /// <summary>This form if it can hold values of a type, else the lowest one that can.</summary>
    public RdbForm With(DataType type) =>
        type.OldestRdb <= (IsValkeys ? NewestCommon : Version) ? this : new(RdbFlavour.Redis, type.OldestRdb);

    /// <summary>This form if it can hold all data of the databases, else the lowest one that can.</summary>
    public RdbForm For(Databases databases)
    {
        RdbForm form = databases.HasExpiringFields ? WithExpiringFields : this;
        if (databases.HasExtendedStreams) form = form.WithExtendedStreams;
        foreach (DataType type in DataTypes.All)
        {
            if (databases.Holds(type.Type)) form = form.With(type);
        }

        return form;
    }

    /// <summary>
    /// What the options ask for: at least version <paramref name="version"/> (0: the lowest that holds the data), and beyond
    /// the common numbers the one of <paramref name="flavour"/>.
    /// </summary>
    public static RdbForm Of(int version, RdbFlavour flavour)
    {
        int wanted = Math.Max(version, RdbVersion.Written);
        return flavour == RdbFlavour.Valkey && wanted > NewestCommon ? NewestOfValkey : new RdbForm(flavour, wanted);
    }
}
