// A server that restarts from its append-only file has a new history, and so has Redis 6.2 after any restart.
//
//   it has all copied values                 it is copied again
//   it seems to have started with its data   --cluster-follow asks at a terminal, and otherwise warns; hexad import needs consent
//   anything else, or after a refusal        both need consent
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

internal sealed class RestartCheck(ImportTarget target, SourceServer source, ClusterRequest request, ClusterLog log)
{
    private const int SampleKeys = 5_000, KeysPerRead = 64;

    // A refused process is not compared again at each observation.
    private readonly HashSet<string> _refusedRuns = [];

    /// <summary>Gives a copy the new history of its primary if that has the data. Returns why that is not known yet, or null.</summary>
    public string? Review(ShardStream stream, SourceView view)
    {
        ShardCopy copy = stream.Copy;
        if (view.Shards.FirstOrDefault(it => it.HasExactly(copy.Slots)) is not { Primary: { } primary } shard) return null;
        if (copy.Position is null || copy.HistoryAt(primary) != CopiedHistory.Lost || _refusedRuns.Contains(primary.RunId)) return null;
        // One server may have moved to another address with its files.
        if (view.Kind == SourceKind.Cluster && !copy.Members.Any(member => member.IsPlaceOf(primary))) return null;

        bool hasData;
        try
        {
            using var reader = new PrimaryReader(view with { Shards = [shard] });
            reader.Connect(source);
            hasData = HasAllValues(reader, stream) || (MayHaveData(copy, primary) && HasSimilarKeys(reader, stream, primary) && Confirm());
        }
        catch (Exception e) when (e is ConnectionException or ImportException { IsReplyOfSource: true, Fault: ImportFault.Stale })
        {
            return $"{primary.Address} has restarted, and cannot be read yet: {e.Message.TrimEnd('.')}";
        }
        catch (ImportException e) when (e.IsReplyOfSource)
        {
            // The login may not read keys.
            hasData = MayHaveData(copy, primary) && HasSimilarCount(primary) && Confirm();
        }

        if (hasData)
        {
            stream.Copy = copy.WithMembersOf(shard) with { Position = new(primary.ReplicationId ?? "", primary.Offset, Database: 0) };
            stream.Outdate($"{primary.Address} has restarted, and is copied again");
        }
        else
        {
            stream.Copy = copy with { Files = SourceFiles.Refused };
            _refusedRuns.Add(primary.RunId);
        }

        return null;

        bool Confirm()
        {
            log.Warn($"*** {primary.Address} has restarted with data that may differ from the copy. That is harmless if only its clients "
                + "have changed it. If it has started from older files, a new copy loses the later writes.");
            return Question.IsAcceptedIfAsked(request, log, "Copy it again? (type 'yes' to accept): ");
        }
    }

    // A server that names an earlier point of the copied history has started from an older dump. A dump that does not name that history is
    // from before the import.
    private bool MayHaveData(ShardCopy copy, SourceInfo primary) =>
        !request.Import.ChoosesWay && primary is { KeyCount: > 0, LoadedKeyCount: not 0 }
        && copy.Files != SourceFiles.Refused && (primary.LoadedKeyCount is null || copy.Files == SourceFiles.Saved)
        && (copy.HasKeptItsFile(primary) || !primary.Continues(copy.Position!.ReplicationId));

    private bool HasSimilarCount(SourceInfo primary) => 2 * primary.KeyCount >= target.Shards.Sum(static shard => shard.KeyCount);

    // Clients write the same names to a server that has started empty, so names suffice only if it has loaded a file.
    private bool HasSimilarKeys(PrimaryReader reader, ShardStream stream, SourceInfo primary)
    {
        SourceKey[] sample = [.. KeysOf(stream).Take(SampleKeys)], missing = [.. reader.Missing(sample)];
        int commonCount = sample.Length - missing.Length;
        if (commonCount <= CountUnexpired(missing)) return false;
        if (stream.Copy.HasKeptItsFile(primary) || primary.LoadedKeyCount > 0) return true;
        using var scratch = new ScratchServer(databases: 1, log);
        ValueComparer values = ComparerOf(reader, scratch);
        SourceKey[] differing = [.. sample.Chunk(ValueComparer.PageKeys).SelectMany(values.Differing)];
        return sample.Length - differing.Length > CountUnexpired(differing);
    }

    private bool HasAllValues(PrimaryReader reader, ShardStream stream)
    {
        using var scratch = new ScratchServer(databases: 1, log);
        ValueComparer values = ComparerOf(reader, scratch);
        bool hasEqualKey = false;
        foreach (SourceKey[] page in KeysOf(stream).Chunk(ValueComparer.PageKeys))
        {
            SourceKey[] differing = values.Differing(page);
            if (CountUnexpired(differing) > 0) return false;
            hasEqualKey |= differing.Length < page.Length;
        }

        // Without a key, nothing shows that it has kept its functions and indexes.
        return hasEqualKey || (HasNone("FUNCTION LIST") && HasNone("FT._LIST"));

        bool HasNone(string list) => target.AskAll(new SourceCommand(0, SourceCommand.Words(list)))[0].Elements.Count == 0;
    }

    // The copy stands still, so there are no writes to wait for.
    private ValueComparer ComparerOf(PrimaryReader reader, ScratchServer scratch) =>
        new(new ValueSides(reader, target, scratch), unverified: [], catchUp: static () => { });

    private IEnumerable<SourceKey> KeysOf(ShardStream stream) => target.Scan().Where(key => stream.Owns(key.Name));

    // An importing cluster keeps a key until the stream deletes it.
    private int CountUnexpired(SourceKey[] keys) => keys.Chunk(KeysPerRead).SelectMany(target.Read)
        .Count(static value => value.Deadline.Integer < 0 || value.Deadline.Integer > Ambient.UnixMs);
}
