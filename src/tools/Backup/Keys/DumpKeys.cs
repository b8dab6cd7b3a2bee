using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;
using Hexad.Reconciling;

namespace Hexad.Backup;

/// <summary>Dumps as the source of a <see cref="KeyReconciler"/>, with the cluster as its target.</summary>
internal sealed class DumpKeys(ClusterRequest request, ClusterMap map, DumpLoader loader, List<BackupDump> dumps, ClusterLog log)
    : ISourceKeys, IDisposable
{
    private IScratchFolder? _folder;
    private int _fileCount;

    /// <summary>Gets the lines of a survey; null for the same log.</summary>
    public ClusterLog? SurveyLog { get; init; }

    /// <summary>
    /// Precedes the keys of each part; false after an error, which is printed. A pass that writes also opens the definitions of a dump
    /// whose keys it leaves out.
    /// </summary>
    public required Func<Pass, BackupDump, LoadedPart, bool> OnOpening { get; init; }

    /// <summary>Null unless both versions of a key are kept.</summary>
    public ConflictKeeper? Conflicts { get; init; }

    /// <summary>In the order of the target's shards.</summary>
    public List<ClusterNode> Primaries { get; } = [.. map.Masters.Where(static master => master.Slots.Count > 0)];

    /// <summary>The dumps must have been prepared.</summary>
    public string Identity => field ??= $"{Crc64.Of(Encoding.UTF8.GetBytes(string.Join('\n', dumps.Select(loader.DivisionOf)))):x}";

    public int DumpCount => dumps.Count;

    public Reconciliation With(KeyScope scope, Policy policy)
    {
        var clock = new ClusterClock(map.Nodes[0]);
        List<Shard> shards = Primaries.ConvertAll(static it => new Shard(it.Connection, it.Address, it.Slots));
        var budget = new Budget(loader.BudgetBytes, () => Path.Combine((_folder ??= ScratchFolder.Create()).Root, $"{_fileCount++}"));
        return new Reconciliation(this, new ClusterTarget(shards, scope.Groups, () => clock.UnixMs), scope, policy, budget);
    }

    public void Read(int dump, int firstPart, Pass pass, Action<int, IEnumerable<ISourceDatabase>> take)
    {
        Progress? progress = null;
        bool IsNeeded(int part) => part >= firstPart || (part == 0 && dumps[dump].HasDefinitions);
        if (!loader.ForEachPart(dumps[dump], (pass == Pass.Survey ? SurveyLog : null) ?? log, IsNeeded, Open))
            throw new FailureException(new(FailureKind.Unreadable, Message: null));

        bool Open(LoadedPart part)
        {
            if (!OnOpening(pass, dumps[dump], part) || !SearchDefinitions.DropFrom(part.Server)) return false;
            if (part.Index < firstPart) return true;
            progress ??= new Progress(log, "keys of this file", part.DumpKeyCount - (part.DumpKeyCount * firstPart / part.Count));
            // From here on, its errors are failures of the pass.
            part.Server.ReportTo(ClusterLog.Quiet());
            take(part.Index, part.Databases.Select(number => new DumpDatabase(request, map, part.Server, number)
            {
                Extract = part.Extract,
                Advance = progress.Advance,
                Conflicts = pass == Pass.Write ? Conflicts : null,
            }));
            return true;
        }
    }

    public void Dispose() => _folder?.Dispose();
}

internal static class Failures
{
    /// <summary>Prints a failure, if there is one; returns whether there is none.</summary>
    public static bool Accepts(this ClusterLog log, Failure? failure)
    {
        if (failure?.Message is { } message) log.Bad(new ClusterError(message, failure.Code, ErrorStyle.Plain));
        return failure is null;
    }
}
