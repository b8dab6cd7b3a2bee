using System;
using System.IO;
using Hexad.Bucket;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>Applies the rule of <see cref="Deletion"/> to a continuous backup, whose history.txt proves the ownership.</summary>
public static class HistoryDeletion
{
    /// <summary>Deletes a segment, a snapshot or a draft, if it exists.</summary>
    public static void Delete(this HistoryFolder folder, string part, DeletionReason reason) =>
        Deletion.Delete(new Proof(OwnershipOf(folder), reason), part);

    /// <summary>Precedes the first index of a directory, beside which anything with the name of a draft would count as ours.</summary>
    internal static void RenameForeignDraft(this HistoryFolder folder, Action<string> warn)
    {
        if (!Files.PathExists(folder.Draft) || !folder.IsUnused) return;
        string kept = $"{folder.Draft}.{Ambient.UnixMs}";
        if (Files.FolderExists(folder.Draft)) Files.MoveFolder(folder.Draft, kept);
        else Files.Move(folder.Draft, kept);
        warn($"*** The backup needs the name {folder.Draft}. What had that name is now {kept}.");
    }

    private static Ownership OwnershipOf(HistoryFolder folder)
    {
        try
        {
            folder.ReadIndex();
            return Ownership.Index;
        }
        catch (InvalidDataException)
        {
            return Ownership.Unproven;
        }
    }
}
