// The one rule for deleting or replacing a part of a backup, in a bucket or a directory. Two things must be proven:
//
//   it is ours          an index that opens covers it, or it bears a mark that only a backup writes
//   nobody needs it     it is stored elsewhere, is past its age, or has never counted
//
// A name, a place or a date alone proves nothing. DeletionRuleTests lists the code that deletes other things, such as scratch files.
using System.Collections.Generic;
using System.IO;
using Hexad.Client;

namespace Hexad.Bucket;

/// <summary>What shows that a backup has written a file or an object.</summary>
public enum Ownership
{
    Unproven,

    /// <summary>An envelope that opens with our key, a directory that only the service uses, or a name that this run has made.</summary>
    Marker,

    /// <summary>It has the name of a part, beside an index that opens.</summary>
    Index,

    /// <summary>The operator has asked for an ordinary backup in its place, which replaces files as that of redis-cli does.</summary>
    Command,
}

/// <summary>Why no restore needs a file or an object.</summary>
public enum DeletionReason
{
    Needed,

    /// <summary>The bucket, a merged piece or its successor has the contents.</summary>
    StoredElsewhere,

    /// <summary>The age that the operator has chosen, or a command, has taken it out of the index.</summary>
    PastAge,

    /// <summary>A draft, or what was written after the last index.</summary>
    Uncommitted,

    /// <summary>The nodes need the disk. This alone loses history, so the caller reports the gap.</summary>
    RoomForNodes,
}

/// <summary>What is known of something that is to go. The default allows nothing.</summary>
public readonly record struct Proof(Ownership Ownership, DeletionReason Reason)
{
    /// <summary>For what a writer has begun in a place that it holds, and has not published.</summary>
    public static Proof OwnDraft => new(Ownership.Marker, DeletionReason.Uncommitted);

    public bool Allows => Ownership != Ownership.Unproven && Reason != DeletionReason.Needed;
}

/// <summary>Deletes what a <see cref="Proof"/> allows, and otherwise throws an <see cref="IOException"/>.</summary>
public static class Deletion
{
    /// <summary>Deletes a file or a whole directory, if it exists.</summary>
    public static void Delete(Proof proof, string path)
    {
        if (!Files.PathExists(path)) return;
        Require(proof, path);
        if (Files.FolderExists(path)) Files.DeleteFolder(path, recursive: true);
        else Files.Delete(path);
    }

    /// <summary>The same where a directory of that name would be somebody else's.</summary>
    public static void DeleteFile(Proof proof, string path)
    {
        Require(proof, path);
        Files.Delete(path);
    }

    /// <summary>A bucket with versions, and so any with Object Lock, only hides the objects behind delete markers.</summary>
    public static void Delete(Proof proof, IObjectStore store, IReadOnlyCollection<string> names)
    {
        if (names.Count == 0) return;
        Require(proof, $"An object in {store.Address}");
        store.Delete(names);
    }

    /// <summary>Renames a draft. The proof is about the file that has the name now, if there is one.</summary>
    public static void Replace(Proof proof, string draft, string path)
    {
        if (Files.Exists(path)) Require(proof, path);
        Files.Move(draft, path, overwrite: true);
    }

    private static void Require(Proof proof, string what)
    {
        if (proof.Allows) return;
        throw new IOException(proof.Ownership == Ownership.Unproven
            ? $"{what} stays, since nothing shows that this backup has written it."
            : $"{what} stays, since a restore may need it.");
    }
}
