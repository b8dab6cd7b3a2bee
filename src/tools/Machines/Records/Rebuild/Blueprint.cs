using System.Collections.Generic;
using System.IO;
using System.Text.Json;
using System.Text.Json.Serialization;

using Hexad.Bucket;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>
/// What a cluster needs besides its data to be built again. It is one object beside the copies in the bucket, and has no history: what
/// was revoked must not return with an earlier time. Later releases may add members.
/// </summary>
internal sealed record Blueprint
{
    public long SavedUnixMs { get; init; }

    /// <summary>A text of <see cref="MachineSettings.Format"/>, with the values that the cluster has now.</summary>
    public required string Shape { get; init; }

    /// <summary>When the last division began, or 0. Earlier data lacks the key groups that its calls need on several shards.</summary>
    public long DivisionUnixMs { get; init; }

    /// <summary>The <c>maxmemory</c> at that time, or 0.</summary>
    public long UndividedNodeBytes { get; init; }

    public required int MachineCount { get; init; }

    /// <summary>Those of all machines, the most common first.</summary>
    public required IReadOnlyList<string> HostNames { get; init; }

    /// <summary>The memory that the data takes on all primaries.</summary>
    public long DataBytes { get; init; }

    /// <summary>See <see cref="ClientPorts.Text"/>.</summary>
    public required string Ports { get; init; }

    public required string MaxAge { get; init; }

    /// <summary>The users and options; null if they are not shared, and during the command after a theft.</summary>
    public byte[]? Settings { get; init; }

    /// <summary>By the names of their files. See <see cref="SavedSecrets"/>.</summary>
    public required Dictionary<string, string> Secrets { get; init; }

    /// <summary>What the machines have and the backup lacks, in words for the operator.</summary>
    public required IReadOnlyList<string> Omissions { get; init; }

    /// <summary>Null if the bucket has none for that cluster.</summary>
    /// <exception cref="InvalidDataException">It is damaged, or was not written with the newest key.</exception>
    public static Blueprint? Read(Envelope objects, string cluster)
    {
        if (NewestKey.Read(objects, NameOf(cluster)) is not { } bytes) return null;
        try
        {
            return JsonSerializer.Deserialize(bytes, RebuildJson.Default.Blueprint) ?? throw new JsonException("It is empty.");
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"{objects.Store.Address}/{NameOf(cluster)} is damaged: {e.Message}", e);
        }
    }

    public void Write(Envelope objects, string cluster) => NewestKey.Write(objects, NameOf(cluster), Encode());

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, RebuildJson.Default.Blueprint);

    private static string NameOf(string cluster) => $"blueprint-{cluster}";
}

// The generated writer would turn a null array of bytes into an empty one.
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(Blueprint))]
[JsonSerializable(typeof(RebuildPlan))]
internal sealed partial class RebuildJson : JsonSerializerContext;
