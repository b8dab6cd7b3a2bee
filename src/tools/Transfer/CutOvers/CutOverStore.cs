using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

/// <summary>
/// The record of a cut-over and its runner's heartbeat, through any node. It serves one thread. Each method throws an
/// <see cref="ImportException"/> when the patience ends, and a change may take effect even then.
/// </summary>
internal sealed class CutOverStore(ClusterNode entrance, ClusterRequest request) : IDisposable
{
    private const string Entry = CutOverRecord.Entry, BeatEntry = "manager-cut-over-beat";
    private const int TimeoutMs = 5_000, RetryMs = 50;

    private readonly Endpoint[] _nodes = [entrance.Endpoint, .. entrance.Others.Select(static view => new Endpoint(view.Host, view.Port))];
    private Connection? _connection;
    private int _node;

    public CutOverStore ForAnotherThread() => new(entrance, request) { _node = _node };

    public (CutOverRecord? Record, string? Beat) Read()
    {
        Dictionary<string, string> entries = Call(static facts => facts.Read(Entry), patienceMs: null);
        if (!entries.TryGetValue(Entry, out string? text)) return default;
        CutOverRecord record = CutOverRecord.Parse(text)
            ?? throw new ImportException($"The entry {Entry} of CLUSTER FACTS is damaged, or of a later version.");
        return (record, entries.GetValueOrDefault(BeatEntry));
    }

    /// <summary>False if another command has changed the record.</summary>
    public bool TryReplace(CutOverRecord? expected, CutOverRecord? next, int? patienceMs = null)
    {
        Dictionary<string, string?> values = new() { [Entry] = next?.ToString(), [BeatEntry] = null };
        // The reply to an earlier attempt may have been lost.
        return Call(facts => facts.TryAmend(values, Condition(expected)) || facts.Get(Entry) == values[Entry], patienceMs);
    }

    public void Beat(CutOverRecord held, long count, int patienceMs) =>
        Call(facts => facts.TryAmend(new Dictionary<string, string?> { [BeatEntry] = $"{count}" }, Condition(held)), patienceMs);

    public void Dispose() => _connection?.Dispose();

    private static Dictionary<string, string?> Condition(CutOverRecord? record) => new() { [Entry] = record?.ToString() };

    private T Call<T>(Func<ClusterFacts, T> use, int? patienceMs)
    {
        int timeoutMs = patienceMs ?? TimeoutMs;
        for (long endMs = Ambient.NowMs + (patienceMs ?? request.PatienceSeconds * 1000L); ; Ambient.Sleep(RetryMs))
        {
            try
            {
                return use(new ClusterFacts(Connect(timeoutMs)));
            }
            catch (Exception e) when (e is ConnectionException or FactsException)
            {
                _connection?.Dispose();
                _connection = null;
                _node = (_node + 1) % _nodes.Length;
                if (Ambient.NowMs >= endMs || e.Message.StartsWith("NOPERM ", StringComparison.Ordinal))
                    throw new ImportException($"The cluster cannot store the state of the cut-over: {e.Message}.");
            }
        }
    }

    private Connection Connect(int timeoutMs)
    {
        if (_connection is null)
        {
            _connection = Connection.Open(_nodes[_node],
                new ConnectOptions { ConnectTimeoutMs = timeoutMs, ReplyTimeoutMs = timeoutMs, Tls = request.Credentials.Tls });
            if (request.Credentials.Authenticate(_connection) is { } error) throw new ConnectionException(ConnectionFault.Refused, error);
        }

        _connection.ReplyTimeoutMs = timeoutMs;
        return _connection;
    }
}
