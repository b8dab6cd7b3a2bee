using System;
using System.Collections.Generic;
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
    private const int TimeoutMs = 5_000;

    private readonly NodeClient _client = new(entrance.AllEndpoints(), request.Credentials, new CallTimeouts(TimeoutMs));

    public CutOverStore ForAnotherThread()
    {
        var other = new CutOverStore(entrance, request);
        other._client.SwitchTo(_client.Node);
        return other;
    }

    public (CutOverRecord? Record, string? Beat) Read()
    {
        Dictionary<string, string> entries = Facts(patienceMs: null).Read(Entry);
        if (!entries.TryGetValue(Entry, out string? text)) return default;
        CutOverRecord record = CutOverRecord.Parse(text)
            ?? throw new ImportException($"The entry {Entry} of CLUSTER FACTS is damaged, or of a later version.");
        return (record, entries.GetValueOrDefault(BeatEntry));
    }

    /// <summary>False if another command has changed the record.</summary>
    public bool TryReplace(CutOverRecord? expected, CutOverRecord? next, int? patienceMs = null)
    {
        Dictionary<string, string?> values = new() { [Entry] = next?.ToString(), [BeatEntry] = null };
        ClusterFacts facts = Facts(patienceMs);
        // The reply to an earlier attempt may have been lost.
        return facts.TryAmend(values, Condition(expected)) || facts.Get(Entry) == values[Entry];
    }

    public void Beat(CutOverRecord held, long count, int patienceMs) =>
        Facts(patienceMs).TryAmend(new Dictionary<string, string?> { [BeatEntry] = $"{count}" }, Condition(held));

    /// <summary>See <see cref="SourceWatch"/>. If another runner has taken the record, that one does it.</summary>
    public void BeginWatch(CutOverRecord held, SourceInfo[] servers) => Leave(held, ClosedServers.Entry, ClosedServers.Encode(servers));

    /// <summary>The same for <see cref="CutOverRecord.OpenServersEntry"/>.</summary>
    public void NoteOpenServers(CutOverRecord held, string? text) => Leave(held, CutOverRecord.OpenServersEntry, text);

    public void Dispose() => _client.Dispose();

    private static Dictionary<string, string?> Condition(CutOverRecord? record) => new() { [Entry] = record?.ToString() };

    private void Leave(CutOverRecord held, string entry, string? text) =>
        Facts(patienceMs: null).TryAmend(new Dictionary<string, string?> { [entry] = text }, Condition(held));

    // Every change is conditional on the record, so it can be repeated.
    private ClusterFacts Facts(int? patienceMs)
    {
        _client.Timeouts = new CallTimeouts(patienceMs ?? TimeoutMs);
        var policy = new RetryPolicy(Ambient.NowMs + (patienceMs ?? request.PatienceSeconds * 1000L), IsIdempotent: true)
        {
            IsFinal = static error => error.Code == FailureCode.Denied,
        };
        return new ClusterFacts(command =>
        {
            CallResult<Reply> result = _client.CallWithRetry(policy, command);
            return result.IsOk ? result.Value
                : throw new ImportException($"The cluster cannot store the state of the cut-over: {result.Error.Message}.");
        });
    }
}
