// What a restore does with the definitions of search and the function libraries, which belong to all shards and are in every dump.
//
//                          into a cluster without keys                     into one with keys
//   a whole backup         missing ones are created, libraries replaced    missing ones are created, but no TEMPORARY index
//   one shard              missing ones are created                        nothing changes
//
// What a cluster with keys lacks may have been dropped on purpose; if it was not, only-definitions acts like a whole backup. A TEMPORARY
// index would take those keys along when it expires. A restore of some databases takes no library, and indexes only with database 0.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>In a dry run, it only prints its warnings.</summary>
/// <remarks>
/// <paramref name="source"/> names the backup as in a command line. <paramref name="hasKeys"/>: before the restore.
/// </remarks>
internal sealed class RestoredDefinitions(
    ClusterRequest request, ClusterMap map, ClusterLog log, string source, bool isOfOneShard, bool hasKeys)
{
    private readonly HashSet<string> _warnings = [];
    private readonly List<byte[][]> _postponed = [];

    /// <summary>Whether definitions have been left out that <c>only-definitions</c> would create.</summary>
    public bool HasLeftOut { get; private set; }

    /// <summary>Whether a library is missing that this restore is meant to bring back in any case.</summary>
    public bool LacksLibrary { get; private set; }

    /// <summary>The command that creates the missing definitions.</summary>
    public string Command => log.Commands.Restore(map.Nodes[0].Address, $"{source} {log.Option("only-definitions")}");

    /// <summary>Whether the cluster has definitions that those of a backup could meet.</summary>
    public bool AreOnCluster => map.Masters.Any(static master => LibrariesOn(master).Count > 0 || SearchDefinitions.AreOn(master));

    private bool ChangesNothing => isOfOneShard && hasKeys;

    private bool Replaces => request.Replace || !(hasKeys || isOfOneShard || request.OnlyMissing || request.OnlyDefinitions);

    /// <summary>Takes them from the temporary server that has loaded a dump; false after an error, which is printed.</summary>
    public bool TakeFrom(ClusterNode dump)
    {
        if (!request.Chooses(database: 0)) return SearchDefinitions.DropFrom(dump);
        var search = new SearchDefinitions(request, map, log)
        {
            CreatesNothing = ChangesNothing,
            CreatesNoTemporary = hasKeys,
            Postponed = request.OnlyDefinitions ? null : _postponed,
            Warn = WarnOnce,
        };
        if (!search.MoveFrom(dump)) return false;
        HasLeftOut |= search.HasLeftOut;
        if (request.Databases is not null) return true;
        // A function may have moved from a library that is about to be replaced.
        return dump.Ask(out Reply libraries, "FUNCTION", "LIST", "WITHCODE")
            && libraries.Elements.OrderBy(library => RivalOf(library) is not null).All(library => Copy(dump, library));
    }

    /// <summary>A dry run shows what would become of the definitions that the cluster has.</summary>
    public bool Preview(DumpLoader loader, List<BackupDump> dumps) =>
        !request.DryRun || dumps.Find(static dump => dump.HasDefinitions) is not { } first || !AreOnCluster
        || loader.ForEachPart(first, part => TakeFrom(part.Server));

    /// <summary>Follows the last key; false after an error, which is printed.</summary>
    public bool CreateTemporary() => SearchDefinitions.CreatePostponed(map, _postponed);

    private static IReadOnlyList<Reply> LibrariesOn(ClusterNode master) =>
        master.TryRequest(out Reply list, out _, "FUNCTION", "LIST") ? list.Elements : [];

    private static IEnumerable<string> FunctionsOf(Reply library) =>
        library.Find("functions")!.Elements.Select(static function => function.Find("name")!.Text);

    // The name of another library of the cluster that has a function of this one.
    private string? RivalOf(Reply library) => map.Masters.SelectMany(LibrariesOn)
        .FirstOrDefault(other => other.Elements[1].Text != library.Elements[1].Text
            && FunctionsOf(other).Intersect(FunctionsOf(library), StringComparer.OrdinalIgnoreCase).Any())?.Elements[1].Text;

    // Null if the master lacks the library, or does not show it to this user.
    internal static byte[]? CodeOn(ClusterNode master, string name) =>
        master.TryRequest(out Reply list, out _, "FUNCTION", "LIST", "LIBRARYNAME", name, "WITHCODE")
            ? list.Elements.Where(library => library.Elements[1].Text == name).Select(static library => library.Elements[^1].Bytes)
                .FirstOrDefault()
            : null;

    private void WarnOnce(string text)
    {
        if (_warnings.Add(text)) log.Warn(text);
    }

    // One payload for each library, since a payload is refused whole if the cluster has one of its libraries.
    private bool Copy(ClusterNode dump, Reply library)
    {
        (string name, byte[] code) = (library.Elements[1].Text, library.Elements[^1].Bytes);
        List<byte[]?> present = [.. map.Masters.Select(master => CodeOn(master, name))];
        if (present.TrueForAll(other => other is not null && other.SequenceEqual(code))) return true;
        if (request.Theft?.Includes(code) == true)
        {
            WarnOnce($"*** Not restored: the function library {name}, which was revoked after a theft.");
            return true;
        }

        bool differs = present.Exists(other => other is not null && !other.SequenceEqual(code));
        string kept = $"*** The cluster keeps its own function library {name}, which differs from that of the backup. This takes all "
            + $"libraries of the backup, and creates its missing indexes:\n{Command} {log.Option("replace")}";
        string replaced = $"*** The function library {name} of the backup replaces that of the cluster.";
        if (ChangesNothing)
        {
            HasLeftOut |= !differs;
            WarnOnce(differs ? kept : $"*** Not restored: the function library {name}, which may have been deleted since.");
            return true;
        }

        if ((Replaces || !differs) && RivalOf(library) is { } rival)
        {
            LacksLibrary |= Replaces || request.OnlyDefinitions;
            WarnOnce($"*** Not restored: the function library {name}, since the library {rival} of the cluster has one of its functions. "
                + "These commands delete that library, and take the one of the backup:\n"
                + $"{log.Commands.Tool($"call {map.Nodes[0].Address} FUNCTION DELETE {rival} {log.Option("only-masters")}")}\n"
                + Command + (differs ? $" {log.Option("replace")}" : ""));
            return true;
        }

        if (request.DryRun)
        {
            if (differs) WarnOnce(Replaces ? replaced : kept);
            return true;
        }

        byte[] function = "FUNCTION"u8.ToArray(), policy = Replaces ? "REPLACE"u8.ToArray() : "APPEND"u8.ToArray();
        byte[][] load = [function, "LOAD"u8.ToArray(), code];
        if (dump.CallAll([[function, "FLUSH"u8.ToArray()], load, [function, "DUMP"u8.ToArray()]]) is not { } replies) return false;
        byte[][] restore = [function, "RESTORE"u8.ToArray(), replies[^1].Bytes, policy];
        int refusals = 0;
        foreach (ClusterNode master in map.Masters)
        {
            if (master.CallAll([restore], IsKept) is not { } answers) return false;
            if (answers[0].IsError) refusals++;
        }

        if (refusals > (Replaces ? 0 : present.Count(static other => other is not null)))
            WarnOnce($"*** Not restored: the function library {name}, since the cluster has its name or that of one of its functions.");
        else if (differs) WarnOnce(Replaces ? replaced : kept);
        return true;
    }

    private bool IsKept(Reply error) => !request.Replace && ForeignText.ErrorOf(error.Text) == KnownError.NameTaken;
}
