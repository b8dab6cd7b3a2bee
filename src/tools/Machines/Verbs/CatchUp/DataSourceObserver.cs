using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>How far a source reaches in each era of the log of changes.</summary>
internal sealed record SourceReach(DataSource Source, (long Era, long Stamp)[] Ends)
{
    /// <summary>Why it cannot be compared; null if it can.</summary>
    public string? Fault { get; init; }

    /// <summary>Whether it may have newer data in spite of that, as a source may that does not answer.</summary>
    public bool IsOutOfReach { get; init; }

    /// <summary>Whether it is a region that has answered so.</summary>
    public bool TakesWrites { get; init; }

    /// <summary>Why no catch-up can take its data, and how to keep that; null if one can.</summary>
    public string? Obstacle { get; init; }

    /// <summary>0 if it has nothing of that era.</summary>
    public long StampIn(long era) => Array.Find(Ends, end => end.Era == era).Stamp;
}

/// <summary>Asks all sources at once, and repeats the question to those that fail.</summary>
internal sealed class DataSourceObserver(CommandLine line, Func<BucketOptions> access)
{
    private const int PatientMs = 30_000, HastyMs = 5000, RetryMs = 2000;

    // A promotion waits this long for a source that is lost.
    private const int StoppedSourceMs = 1500;

    private const string On = " on ";

    private readonly List<(DataSource Source, Task<SourceReach> Reach)> _asked = [];
    private readonly long _startMs = Ambient.NowMs;

    /// <summary>False if the operator has given up the sources that do not answer.</summary>
    public bool IsPatient { get; init; }

    private int TimeoutMs => IsPatient ? PatientMs : HastyMs;

    /// <summary>Takes a <see cref="BackupAssignment.Place"/>, the id of its cluster, and which hosts of that cluster answer.</summary>
    public void AddBackup(string place, string cluster, Func<string, bool> answers)
    {
        var source = new DataSource(SourceKind.Backup, place, cluster);
        int end = source.IsBucket ? -1 : place.LastIndexOf(On, StringComparison.Ordinal);
        DataSource local = end < 0 ? source : source with { Name = place[..end] };
        bool isElsewhere = end >= 0 && place[(end + On.Length)..] != line.Machine.Settings.Address;
        // The disk may be shared, or have been moved here. But the directory can also be from a time when this machine wrote the backup.
        bool isReadable = !isElsewhere || MayHaveBackup(local.Name);
        if (isReadable) Add(local, () => new(local, local.ReadBackup(access, line.Commands, static backup => backup.Ends)));
        if (!isElsewhere) return;
        string advice = $"this command there, or mount or copy it to {local.Name} on this machine first, with the same owner.";
        // A directory on a lost machine is as lost as that machine's copy.
        Add(source, () => new(source, [])
        {
            IsOutOfReach = answers(place[(end + On.Length)..]),
            Fault = !isReadable ? $"Run {advice}"
                : $"Only this machine's directory of that name is compared. Unless it is the same disk or a current copy, run {advice}",
        });
    }

    /// <summary>A region that takes writes has newer data. <c>promote</c> has a check of its own for such a rival.</summary>
    public void AddRegion(KnownRegion region, bool mayTakeWrites)
    {
        var source = DataSource.Of(region);
        Add(source, () =>
        {
            StandbyStatus status = source.AskRegion(line.Machine).Status;
            return status.IsWritable && !mayTakeWrites
                ? new(source, []) { IsOutOfReach = true, TakesWrites = true, Fault = "It takes writes, which this region lacks." }
                : !status.IsStandby ? new(source, []) { Fault = "It is no standby, so its history has diverged from this one." }
                : status.Stamp == 0 || status.Cause == "diverged" ? new(source, []) { Fault = "Its copy is not complete." }
                : new(source, [(CopyPosition.Of(status).Era, status.Stamp)]);
        });
    }

    /// <summary>What is left of a standby's source. It counts only with writes that the standby lacks.</summary>
    public void AddStoppedSource(KnownRegion region, Endpoint[] nodes, CopyPosition standby)
    {
        var source = DataSource.Of(region);
        Add(source, () =>
        {
            (string Host, long Stamp)[] newer =
            [
                .. from answer in QuickCalls.Ask(line.Machine, nodes, StoppedSourceMs, ["INFO", "changes"])
                   let copy = CopyPosition.Of(standby.Slots, new InfoFields(answer.Value[0].Text))
                   where copy.Era == standby.Era && copy.Written > standby.Stamp
                   orderby copy.Written descending
                   select (answer.Key.Host, copy.Written),
            ];
            return newer is not [var newest, ..] ? new(source, []) : new(source, [(standby.Era, newest.Stamp)])
            {
                Obstacle = "Not all its shards serve. To keep that data, do not promote this standby, but run "
                    + $"'hexad {MachineVerbs.Recover}' on {newest.Host}.",
            };
        });
    }

    public List<SourceReach> Await()
    {
        Ambient.Wait(Task.WhenAll(_asked.Select(static it => it.Reach)), TimeoutMs);
        List<SourceReach> reaches = _asked.ConvertAll(it => it.Reach.IsCompleted ? Ambient.ResultOf(it.Reach)
            : new SourceReach(it.Source, []) { IsOutOfReach = true, Fault = $"It has not answered within {TimeoutMs / 1000} seconds." });
        return reaches.FindAll(static it => it is not { Source.Kind: SourceKind.Region, Ends: [], Fault: null });
    }

    private static bool MayHaveBackup(string folder)
    {
        try
        {
            return new HistoryFolder(folder).Exists;
        }
        catch (IOException)
        {
            // Reading the backup fails in the same way, and reports that as the fault of this one source.
            return true;
        }
    }

    private void Add(DataSource source, Func<SourceReach> ask) => _asked.Add((source, Ambient.Start(() =>
    {
        for (; ; Ambient.Sleep(RetryMs))
        {
            try
            {
                return ask();
            }
            catch (Exception e) when (MachineException.IsExpected(e))
            {
                // The last attempt ends early enough for its error to be shown. Waiting mends no directory.
                bool isLast = !IsPatient || source is { Kind: SourceKind.Backup, IsBucket: false }
                    || Ambient.NowMs + HastyMs >= _startMs + PatientMs;
                if (isLast) return new SourceReach(source, []) { IsOutOfReach = true, Fault = e.Message };
            }
        }
    })));
}
