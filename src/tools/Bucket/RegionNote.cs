using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Hexad.Bucket;

/// <summary>Where another region keeps its backup.</summary>
/// <param name="Region">Its name.</param>
/// <param name="Place">A bucket, or a directory and its machine; null if none is known.</param>
/// <param name="KeyId">The id of its newest key, which is no secret; null for a directory.</param>
public sealed record RegionBackup(string Region, string? Place, string? KeyId);

/// <summary>
/// The object <c>regions-CHAIN</c>, which leads a restore to the backups of the other regions. It is written ahead of time, since a
/// region that is lost cannot note that another was promoted.
/// </summary>
/// <param name="TakesWrites">Whether the region of this chain did so when it last wrote the note.</param>
/// <param name="Others">The regions that it knew.</param>
public sealed record RegionNote(bool TakesWrites, IReadOnlyList<RegionBackup> Others)
{
    /// <summary>The id by which a note names the first key of a file.</summary>
    public static string KeyIdOf(string keyFile) => KeyRing.Read(keyFile).FirstId;

    /// <summary>Null if the chain has none.</summary>
    /// <exception cref="InvalidDataException">It is damaged, or needs another key.</exception>
    public static RegionNote? Read(Envelope objects, string chain)
    {
        if (objects.Read(NameOf(chain)) is not { } stored) return null;
        try
        {
            return JsonSerializer.Deserialize(stored.Bytes, RegionJson.Default.RegionNote);
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"{objects.Store.Address}/{NameOf(chain)} is damaged: {e.Message}", e);
        }
    }

    public void Write(Envelope objects, string chain) =>
        objects.Write(NameOf(chain), JsonSerializer.SerializeToUtf8Bytes(this, RegionJson.Default.RegionNote), Compression.None);

    /// <summary>What a restore from the chain says; null if no region can have newer data.</summary>
    public string? Warning()
    {
        if (TakesWrites && Others.Count == 0) return null;
        string start = TakesWrites ? "The cluster of this backup had a standby. If that was promoted, its backup has newer data."
            : "This backup ends with a switch of regions. The writes went on in another region, whose backup has the newer data.";
        return string.Join("\n  ", Others.Select(Describe).Prepend(start));
    }

    private static string NameOf(string chain) => $"regions-{chain}";

    private static string Describe(RegionBackup other) => other switch
    {
        { Place: null } => $"No backup of the region {other.Region} is known.",
        { KeyId: null } => $"The region {other.Region} backs up to {other.Place}.",
        _ => $"The region {other.Region} backs up to {other.Place}. The file secrets/backup.key of its machines opens that; "
            + $"the id of the key is {other.KeyId}.",
    };
}

[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(RegionNote))]
internal sealed partial class RegionJson : JsonSerializerContext;
