using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.ChangeRules;
using Hexad.Client;

namespace Hexad.Transfer;

/// <summary>
/// Learns which keys the source changes. The follower may be another process, so this joins the stream of each primary at its end, which
/// costs the source no snapshot.
/// </summary>
internal sealed class ChangedKeys(ScratchServer scratch, ValueComparer values) : IDisposable
{
    // A stream names its database only when that changes.
    private const int UnknownDatabase = -1;
    private const int WaitMs = 50;

    private readonly List<ReplicaLink> _links = [];
    private KeySet _keys = new();

    // A write without a known database counts for all of these.
    private int[] _databases = [];

    public void Begin(SourceServer source, SourceView view, SourceCopy copy)
    {
        HashSet<int> databases = [.. copy.Shards.Select(static shard => shard.Position!.Database)];
        foreach (SourceInfo primary in view.Primaries)
        {
            var link = new ReplicaLink(source, primary);
            _links.Add(link);
            SourceInfo now = link.Describe();
            databases.UnionWith(InfoText.Databases(now.Text));
            if (now.ReplicationId != primary.ReplicationId) throw Lost("it has had a failover or a restart");
            if (link.Begin(new SourcePosition(now.ReplicationId!, now.Offset, UnknownDatabase)) is { } refusal) throw Lost(refusal);
            if (link.Snapshot is not null) throw Lost($"the repl-backlog-size of {primary.Address} is too small");
        }

        _databases = [.. databases];
    }

    /// <summary>Reads what has arrived, so that the source need not buffer it.</summary>
    public void Receive() => _links.ForEach(link => Receive(link, waitMs: 0));

    /// <summary>The keys that have changed since the last call, up to these offsets at least. The caller disposes of them.</summary>
    public KeySet Take(SourceView view, int timeoutMs)
    {
        long endMs = Ambient.NowMs + timeoutMs;
        foreach ((ReplicaLink link, SourceInfo primary) in _links.Zip(view.Primaries))
        {
            while (link.Position.Offset < primary.Offset)
            {
                if (Ambient.NowMs > endMs) throw Lost($"{primary.Address} does not send them in time");
                Receive(link, WaitMs);
            }
        }

        KeySet taken = _keys;
        _keys = new KeySet();
        values.BeginRound();
        return taken;
    }

    public void Dispose()
    {
        _links.ForEach(static link => link.Dispose());
        _keys.Dispose();
    }

    private static ImportException Lost(string reason) => new($"The comparison misses writes of the source: {reason}.", ImportFault.Stale);

    private void Receive(ReplicaLink link, int waitMs)
    {
        link.Receive(waitMs);
        if (link.Failure is { } failure) throw Lost(failure);
        while (link.HasBytes) link.TakeCommands().ForEach(Note);
    }

    private void Note(SourceCommand write)
    {
        if (write.Name == "SWAPDB") throw Lost("it has swapped databases");
        foreach (SourceKey key in scratch.KeysOf(write))
        {
            if (key.Database != UnknownDatabase) Note(key, write);
            else foreach (int database in _databases) Note(key with { Database = database }, write);
        }
    }

    private void Note(SourceKey key, SourceCommand write)
    {
        _keys.Add(key);
        values.Note(key, write);
    }
}
