using System.IO;
using System.Linq;
using System.Text;
using Hexad.Persistence.Checksums;

namespace Hexad.Storage;

/// <summary>The checksum of nodes.conf. Only a supervised node has one: on others, operators edit the file.</summary>
public static class ConfigSeal
{
    public static byte[] Encode(string text, StorageModule storage)
    {
        byte[] bytes = Encoding.Latin1.GetBytes(text);
        return storage.Damage.IsSupervised ? TextSum.OfClusterConfig.Seal(bytes) : bytes;
    }

    public static string Decode(byte[] file, StorageModule storage) =>
        Encoding.Latin1.GetString(storage.Damage.IsTolerant ? TextSum.OfClusterConfig.Restore(file) : file);

    /// <summary>Why the node must not start from this content, or null. Without any, it would take a new id.</summary>
    public static string? FaultOf(byte[] file, StorageModule storage)
    {
        if (!storage.Damage.IsSupervised) return null;
        if (file.Length == 0 && storage.NamesAtStart.Contains(Path.GetFileName(storage.Files.ClusterConfig) + ".records"))
            return "it is missing or empty, although the node has records of durable shards";
        bool differs = TextSum.OfClusterConfig.Check(file) is TextState.Flipped or TextState.Changed;
        return differs && !storage.Damage.IsTolerant ? "it has a wrong checksum" : null;
    }
}
