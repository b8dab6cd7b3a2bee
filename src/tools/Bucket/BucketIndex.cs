// The copy of a directory in a bucket, below a random id:
//
//   ID/index                         the BucketIndex, as JSON. It is written after the pieces that it names, and deletions follow it.
//   ID/FILE/OFFSET-LENGTH-HASH       a piece of a file. With the hash in its name, it is never replaced by other bytes.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Hexad.Bucket;

/// <summary>A range of a file, which is one object. It does not cross a multiple of <see cref="MaxBytes"/>.</summary>
public sealed record Piece(long Offset, int Length, string KeyId, string Hash)
{
    public const int MaxBytes = 16 << 20;

    internal long End => Offset + Length;

    internal string NameIn(string id, string file) => $"{id}/{file}/{Offset:d14}-{Length}-{Hash}";
}

/// <summary>What a backup has.</summary>
/// <param name="ManifestName">The one file that is replaced, not appended to: history.txt or nodes.json.</param>
/// <param name="Manifest">Its text.</param>
/// <param name="FromMs">The earliest time that can be restored.</param>
/// <param name="UntilMs">The latest one.</param>
/// <param name="Keys">The number of keys in the latest snapshot.</param>
/// <param name="Cluster">A text that differs between the backups of two clusters.</param>
/// <param name="Link">Its place among the backups that a cluster runs itself; null for others.</param>
public sealed record BackupSummary(
    string ManifestName, string Manifest, long FromMs, long UntilMs, long Keys, string Cluster, ChainLink? Link = null)
{
    /// <summary>The index of the flushes in a continuous backup, as text; null if its writer keeps none.</summary>
    public string? Flushes { get; init; }
}

/// <summary>
/// Names the predecessors of a continuous backup: those of its chain with a lower number. A number and not an id, since the direct
/// predecessor may have been lost before its first upload.
/// </summary>
public sealed record ChainLink(string Chain, long Number);

/// <summary>The root of a copy.</summary>
/// <param name="Token">A random text, by which a directory recognizes the index that it has written last.</param>
/// <param name="Summary">What the backup has.</param>
/// <param name="Files">The pieces of each file, by its path in the directory.</param>
public sealed record BucketIndex(string Token, BackupSummary Summary, Dictionary<string, Piece[]> Files)
{
    internal const int IdBytes = 8;

    internal static bool IsId(string text) => text.Length == 2 * IdBytes && text.All(char.IsAsciiHexDigitLower);

    internal static string NameIn(string id) => $"{id}/index";

    /// <summary>The index of a copy, with the version of its object; null if there is none.</summary>
    internal static (BucketIndex Index, string Version)? Read(Envelope objects, string id)
    {
        if (objects.Read(NameIn(id)) is not { } stored) return null;
        try
        {
            BucketIndex index = JsonSerializer.Deserialize(stored.Bytes, BucketJson.Default.BucketIndex) ?? throw new JsonException();
            return index.Files.Keys.Append(index.Summary.ManifestName).All(StaysInDirectory) ? (index, stored.Version)
                : throw new JsonException("It names a file outside the backup.");
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"{objects.Store.Address}/{NameIn(id)} is damaged: {e.Message}", e);
        }

        static bool StaysInDirectory(string file) => !Path.IsPathRooted(file) && !file.Split('/', '\\').Contains("..");
    }

    internal string Write(Envelope objects, string id, string? ifVersion) =>
        objects.Write(NameIn(id), JsonSerializer.SerializeToUtf8Bytes(this, BucketJson.Default.BucketIndex), Compression.Brotli, ifVersion);
}

[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(BucketIndex))]
internal sealed partial class BucketJson : JsonSerializerContext;
