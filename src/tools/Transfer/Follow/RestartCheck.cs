// A server that restarts from its append-only file has a new history, and so has Redis 6.2 after any restart.
//
//   it has all copied values   it is copied again
//   anything else              that needs consent, since it may have started from older files
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

internal sealed class RestartCheck(ImportTarget target, SourceServer source, ClusterLog log)
{
    private const int KeysPerRead = 64;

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
            hasData = HasAllValues(reader, stream);
        }
        catch (Exception e) when (e is ConnectionException or ImportException { IsReplyOfSource: true, Fault: ImportFault.Stale })
        {
            return $"{primary.Address} has restarted, and cannot be read yet: {e.Message.TrimEnd('.')}";
        }
        catch (ImportException e) when (e.IsReplyOfSource)
        {
            // The login may not read keys.
            hasData = false;
        }

        if (hasData)
        {
            stream.Copy = copy.WithMembersOf(shard) with { Position = new(primary.ReplicationId ?? "", primary.Offset, Database: 0) };
            stream.Outdate($"{primary.Address} has restarted, and is copied again");
        }
        else
        {
            stream.Copy = copy with { HasRefusedRestart = true };
            _refusedRuns.Add(primary.RunId);
        }

        return null;
    }

    private bool HasAllValues(PrimaryReader reader, ShardStream stream)
    {
        using var scratch = new ScratchServer(databases: 1, log);
        // The copy stands still, so there are no writes to wait for.
        var values = new ValueComparer(new ValueSides(reader, target, scratch), unverified: [], catchUp: static () => { });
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

    private IEnumerable<SourceKey> KeysOf(ShardStream stream) => target.Scan().Where(key => stream.Owns(key.Name));

    // An importing cluster keeps a key until the stream deletes it.
    private int CountUnexpired(SourceKey[] keys) => keys.Chunk(KeysPerRead).SelectMany(target.Read)
        .Count(static value => value.Deadline.Integer < 0 || value.Deadline.Integer > Ambient.UnixMs);
}
