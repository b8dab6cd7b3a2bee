using System.IO;
using Hexad.Bucket;

namespace Hexad.Backup;

/// <summary>Applies the rule of <see cref="Deletion"/> to a continuous backup, whose history.txt proves the ownership.</summary>
public static class HistoryDeletion
{
    /// <summary>Deletes a segment, a snapshot or a draft, if it exists.</summary>
    public static void Delete(this HistoryFolder folder, string part, Release release) =>
        Deletion.Delete(new Proof(OwnershipOf(folder), release), part);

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
