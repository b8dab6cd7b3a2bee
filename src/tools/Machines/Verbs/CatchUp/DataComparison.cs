using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Decides which of the surviving copies and the sources is the newest, and describes that. It does no I/O.</summary>
internal sealed class DataComparison(IReadOnlyList<CopyPosition> copies, IReadOnlyList<SourceReach> sources, CommandText commands)
{
    private readonly long _era = copies.Max(static copy => copy.Era);

    /// <summary>The sources that have data of the survivor's history, the newest first.</summary>
    private SourceReach[] Ranking => [.. sources.Where(it => it.StampIn(_era) > 0).OrderByDescending(it => it.StampIn(_era))];

    public IEnumerable<(string, object?)[]> Results => sources.Select(it => ((string, object?)[])
    [
        ("kind", "source"), ("source", it.Source.Name), ("stamp", it.StampIn(_era)),
        ("is_newer", Behind(it).Length > 0), ("error", it.Fault),
    ]);

    /// <summary>Null if no source continues a copy.</summary>
    public CatchUpOrder? OrderFor(OperationKind kind)
    {
        SourceReach[] newer = [.. Ranking.Where(it => it.Obstacle is null && Behind(it).Length > 0)];
        if (newer is not [var newest, ..]) return null;
        CopyPosition[] behind = Behind(newest);
        var joined = new CopyPosition(
            Layout.SetOf(Enumerable.Range(0, Layout.SlotCount).Where(slot => behind.Any(copy => copy.Slots.Has(slot)))),
            _era, behind.Min(static copy => copy.Complete), behind.Max(static copy => copy.Written));
        // A shard that has never stopped has the present users.
        bool haveAllStopped = copies.Sum(static copy => copy.Slots.Count) >= Layout.SlotCount;
        return new CatchUpOrder(kind, joined, [.. newer.Select(static it => it.Source)], newest.StampIn(_era))
        {
            UsersUnixMs = haveAllStopped ? copies.Max(static copy => copy.Stamp) : long.MaxValue,
        };
    }

    public IEnumerable<string> Lines()
    {
        foreach (SourceReach reach in Ranking)
            yield return $"The data in {reach.Source.Title} reaches until {commands.Time(reach.StampIn(_era))}.";
        if (Ranking is not [var newest, ..]) yield break;
        long stamp = newest.StampIn(_era);
        foreach (CopyPosition copy in copies.Where(copy => copy.Era == _era))
        {
            string start = $"The newest data{OfSlots(copy)} is in", lead = StandbyText.Seconds(long.Abs(stamp - copy.Stamp));
            yield return !copy.Precedes(_era, stamp) ? $"{start} the surviving copy, {lead} ahead of {newest.Source.Title}."
                : copy.Stamp == 0 ? $"{start} {newest.Source.Title}, since no copy is left."
                : $"{start} {newest.Source.Title}, {lead} ahead of the surviving copy.";
        }
    }

    public IEnumerable<string> Warnings() => sources.Where(static it => it is { Fault: not null, IsOutOfReach: false })
        .Select(static it => $"No catch-up uses {it.Source.Title}: {it.Fault}");

    /// <summary>Where newer data is, or may be, that no catch-up takes.</summary>
    public IEnumerable<string> Doubts()
    {
        bool hasData = sources.Any(static it => it.Ends is not []);
        foreach (CopyPosition copy in copies.Where(copy => hasData && (copy.Era == 0 || copy.Era != _era)))
            yield return $"The surviving copy{OfSlots(copy)} has no position in the present change log, so it cannot catch up.";
        if (Ranking is [{ Obstacle: { } obstacle } newest, ..])
            yield return $"No catch-up takes the newest data from {newest.Source.Title}. {obstacle}";
        foreach (SourceReach reach in sources)
        {
            string title = reach.Source.Title;
            if (reach.IsOutOfReach) yield return $"There may be newer data in {title}, which cannot be compared: {reach.Fault}";
            else if (_era != 0 && reach.Ends.Where(end => end.Era > _era).Max(static end => (long?)end.Stamp) is { } stamp)
            {
                yield return $"The history in {title} has diverged from that of the surviving copy, as by a recovery, a switch or a "
                    + $"restore. It reaches until {commands.Time(stamp)}, and no catch-up takes the diverged part."
                    + (reach.Source.Kind == SourceKind.Backup ? $" To add its keys afterwards: {RestoreOf(reach.Source, stamp)}" : "");
            }
        }
    }

    private string RestoreOf(DataSource backup, long stamp) =>
        commands.MachineFrame.Around($"restore {Invocation.Word(backup.Name)} --until {KeyLoss.EndOf}{stamp + 1}-0 --merge");

    private static string OfSlots(CopyPosition copy) => copy.Slots.Count == Layout.SlotCount ? "" : $" of slots {copy.Slots.Describe(',')}";

    private CopyPosition[] Behind(SourceReach reach) => [.. copies.Where(copy => copy.Precedes(_era, reach.StampIn(_era)))];
}
