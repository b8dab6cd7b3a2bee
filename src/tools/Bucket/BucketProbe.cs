using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;

namespace Hexad.Bucket;

/// <summary>Tries each request that an upload makes, with the upload's own code, on objects with random names.</summary>
public static class BucketProbe
{
    /// <summary>Returns warnings about a bucket that works.</summary>
    /// <exception cref="IOException">No upload would succeed.</exception>
    public static IReadOnlyList<string> Run(IObjectStore store)
    {
        string folder = $"probe-{Convert.ToHexStringLower(Ambient.RandomBytes(BucketIndex.IdBytes))}";
        (string piece, string index) = ($"{folder}/piece", $"{folder}/index");
        List<string> warnings = [];
        // A login that may not list gets an error for a missing object.
        if (store.Read(index) is not null) throw new IOException($"{store.Address} returns an object that nobody has written.");
        store.Write(piece, Contents(0));
        try
        {
            TryReplacing(store, index);
            if (!store.ListFolders().Contains(folder) || store.List(folder).Count != 2)
                throw new IOException($"{store.Address} does not list what was written to it.");
        }
        finally
        {
            if (FailureOfDeleting(store, [piece, index]) is { } failure)
                warnings.Add($"Old history cannot be deleted, so the bucket will grow without limit. {failure}");
        }

        if (store.KeepsVersions)
        {
            warnings.Add("This bucket keeps old versions, so deleting frees no space. It needs a lifecycle rule that expires noncurrent "
                + "versions: see docs/operations/backups.md.");
        }

        return warnings;
    }

    /// <summary>The warning for a login that is about to be stored; null if it does not expire.</summary>
    public static string? WarningOfLogin(Func<string, string?>? variables) =>
        string.IsNullOrWhiteSpace(variables?.Invoke("AWS_SESSION_TOKEN")) ? null
            : "These credentials are temporary, since AWS_SESSION_TOKEN is set. Uploads stop when it expires, often within hours. "
                + "Run 'hexad backup' with this bucket and a permanent access key, or with --instance-role.";

    private static byte[] Contents(int round) => [.. "Hexad has tested its login with this object: "u8, (byte)('0' + round)];

    // A running writer has the version from its last write, and a restarted one from a read.
    private static void TryReplacing(IObjectStore store, string name)
    {
        var writes = new GuardedWrites(store);
        string Write(int round, string? version) => writes.Replace(name, version, ifMatch => store.Write(name, Contents(round), ifMatch));
        Write(2, Write(1, null));
        if (store.Read(name) is not { } stored || !stored.Bytes.AsSpan().SequenceEqual(Contents(2)))
            throw new IOException($"{store.Address} does not return what was written to it.");
        Write(3, stored.Version);
    }

    private static string? FailureOfDeleting(IObjectStore store, string[] names)
    {
        try
        {
            Deletion.Delete(Proof.OwnDraft, store, names);
            return store.Read(names[0]) is null ? null : $"{store.Address} still returns a deleted object.";
        }
        catch (IOException e)
        {
            return e.Message;
        }
    }
}
