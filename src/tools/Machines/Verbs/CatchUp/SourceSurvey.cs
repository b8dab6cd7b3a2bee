using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>How far a source reaches in each era of the log of changes.</summary>
internal sealed record SourceReach(DataSource Source, (long Era, long Stamp)[] Ends)
{
    /// <summary>Why it cannot be compared; null if it can.</summary>
    public string? Fault { get; init; }

    /// <summary>0 if it has nothing of that era.</summary>
    public long StampIn(long era) => Array.Find(Ends, end => end.Era == era).Stamp;
}

/// <summary>Asks all sources at once, and gives up on those that are slow.</summary>
internal sealed class SourceSurvey(CommandLine line, Func<BucketOptions> access)
{
    public const int TimeoutMs = 5000;

    private readonly List<(DataSource Source, Task<SourceReach> Reach)> _asked = [];

    /// <summary>Takes a <see cref="BackupAssignment.Place"/>, and the id of the cluster that has written there.</summary>
    public void AddBackup(string place, string cluster)
    {
        string here = $" on {line.Machine.Settings.Address}";
        bool isHere = place.EndsWith(here, StringComparison.Ordinal);
        var source = new DataSource(SourceKind.Backup, isHere ? place[..^here.Length] : place, cluster);
        Add(source, () => isHere || source.IsBucket ? new(source, source.ReadBackup(access, line.Commands, static backup => backup.Ends))
            : throw new MachineException("Only a command on that machine can read it."));
    }

    public void AddRegion(KnownRegion region)
    {
        var source = DataSource.Of(region);
        Add(source, () =>
        {
            StandbyStatus status = source.AskRegion(line.Machine).Status;
            if (!status.IsStandby) throw new MachineException("It is no standby, so its history has diverged from this one.");
            if (status.Stamp == 0 || status.Cause == "diverged") throw new MachineException("Its copy is not complete.");
            return new(source, [(CopyPosition.Of(status).Era, status.Stamp)]);
        });
    }

    public List<SourceReach> Await()
    {
        Ambient.Wait(Task.WhenAll(_asked.Select(static it => it.Reach)), TimeoutMs);
        return _asked.ConvertAll(static it => it.Reach.IsCompleted ? Ambient.ResultOf(it.Reach)
            : new SourceReach(it.Source, []) { Fault = $"It has not answered within {TimeoutMs / 1000} seconds." });
    }

    private void Add(DataSource source, Func<SourceReach> ask) => _asked.Add((source, Ambient.Start(() =>
    {
        try
        {
            return ask();
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            return new SourceReach(source, []) { Fault = e.Message };
        }
    })));
}
