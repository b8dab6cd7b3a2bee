using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>
/// The keys that an exact restore deletes: those of the chosen slots and databases that the backup lacks, or in which they have expired.
/// They go before the copy, which may need their memory, but only when all files have been loaded once.
/// </summary>
internal sealed class LaterKeys(ClusterRequest request, RestoreSource source, RestoreAttempt attempt, KeyGroups groups, ClusterLog log)
{
    private const int ExampleCount = 5, DeletedAtOnce = 10_000;

    /// <summary>Deletes keys in batches; false after an error, which is printed.</summary>
    public static bool Delete(IEnumerable<SourceKey> later, RestoreAttempt attempt, KeyGroups groups)
    {
        ClusterNode?[] owners = attempt.Map.Owners();
        return later.Chunk(DeletedAtOnce)
            .SelectMany(page => page.GroupBy(key => (Owner: owners[groups.SlotOf(key.Name).Value]!, key.Database)))
            .All(keys =>
            {
                attempt.Enter(RestoreStage.Deletions);
                (ClusterNode owner, int database) = keys.Key;
                byte[][][] commands = [.. keys.Select(static key => new[] { "UNLINK"u8.ToArray(), key.Name })];
                return owner.InDatabase(database, () => owner.CallAll(commands) is not null);
            });
    }

    /// <summary>The step looks for the keys anew, since clients write until it begins. Null after an error, which is printed.</summary>
    public PlanStep[]? Plan()
    {
        if (!request.Exact) return [];
        if (GroupState.Of(attempt.Map.Nodes[0]) is not { } cluster) return null;
        if (!source.IsComplete || cluster.Move is not null)
        {
            log.Fail($"{log.Option("exact")} needs a backup of all chosen slots, and no unfinished change of the key groups.");
            return null;
        }

        if (attempt.Phases.HasFlag(RestorePhases.Proposal) && !Find(Show)) return null;
        return [new PlanStep("delete", "Delete all keys that the backup lacks", () => Find(DeleteAndCount))];
    }

    private bool Show(KeyList later)
    {
        string examples = string.Join(", ", later.Read().Take(ExampleCount));
        attempt.PlanLog.Warn($"*** {later.Count} keys are not in the backup{(later.Count > 0 ? $", such as {examples}" : "")}. "
            + "They are deleted, and so are all that clients create until the restore begins.");
        attempt.PlanLog.Report.Add("later-keys", ("count", later.Count));
        return true;
    }

    private bool DeleteAndCount(KeyList later)
    {
        if (!Delete(later.Read(), attempt, groups)) return false;
        log.Line($"Deleted {later.Count} keys that the backup lacks.");
        return true;
    }

    private bool Find(Func<KeyList, bool> use)
    {
        try
        {
            using IScratchFolder folder = ScratchFolder.Create();
            int fileCount = 0;
            var unsaved = new KeyDifference(
                attempt.Map.Masters.Sum(static master => master.CountKeys()), () => Path.Combine(folder.Root, $"{fileCount++}"));
            return request.ScanChosenKeys(attempt.Map, "*", key => Include(key, unsaved))
                && source.Dumps.TrueForAll(dump => attempt.Loader.ForEachPart(dump, attempt.PlanLog, part => Exclude(part, unsaved)))
                && use(unsaved.ToList());
        }
        catch (IOException e)
        {
            log.Fail($"A temporary file has failed. TMPDIR chooses their directory: {e.Message}");
            return false;
        }
    }

    private void Include(SourceKey key, KeyDifference unsaved)
    {
        if (source.ChosenSlots.Has(groups.SlotOf(key.Name).Value)) unsaved.Include(key);
    }

    private bool Exclude(LoadedPart part, KeyDifference unsaved)
    {
        (ClusterNode server, var clock) = (part.Server, new ClusterClock(attempt.Map.Nodes[0]));
        return OpenKeyMove.HasUsualNames(server, log) && SearchDefinitions.DropFrom(server)
            && part.Databases.TrueForAll(database => server.InDatabase(database, () => KeyScan.Run(server, keys => Take(database, keys))));

        bool Take(int database, byte[][] keys)
        {
            if (server.CallAll([.. keys.Select(static key => new[] { "PEXPIRETIME"u8.ToArray(), key })]) is not { } deadlines) return false;
            foreach (byte[] key in keys.Where((_, i) => !clock.HasPassed(deadlines[i].Integer))) unsaved.Exclude(new(database, key));
            return true;
        }
    }
}
