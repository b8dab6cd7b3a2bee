using System;
using Hexad.Commands;

namespace Hexad.Persistence.Rdb;

/// <summary>What another server needs for a value, beyond that which Redis 7.0 has.</summary>
/// <param name="Name">The name of its <see cref="Feature"/>, if it is one.</param>
/// <param name="OldestRedis">8_08_00 is 8.8.0.</param>
/// <param name="OldestRdb">The oldest version of Redis's files that holds it.</param>
/// <param name="IsOfModule">Whether Redis has it in a module.</param>
public sealed record ValueNeed(string Name, int OldestRedis, int OldestRdb, bool IsOfModule)
{
    public static ValueNeed ExpiringFields { get; } =
        new("expiring-fields", 7_04_00, RdbForm.Lowest.WithExpiringFields.Version, IsOfModule: false);

    /// <summary>Also that of the definitions of search.</summary>
    public static ValueNeed Search { get; } = new("search", 8_00_00, RdbVersion.Written, IsOfModule: true);

    private static ValueNeed NewerStreams { get; } = new("streams-8.8", 8_08_00, RdbVersion.OfRedis88, IsOfModule: false);

    /// <summary>The need of a valid payload, by its beginning. Null if a <see cref="ValueConverter"/> suits it to any server.</summary>
    public static ValueNeed? Of(ReadOnlySpan<byte> payload, int rdbVersion)
    {
        switch (payload[0])
        {
            case >= RdbType.ValkeyHashWithExpiry and <= RdbType.HashListpackWithExpiry:
                return ExpiringFields;
            case RdbType.StreamListpacks4 or RdbType.StreamListpacks5:
                return NewerStreams;
            case RdbType.Module2 or >= RdbType.Array:
                RdbFlavour flavour = ValueConverter.FormOf(rdbVersion).Flavour;
                DataType type = DataTypes.Of(RdbCodecs.TypeOf(payload[0], flavour, new RdbCursor(payload[1..]))!.Value);
                return new ValueNeed(type.Feature!, type.OldestRedis, type.OldestRdb, type is ModuleType);
            default:
                return null;
        }
    }
}
