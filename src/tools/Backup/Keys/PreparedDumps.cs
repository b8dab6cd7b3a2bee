using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>The dumps that a <see cref="DumpLoader"/> has divided and tried. They outlast its connections.</summary>
internal sealed class PreparedDumps : IDisposable
{
    public Dictionary<BackupDump, (DumpParts Parts, DumpContents Contents)> All { get; } = [];

    public void Dispose()
    {
        foreach ((DumpParts parts, _) in All.Values) parts.Dispose();
    }
}

/// <summary>What the parts of a dump have together.</summary>
internal sealed class DumpContents(ClusterRequest request)
{
    private readonly long _startMs = Ambient.NowMs;

    /// <summary>The first load follows the preparation at once where a plan is only proposed.</summary>
    public RestoreEstimate Estimate { get; private set; }

    public bool IsKnown { get; private set; }

    /// <summary>Whether each part that can have a <see cref="PartExtract"/> has one.</summary>
    public bool IsExtracted { get; set; }

    public HashSet<string> Failures { get; } = [];

    public long KeyCount { get; private set; }

    public SortedSet<int> Databases { get; } = [];

    public int LastDatabase => Databases.Max;

    public bool Add(DumpServer server, ClusterNode source, ClusterNode cluster)
    {
        if (!source.Ask(out Reply info, "INFO", "keyspace") || !source.Ask(out Reply memory, "INFO", "memory")) return false;
        Failures.UnionWith(server.Failures);
        KeyCount += request.CountChosenKeys(source);
        Databases.UnionWith(InfoText.Databases(info.Text).Where(request.Chooses));
        long bytes = InfoText.Number(memory.Text, "used_memory");
        long loadMs = Ambient.NowMs - _startMs, transferMs = InfoText.Databases(info.Text).Where(request.Chooses).Take(1).Sum(
            first => RestoreEstimate.MeasureTransferMs(source, first, InfoText.Number(memory.Text, "used_memory_dataset"), cluster));
        Estimate = new RestoreEstimate(loadMs, KeyCount, Estimate.MemoryBytes + bytes, Estimate.TransferMs + transferMs);
        IsKnown = true;
        return true;
    }
}
