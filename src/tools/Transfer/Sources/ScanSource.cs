using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Persistence.Rdb;

namespace Hexad.Transfer;

/// <summary>
/// A server or cluster as the source of a transfer, read with SCAN and DUMP. It sends no write. The copy is of one time only if
/// <see cref="FindWrites"/> finds none afterwards.
/// </summary>
internal sealed class ScanSource : IDisposable
{
    public const string UnknownWrites = "whether all writers have stopped, since the counters in the INFO of the source do not show it.";

    private const int BatchBytes = 8 << 20, UnknownValueBytes = 256 << 10, ObserveMs = 1_000;

    private readonly List<ScannedServer> _primaries = [];
    private readonly List<WriteWatch> _watches = [];
    private readonly Credentials _login;
    private readonly ClusterLog _log;
    private (SourceServer Entrance, SourceView View)? _found;
    private string? _change;
    private long _observeAtMs = Ambient.NowMs + ObserveMs;

    private ScanSource(Credentials login, ClusterLog log) => (_login, _log) = (login, log);

    /// <summary>One server for each shard.</summary>
    public IReadOnlyList<ScannedServer> Primaries => _primaries;

    /// <summary>All its members; null if only one server was named, and not asked for others.</summary>
    public SourceView? View { get; private init; }

    public long KeyCount => _primaries.Sum(static server => server.KeyCount);

    /// <summary>Whether <see cref="FindWrites"/> may have missed some, since a server hides its counters.</summary>
    public bool MayMissWrites => _watches.Exists(static watch => watch.HasGap);

    /// <summary>Connects to the primaries to which any address of a source leads. Only a report can allow slots to move.</summary>
    public static ScanSource Open(Endpoint address, Credentials login, ClusterLog log, bool allowsMoves = false)
    {
        var entrance = new SourceServer(address, login);
        SourceView view = entrance.Observe(SourceCopy.None);
        if (view.Servers.Count == 0) throw new ImportException(ImportAdvice.ForSilentSource(view, login, log));

        // A firewall may leave only the primary-port of Hexad, which has all keys.
        bool isOneServer = view.Servers is [{ IsPrimary: true } port] && InfoText.Number(port.Text, "cluster_enabled") == 0;
        if (!isOneServer && view.Problem is { } problem && !(allowsMoves && view.Shards.All(static shard => shard.Primary is not null)))
            throw new ImportException($"The source cannot be read now: {problem}.");
        var source = new ScanSource(login, log) { View = view, _found = isOneServer ? null : (entrance, view) };
        source.Connect(isOneServer ? [address] : view.Primaries.Select(static primary => primary.Address), entrance);
        return source;
    }

    /// <summary>Connects to just this server.</summary>
    public static ScanSource OpenOne(Endpoint address, Credentials login, ClusterLog log)
    {
        var source = new ScanSource(login, log);
        source.Connect([address], new SourceServer(address, login));
        return source;
    }

    /// <summary>A scan misses the keys that move to a shard which it has passed, and the writes to a new primary.</summary>
    public void RequireSameShards()
    {
        if (_found is not var (entrance, before)) return;
        SourceView now = entrance.Observe(SourceCopy.None);
        bool isSame = now.Shards.Count == before.Shards.Count && now.Shards.Zip(before.Shards)
            .All(static pair => pair.First.HasExactly(pair.Second.Slots) && pair.First.Primary?.RunId == pair.Second.Primary!.RunId);
        if (isSame && now.Problem is null) return;
        throw new ImportException($"The copy may lack keys, since the source has changed: {now.Problem ?? "slots have other primaries"}. "
            + "Run this command again.");
    }

    /// <summary>A server that becomes a replica loads other keys. One whose replica is promoted learns of that only later.</summary>
    public void RequireNoFailover()
    {
        Endpoint? changed = _primaries.Find(static it => InfoText.Field(it.Ask("INFO").Text, "role") != InfoText.Field(it.Info, "role"))
            ?.Node.Endpoint;
        if (changed is null && _found is var (entrance, before))
            changed = before.Shards.SelectMany(static it => it.Replicas).FirstOrDefault(it => IsPromoted(it, entrance))?.Address;
        if (changed is null) return;
        throw new ImportException($"The copy may lack keys, since {changed} has changed its role. Import again when the failover is over.");
    }

    /// <summary>How the source has changed since it was opened; null if it has not.</summary>
    public string? FindWrites()
    {
        foreach ((ScannedServer server, WriteWatch watch) in _primaries.Zip(_watches))
        {
            if (watch.FindChange() is { } change) _change ??= $"{server.Node.Address} {change}";
        }

        _observeAtMs = Ambient.NowMs + ObserveMs;
        return _change;
    }

    /// <summary>The same, asking at most once a second. That also keeps the other shards from closing their idle connections.</summary>
    public string? Watch() => Ambient.NowMs < _observeAtMs ? _change : FindWrites();

    /// <summary>Passes on all keys and their values, in batches. A key can come twice, or have expired.</summary>
    public void Read(Action<SourceKey[], DumpedValue[]> take)
    {
        foreach (ScannedServer server in _primaries)
        {
            // A database may have got its first key before the watch began, and a proxy may list none.
            foreach (int database in InfoText.Databases(server.ReadKeyspace()).Union([0]))
            {
                server.Scan(database, page =>
                {
                    foreach (byte[][] names in Batches(server, page))
                        take(Array.ConvertAll(names, name => new SourceKey(database, name)), ValuesOf(server, database, names));
                });
            }
        }
    }

    /// <summary>Copies keys, functions and indexes, and reports the number of keys in each batch. The caller flushes the target.</summary>
    public void CopyTo(ITransferTarget target, Action<long> advance)
    {
        Read((keys, values) =>
        {
            foreach ((SourceKey key, (Reply payload, Reply deadline)) in keys.Zip(values))
            {
                // The key may have expired before either question.
                if (payload.IsNull || deadline.Integer == -2) continue;
                target.Put(new SplitKey(key.Database, key.Name, Math.Max(0, deadline.Integer)), PayloadPart.Whole(payload.Bytes));
            }

            advance(keys.Length);
        });
        foreach (byte[] code in Libraries(text => _log.Warn($"*** {text}")).Values) target.AddLibrary(code);
        var distinct = new DistinctDefinitions(target);
        foreach (Reply command in IndexHolders().SelectMany(node => SourceIndexes.Read(node, _login, _log).Elements))
            distinct.AddDefinition(SearchDefinitions.WithInitialScan(command));
    }

    /// <summary>The first primary, and each one with an index that those before it lack.</summary>
    public IEnumerable<ClusterNode> IndexHolders()
    {
        HashSet<string> seen = [];
        foreach (ScannedServer server in _primaries)
        {
            int countBefore = seen.Count;
            seen.UnionWith((server.AskIfAllowed("FT._LIST")?.Elements ?? []).Select(static name => name.Text));
            if (seen.Count > countBefore || server == _primaries[0]) yield return server.Node;
        }
    }

    /// <summary>The code of each library of functions, by its name. In a Redis Cluster each primary has its own.</summary>
    public Dictionary<string, byte[]> Libraries(Action<string> warn)
    {
        Dictionary<string, byte[]> all = [];
        foreach (ScannedServer server in _primaries)
        {
            IReadOnlyList<Reply> libraries = server.AskIfAllowed("FUNCTION", "LIST", "WITHCODE")?.Elements ?? [];
            if (libraries.Count == 0 && InfoText.Number(server.Info, "number_of_libraries") is > 0 and var count)
                warn($"Not imported: {count} function libraries, since {server.Node.Address} refuses FUNCTION LIST.");
            foreach (Reply library in libraries)
            {
                (string name, byte[] code) = (library.Find("library_name")!.Text, library.Find("library_code")!.Bytes);
                if (!all.TryAdd(name, code) && !all[name].AsSpan().SequenceEqual(code))
                    warn($"Not imported: the function library {name} of {server.Node.Address}, since another shard has other code.");
            }
        }

        return all;
    }

    public void Dispose() => _primaries.ForEach(static server => server.Dispose());

    private void Connect(IEnumerable<Endpoint> servers, SourceServer entrance)
    {
        try
        {
            foreach (Endpoint address in servers)
                _primaries.Add(new ScannedServer(address, _login with { Tls = entrance.TlsFor(address.Host) }));
            _watches.AddRange(_primaries.Select(static server => new WriteWatch(server)));
        }
        catch (ImportException)
        {
            Dispose();
            throw;
        }
    }

    // Both the server and this process hold all replies of a batch.
    private static IEnumerable<byte[][]> Batches(ScannedServer server, byte[][] keys)
    {
        List<Reply> sizes = server.CallForEach("MEMORY USAGE", keys);
        (int first, long bytes) = (0, 0);
        for (int end = 1; end <= keys.Length; end++)
        {
            bytes += sizes[end - 1].IsError ? UnknownValueBytes : sizes[end - 1].Integer;
            if (bytes < BatchBytes && end < keys.Length) continue;
            yield return keys[first..end];
            (first, bytes) = (end, 0);
        }
    }

    private static DumpedValue[] ValuesOf(ScannedServer server, int database, byte[][] keys)
    {
        List<Reply> payloads = server.CallForEach("DUMP", keys), expirations = server.CallForEach(server.ExpirationCommand, keys);
        long nowMs = Ambient.UnixMs;
        var values = new DumpedValue[keys.Length];
        for (int i = 0; i < keys.Length; i++)
        {
            (Reply payload, Reply expiration) = (payloads[i], expirations[i]);
            if ((payload.IsError ? payload : expiration) is { IsError: true } error)
                throw new ImportException($"{server.Node.Address} does not return {new SourceKey(database, keys[i])}: {error.Text}");
            values[i] = new(payload, server.HasDeadlines || expiration.Integer < 0 ? expiration : Reply.Number(nowMs + expiration.Integer));
        }

        return values;
    }

    private static bool IsPromoted(SourceInfo replica, SourceServer entrance)
    {
        try
        {
            return new SourceInfo(replica.Address, entrance.Call(replica.Address, "INFO").Text).IsPrimary;
        }
        catch (ConnectionException)
        {
            // The copy does not need the replicas.
            return false;
        }
    }
}
