using System.IO;
using System.Linq;

namespace Hexad.Bucket;

/// <summary>For objects that give access. The older keys of a file may have been stolen, so only the first proves their origin.</summary>
public static class NewestKey
{
    public static void Write(Envelope objects, string name, byte[] contents)
    {
        if (objects.Keys == KeyRing.None) throw new IOException($"{objects.Store.Address}/{name} is only written with a key.");
        // The length of compressed contents would depend on the secrets in them.
        objects.Write(name, contents, Compression.None);
    }

    /// <summary>Null if there is no such object.</summary>
    /// <exception cref="InvalidDataException">It is damaged, or was written with another key.</exception>
    public static byte[]? Read(Envelope objects, string name)
    {
        try
        {
            return WithoutOlderKeys(objects).Read(name)?.Bytes;
        }
        catch (InvalidDataException e)
        {
            // This reports all other causes.
            objects.Read(name);
            throw new InvalidDataException($"{objects.Store.Address}/{name} was not written with the first key of the key file.", e);
        }
    }

    /// <summary>Whether it has written the index with the latest time, among the copies of the same chain.</summary>
    public static bool HasWrittenEndOf(Envelope objects, BucketCopy copy)
    {
        BucketCopy latest = copy.Summary.Link is not { } link ? copy
            : BucketCopy.IdsIn(objects.Store).Select(id => TryOpen(objects, id)).OfType<BucketCopy>().Append(copy)
                .Where(other => other.Summary.Link?.Chain == link.Chain).MaxBy(static other => other.Summary.UntilMs)!;
        return TryOpen(WithoutOlderKeys(objects), latest.Id) is not null;
    }

    private static Envelope WithoutOlderKeys(Envelope objects) => new(objects.Store, objects.Keys.OnlyFirst());

    private static BucketCopy? TryOpen(Envelope objects, string id)
    {
        try
        {
            return BucketCopy.Open(objects, id);
        }
        catch (InvalidDataException)
        {
            // These keys do not open it.
            return null;
        }
    }
}
