using System;
using System.IO;
using System.Linq;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>Tells backups at the same path apart. A disk may be mounted there, or leave, at any time.</summary>
public static class HistoryIdentity
{
    /// <summary>The <see cref="HistoryIndex.Id"/> from the head of history.txt; null if there is none.</summary>
    public static string? ReadId(this HistoryFolder folder) =>
        Files.Exists(folder.IndexFile) && Files.ReadLines(folder.IndexFile).ElementAtOrDefault(1)?.Split(' ') is ["id", var id] ? id : null;

    /// <summary>The same, after beginning a backup in an unused directory.</summary>
    public static string? EnsureId(this HistoryFolder folder, Action<string> warn)
    {
        folder.RenameForeignDraft(warn);
        if (folder.IsUnused) new HistoryWriter(folder).Dispose();
        return folder.ReadId();
    }

    /// <summary>Says that the directory has no backup, or another; else null. A damaged or lost history.txt alone is neither.</summary>
    public static string? LackOf(this HistoryFolder folder, string? id) => id is null ? null : folder.ReadId() switch
    {
        null when folder.IsUnused => $"{folder.Root} lacks the backup {id}.",
        { } found when found != id => $"{folder.Root} has the backup {found} in place of {id}.",
        _ => null,
    };

    /// <exception cref="IOException">See <see cref="LackOf"/>.</exception>
    internal static void RequireId(this HistoryFolder folder, string? id)
    {
        if (folder.LackOf(id) is { } lack) throw new IOException(lack);
    }
}
