using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>
/// restore with a pattern: compares the matching keys of a backup with those of a running cluster, shows the difference, and writes only
/// that. It keeps the names of these keys in temporary files, and loads a dump a second time to copy from it.
/// </summary>
internal sealed class PatternRestore(ClusterRequest request, RestoreSource backup, RestoreAttempt attempt, ClusterLog log)
    : IRestoreMethod, IDisposable
{
    private const int ExampleCount = 5, ComparedAtOnce = 100;
    private const int NoSuchKey = -2;
    private const double Megabyte = 1 << 20;

    private readonly ClusterMap _map = attempt.Map;
    private readonly ClusterNode?[] _owners = attempt.Map.Owners();
    private readonly ClusterClock _clock = new(attempt.Map.Nodes[0]);
    private readonly Tally _missing = new(), _differing = new();
    private readonly Dictionary<ClusterNode, long> _addedBytes = [];
    private KeyGroups _groups = KeyGroups.None;
    private long _keptCount, _expiredCount, _deletionCount, _sparedCount, _changedSinceCount;
    private int _fileCount;
    private IScratchFolder? _folder;

    public long WrittenCount => Import.KeyCount - Import.KeptCount + (Conflicts?.ReturnedCount ?? 0);

    private KeyList Equal => field ??= new KeyList(NewFile);

    private ConflictKeeper? Conflicts =>
        field ??= request.KeepConflicts ? new ConflictKeeper(request, attempt, _groups, backup.Replay?.Stamp, log) : null;

    private bool SkipsExisting => request is { OnlyMissing: true, KeepConflicts: false };

    private bool ProposesForLater => attempt.Phases == RestorePhases.Proposal && !request.DryRun;

    private KeyImport Import => field ??= new KeyImport(
        request with { Replace = !request.OnlyMissing, Pipeline = Math.Max(request.Pipeline, ComparedAtOnce) }, _map, log, attempt.Run)
    {
        KeepsExisting = true,
        IsOfDump = true,
        AvoidsEviction = request.MergesWithoutEviction,
        BeforeBatch = () => attempt.Enter(RestoreStage.Keys),
    };

    public Plan? MakePlan()
    {
        if (backup.IsComplete) return WithTemporaryFiles(PlanDifference);
        log.Fail("A restore of a pattern needs a backup of all slots.");
        return null;
    }

    public RestoreResult Conclude(bool areStepsDone)
    {
        (long copiedCount, long deletedCount) = (attempt.Progress.WrittenCount, attempt.Planned?.Deletions.HashCount ?? _deletionCount);
        if (!areStepsDone) return ReportPart(copiedCount);
        if (attempt.CountEvictions() is > 0 and var evicted) log.Warn($"*** The cluster has evicted {evicted} keys meanwhile.");
        if (_sparedCount > 0) log.Line($"{_sparedCount} matching keys have been created since the plan was shown, and stay.");
        if (_changedSinceCount > 0) log.Line($"{_changedSinceCount} matching keys have changed since the plan was shown, and stay so.");
        string deletions = deletedCount > 0 ? $", and deleted {deletedCount}" : "";
        Conflicts?.Report();
        return attempt.Finish(
            $"Restored {copiedCount} keys from {backup.Path}{deletions}{Conflicts?.Summary}", isEmpty: copiedCount + deletedCount == 0);
    }

    public void Dispose() => _folder?.Dispose();

    private RestoreResult ReportPart(long copiedCount)
    {
        bool isFull = Import.IsOutOfMemory || Conflicts?.IsOutOfMemory == true;
        if (isFull) Conflicts?.WarnOfMemory();
        string remedy = isFull ? $" {Import.MemoryAdvice}." : "";
        return new(RestoreOutcome.Partial, log.Fail($"{copiedCount} keys have been restored.{remedy} To finish, run {log.Repetition}."));
    }

    private T? WithTemporaryFiles<T>(Func<T> work)
    {
        try
        {
            return work();
        }
        catch (IOException e)
        {
            log.Fail($"A temporary file has failed. TMPDIR chooses their directory: {e.Message}");
            return default;
        }
    }

    private Plan? PlanDifference()
    {
        // The matching keys of the cluster that no dump has.
        var unsaved = new KeyDifference(_map.Masters.Sum(static master => master.CountKeys()), NewFile);
        if (GroupState.Of(_map.Nodes[0]) is not { } cluster) return null;
        if (!request.ScanChosenKeys(_map, request.Pattern!, unsaved.Include)) return null;
        _groups = cluster.Groups;
        if (!attempt.Prepare(backup.Dumps) || Conflicts?.Prepare() == false) return null;
        List<PlanStep> steps = [];
        List<KeyList> written = [];
        foreach (BackupDump dump in backup.Dumps)
        {
            if (Compare(dump, unsaved) is not { } changed) return null;
            written.AddRange(changed);
            long count = changed.Sum(static keys => keys.Count);
            if (count > 0) steps.Add(new PlanStep("restore", $"Copy {count} keys of {dump.File}", Guarded(() => Copy(dump, changed))));
        }

        if (Conflicts is not null && steps.Count > 0) steps.Add(Conflicts.LastStep);
        KeyList later = request.DeleteKeys ? ChooseDeletions(unsaved.ToList()) : unsaved.ToList();
        _deletionCount = request.DeleteKeys ? later.Count : 0;
        if (_deletionCount > 0)
            steps.Add(new PlanStep("delete", $"Delete {later.Count} keys that the backup lacks", Guarded(() => Delete(later))));
        if (!Show(later, attempt.PlanLog)) return null;
        if (ProposesForLater) attempt.Planned = new(WritesOf(written), request.DeleteKeys ? PlannedKeys.Of(later) : PlannedKeys.None);
        return new Plan(steps) { Question = steps.Count > 0 ? "Do you want to proceed? (type 'yes' to accept): " : null };

        Func<bool> Guarded(Func<bool> step) => () => WithTemporaryFiles(step);
    }

    // The shorter list is the more likely to fit in a record.
    private PlannedKeys WritesOf(List<KeyList> written) =>
        Equal.Count < _missing.Count + _differing.Count ? PlannedKeys.AllBut(Equal) : PlannedKeys.Of([.. written]);

    private KeyList ChooseDeletions(KeyList unsaved)
    {
        if (attempt.Planned is not { } planned) return unsaved;
        var chosen = new KeyList(NewFile);
        foreach (SourceKey key in unsaved.Read().Where(planned.Deletions.Contains)) chosen.Add(key);
        _sparedCount = unsaved.Count - chosen.Count;
        return chosen;
    }

    private static byte[][] Command(string name, byte[] key) => [Encoding.ASCII.GetBytes(name), key];

    // The payloads and the deadlines; null after an error, which is printed.
    private static List<Reply>? ValuesOn(ClusterNode node, IEnumerable<byte[]> keys) =>
        node.CallAll([.. keys.SelectMany(static key => (byte[][][])[Command("DUMP", key), Command("PEXPIRETIME", key)])]);

    private ClusterNode OwnerOf(byte[] key) => _owners[_groups.SlotOf(key).Value]!;

    private bool Scan(ClusterNode node, Func<byte[][], bool> take) => KeyScan.Run(node, take, "MATCH", request.Pattern!);

    private string NewFile() => Path.Combine((_folder ??= ScratchFolder.Create()).Root, $"{_fileCount++}");

    // The keys to copy from each part; null after an error, which is printed.
    private List<KeyList>? Compare(BackupDump dump, KeyDifference unsaved)
    {
        List<KeyList> changed = [];
        return attempt.Loader.ForEachPart(dump, attempt.PlanLog, ComparePart) ? changed : null;

        bool ComparePart(LoadedPart part)
        {
            (ClusterNode source, List<int> databases) = (part.Server, part.Databases);
            changed.Add(new KeyList(NewFile));
            return OpenKeyMove.HasUsualNames(source, log) && SearchDefinitions.DropFrom(source) && databases.TrueForAll(
                database => source.InDatabase(database, () => Scan(source, keys => ComparePage(source, database, keys))));
        }

        bool ComparePage(ClusterNode source, int database, byte[][] keys)
        {
            foreach (byte[] key in keys) unsaved.Exclude(new SourceKey(database, key));
            return Unexpired(source, keys)?.GroupBy(OwnerOf).All(group => group.Key.InDatabase(
                database, () => group.Chunk(ComparedAtOnce).All(some => Compare(source, group.Key, database, some, changed[^1])))) == true;
        }
    }

    // If the cluster has a key that has expired in the backup, its expiration was renewed. It is neither overwritten nor deleted.
    private IEnumerable<byte[]>? Unexpired(ClusterNode source, byte[][] keys)
    {
        if (source.CallAll([.. keys.Select(static key => Command("PEXPIRETIME", key))]) is not { } deadlines) return null;
        ILookup<bool, byte[]> byHasExpired = keys.Zip(deadlines).ToLookup(it => _clock.HasPassed(it.Second.Integer), static it => it.First);
        _expiredCount += byHasExpired[true].Count();
        return byHasExpired[false];
    }

    private bool Compare(ClusterNode source, ClusterNode target, int database, byte[][] keys, KeyList changed)
    {
        if (SlotLoads.SizesOf(source, keys) is not { } saved || SlotLoads.SizesOf(target, keys) is not { } present) return false;
        if (target.CallAll([.. keys.Select(static key => Command("PEXPIRETIME", key))]) is not { } deadlines) return false;
        List<int> comparable = [];
        for (int i = 0; i < keys.Length; i++)
        {
            if (deadlines[i].Integer == NoSuchKey) Note(_missing, i);
            else if (SkipsExisting) Keep(keys[i]);
            else if (Math.Max(saved[i], present[i]) > ValueParts.WholeBytes) Note(_differing, i);
            else comparable.Add(i);
        }

        byte[][] asked = [.. comparable.Select(i => keys[i])];
        if (ValuesOn(source, asked) is not { } old || ValuesOn(target, asked) is not { } now) return false;
        List<int> unlike = [.. Enumerable.Range(0, asked.Length).Where(at =>
            old[2 * at + 1].Integer != now[2 * at + 1].Integer || !old[2 * at].Bytes.AsSpan().SequenceEqual(now[2 * at].Bytes))];
        List<(byte[], Reply, long)> values = unlike.ConvertAll(at => (asked[at], now[2 * at], now[2 * at + 1].Integer));
        if (ValueComparison.AreEqual(source, database, values, log) is not { } areEqual) return false;
        int[] differing = [.. unlike.Where((_, i) => !areEqual[i])];
        foreach (int at in differing) Note(_differing, comparable[at]);
        foreach (int at in Enumerable.Range(0, asked.Length).Except(differing)) Keep(asked[at]);
        return true;

        void Keep(byte[] key)
        {
            _keptCount++;
            if (ProposesForLater) Equal.Add(new SourceKey(database, key));
        }

        // The order of the writes is unknown, so a value that shrinks makes no room for another.
        void Note(Tally tally, int i)
        {
            var key = new SourceKey(database, keys[i]);
            if (attempt.Planned?.Writes.Contains(key) == false)
            {
                _changedSinceCount++;
                return;
            }

            tally.Add(key);
            changed.Add(key);
            long freedBytes = request.KeepConflicts ? 0 : present[i];
            _addedBytes[target] = _addedBytes.GetValueOrDefault(target) + Math.Max(0, saved[i] - freedBytes);
        }
    }

    // Returns whether the keys fit.
    private bool Show(KeyList later, ClusterLog log)
    {
        log.Line($"Of the keys that match {QuotedText.Quote(LosslessUtf8.GetBytes(request.Pattern!))}:");
        Line(_missing.Count, _missing.Examples, "are missing in the cluster, and come back");
        Line(_differing.Count, _differing.Examples, "differ or are too large to compare, and "
            + (request.KeepConflicts ? "are kept in both versions" : "get the value of the backup"));
        log.Line($"  {_keptCount} {(SkipsExisting ? "exist" : "are equal")}, and stay");
        Line(later.Count, later.Read().Take(ExampleCount), $"are not in the backup, and {(request.DeleteKeys ? "are deleted" : "stay")}");
        if (_expiredCount > 0) log.Line($"  {_expiredCount} have expired since the backup, and stay as they are in the cluster");
        log.Line($"That needs about {_addedBytes.Values.Sum() / Megabyte:F1} MB more memory"
            + string.Concat(_addedBytes.Select(static it => $", {it.Value / Megabyte:F1} MB in the shard of {it.Key.Address}")) + ".");
        log.Report.Results.Add([("missing", _missing.Count), ("differing", _differing.Count), ("kept", _keptCount),
            ("not_in_backup", later.Count), ("added_bytes", _addedBytes.Values.Sum()), ("expired", _expiredCount)]);
        if (_map.Observe(log) is not { } cluster) return false;
        var memory = new ShardRoom(cluster, request.AllowEviction);
        string[] lacks = [.. _addedBytes.Where(static it => it.Value > 0).Select(it => memory.Lack(it.Key.Id, it.Value)).OfType<string>()];
        foreach (string lack in lacks) log.Fail($"{lack}. Nothing was changed. Raise maxmemory, or choose fewer keys.");
        return lacks.Length == 0;

        void Line(long count, IEnumerable<SourceKey> examples, string text) => log.Line($"  {count} {text}"
            + (count == 0 ? "" : $": {string.Join(", ", examples.Select(TextOf))}{(count > ExampleCount ? ", ..." : "")}"));

        static string TextOf(SourceKey key) => key.Database == 0 ? QuotedText.Quote(key.Name) : key.ToString();
    }

    private bool Copy(BackupDump dump, List<KeyList> changed)
    {
        // A repeated run compares anew, so it needs no note of this one.
        var state = new StateFile(request with { StateFolder = null }, log);
        HashSet<SourceKey> wanted = [];
        return attempt.Loader.ForEachPart(dump, part =>
        {
            if (part.Index == 0) Import.Advance = new Progress(log, "keys of this file", part.DumpKeyCount).Advance;
            wanted.Clear();
            wanted.UnionWith(changed[part.Index].Read());
            return SearchDefinitions.DropFrom(part.Server) && part.Databases.TrueForAll(database =>
            {
                Import.IsWanted = name => wanted.Contains(new SourceKey(database, name.ToArray()));
                return Conflicts?.Copy(Import, part.Server, database, state) ?? Import.Run(part.Server, [database], state);
            });
        });
    }

    private bool Delete(KeyList later) => LaterKeys.Delete(later.Read(), attempt, _groups);

    /// <summary>A number of keys, and the first of them.</summary>
    private sealed class Tally
    {
        public long Count { get; private set; }

        public List<SourceKey> Examples { get; } = [];

        public void Add(SourceKey key)
        {
            if (Count++ < ExampleCount) Examples.Add(key);
        }
    }
}
