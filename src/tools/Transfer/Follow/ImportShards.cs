using System;
using System.IO;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

/// <summary>What the primaries themselves report about an import.</summary>
/// <param name="IsImporting">Whether any shard imports.</param>
/// <param name="IsOpening">Whether the first has been opened, and others have not.</param>
/// <param name="KeyCount">That of all shards.</param>
/// <param name="HasWholeCopy">Whether each shard of a followed source has been copied.</param>
public sealed record ImportShards(bool IsImporting, bool IsOpening, long KeyCount, bool HasWholeCopy)
{
    /// <summary>Whether the source has restarted without the copied data.</summary>
    public bool MayBeOnlyCopy { get; private init; }

    /// <exception cref="IOException">A shard does not answer.</exception>
    public static ImportShards Of(Endpoint node, Credentials login)
    {
        using ClusterNode entrance = NodeLoader.LoadAny(node, login, out ClusterError? error) ?? throw new IOException(error!.Line);
        using var target = new ImportTarget(entrance, new ClusterRequest { Command = "import", Credentials = login });
        try
        {
            target.Observe();
            return new ImportShards(Array.Exists(target.Shards, static shard => shard.IsImporting), target.IsOpening,
                target.Shards.Sum(static shard => shard.KeyCount),
                Array.TrueForAll(target.Shards, static it => it.Mark.Position?.Offset >= 0))
            {
                MayBeOnlyCopy = target.Copy.Shards.Any(static shard => shard.HasRefusedRestart),
            };
        }
        catch (ImportException e)
        {
            throw new IOException(e.Message, e);
        }
    }
}
