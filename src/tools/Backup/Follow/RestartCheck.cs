// A server that restarts from its append-only file has a new history, and so has Redis 6.2 after any restart. Its snapshot may replace the
// copy without the operator's consent only with a RestartProof.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

internal enum RestartProof
{
    /// <summary>The source has each key with the same value, so nothing can be lost.</summary>
    AllValues,

    /// <summary>
    /// Nearly all of a sample suffice too, if the append-only file has not shrunk. That keeps an unattended --cluster-follow going while
    /// clients write, but a slightly older file passes as well.
    /// </summary>
    MostValues,
}

internal sealed class RestartCheck(ImportTarget target, SourceServer source, ClusterLog log)
{
    private const int SampleKeys = 5_000, KeptPercent = 90, KeysPerRead = 64;

    // A process that has started empty must not pass once its clients have filled it again.
    private readonly HashSet<string> _refusedRuns = [];

    /// <summary>Gives a copy the new history of its primary if that has the data. Returns why that is not known yet, or null.</summary>
    public string? Review(ShardStream stream, SourceView view, RestartProof proof)
    {
        ShardCopy copy = stream.Copy;
        if (view.Shards.FirstOrDefault(it => it.HasExactly(copy.Slots)) is not { Primary: { } primary } shard) return null;
        if (copy.Position is null || copy.HistoryAt(primary) != CopiedHistory.Lost || _refusedRuns.Contains(primary.RunId)) return null;
        if (!copy.Members.Any(member => member.IsPlaceOf(primary))) return null;

        bool hasData;
        try
        {
            using var reader = new PrimaryReader(view with { Shards = [shard] });
            reader.Connect(source);
            hasData = (proof == RestartProof.MostValues && copy.HasKeptItsFile(primary) && HasMostValues(reader, stream, primary))
                || HasAllValues(reader, stream);
        }
        catch (Exception e) when (e is ConnectionException or ImportException { IsReplyOfSource: true, Fault: ImportFault.Stale })
        {
            return $"{primary.Address} has restarted, and cannot be read yet: {e.Message.TrimEnd('.')}";
        }
        catch (ImportException e) when (e.IsReplyOfSource)
        {
            // The login may not read keys, so the operator has to decide.
            hasData = false;
        }

        if (hasData)
        {
            stream.Copy = copy.WithMembersOf(shard) with { Position = new(primary.ReplicationId ?? "", primary.Offset, Database: 0) };
            stream.Outdate($"{primary.Address} has restarted with its data, and is copied again");
        }
        else
        {
            stream.Copy = copy with { AppendOnlyBytes = 0 };
            _refusedRuns.Add(primary.RunId);
        }

        return null;
    }

    private bool HasMostValues(PrimaryReader reader, ShardStream stream, SourceInfo primary)
    {
        if (!target.CanScan()) return IsMost(primary.KeyCount, target.Shards.Sum(static shard => shard.KeyCount));
        SourceKey[] sample = [.. KeysOf(stream).Take(SampleKeys)];
        using var scratch = new ScratchServer(databases: 1, log);
        var values = new ValueComparer(reader, target, scratch);
        SourceKey[] differing = [.. values.Pages(sample).SelectMany(page => values.Differing(page))];
        int equalCount = sample.Length - differing.Length;
        return equalCount > 0 && IsMost(equalCount, equalCount + CountUnexpired(differing));

        static bool IsMost(long part, long all) => part * 100 >= all * KeptPercent;
    }

    private bool HasAllValues(PrimaryReader reader, ShardStream stream)
    {
        if (!target.CanScan()) return false;
        using var scratch = new ScratchServer(databases: 1, log);
        var values = new ValueComparer(reader, target, scratch);
        bool hasEqualKey = false;
        foreach (SourceKey[] page in values.Pages(KeysOf(stream)))
        {
            SourceKey[] differing = values.Differing(page);
            if (CountUnexpired(differing) > 0) return false;
            hasEqualKey |= differing.Length < page.Length;
        }

        // Without a key, nothing shows that it has kept its functions and indexes.
        return hasEqualKey || (HasNone("FUNCTION LIST") && HasNone("FT._LIST"));

        bool HasNone(string list) => target.AskAll(new SourceCommand(0, SourceCommand.Words(list)))[0].Elements.Count == 0;
    }

    private IEnumerable<SourceKey> KeysOf(ShardStream stream) => target.Scan().Where(key => stream.Owns(key.Name));

    // An importing cluster keeps a key until the stream deletes it.
    private int CountUnexpired(SourceKey[] keys) => keys.Chunk(KeysPerRead).SelectMany(target.Read)
        .Count(static value => value.Deadline.Integer < 0 || value.Deadline.Integer > Ambient.UnixMs);
}
