// The scripts of SCRIPT LOAD that all nodes keep for each other. Each load and each flush has a stamp: the wall clock, but later than
// every stamp that the node has seen. A script counts if it is newer than the last flush, so nodes may learn of both in any order.
//
// Beyond the limits, the script with the oldest stamp is no longer shared. It stays only where SCRIPT LOAD has run, as in Redis.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Scripting;

/// <summary>A shared script.</summary>
/// <param name="Script">It is in the cache.</param>
/// <param name="Stamp">When it was loaded.</param>
/// <param name="Sequence">Its position in the order in which this node has got the scripts.</param>
/// <param name="IsOwn">Whether a client of this node has loaded it.</param>
public sealed record SharedScript(Script Script, long Stamp, long Sequence, bool IsOwn);

/// <summary>This node's copy of the shared scripts.</summary>
public sealed class SharedScripts(NodeState node, Scripts scripts)
{
    public const int MaxCount = 2000;
    private const long MaxBytes = 16 << 20;

    // Many clients load their scripts on each connection. That renews the stamp only now and then.
    private const long RenewUs = 1_000_000;

    private readonly Dictionary<ScriptId, SharedScript> _byId = [];
    private long _bytes, _lastStamp;
    private bool _hasWarned;

    /// <summary>Raised within a command that has changed the set.</summary>
    public event Action? Changed;

    /// <summary>The stamp of the last SCRIPT FLUSH; 0 if none is known.</summary>
    public long FlushStamp { get; private set; }

    /// <summary>The sequence number of the last script.</summary>
    public long LastSequence { get; private set; }

    public IEnumerable<SharedScript> After(long sequence) =>
        _byId.Values.Where(shared => shared.Sequence > sequence).OrderBy(static shared => shared.Sequence);

    /// <summary>Takes the last flush that another node knows.</summary>
    public void MergeFlush(long stamp)
    {
        if (stamp <= FlushStamp) return;
        (FlushStamp, _lastStamp) = (stamp, Math.Max(_lastStamp, stamp));
        foreach (SharedScript shared in _byId.Values.Where(shared => shared.Stamp < stamp).ToList())
        {
            Forget(shared);
            scripts.Cache.Remove(shared.Script);
        }
    }

    /// <summary>Takes a script of another node.</summary>
    public void Merge(ReadOnlySpan<byte> source, long stamp)
    {
        if (stamp < FlushStamp) return;
        _lastStamp = Math.Max(_lastStamp, stamp);
        if (scripts.Load(source, isLoaded: true, out Script? script) is { } error)
            node.Host.Log(LogLevel.Warning, $"Could not load a script of another node: {error}");
        else if (stamp > StampOf(script!)) Add(script!, stamp, isOwn: false);
    }

    internal void Loaded(Session session, Script script)
    {
        if (!IsForAllNodes(session) || node.Now.WallUs - StampOf(script) < RenewUs) return;
        if (script.Bytes > MaxBytes) WarnOfLimit();
        else Add(script, NextStamp(), isOwn: true);
        Changed?.Invoke();
    }

    internal void Flushed(Session session)
    {
        if (!IsForAllNodes(session)) return;
        FlushStamp = NextStamp();
        Changed?.Invoke();
    }

    internal void Clear()
    {
        _byId.Clear();
        (_bytes, _hasWarned) = (0, false);
    }

    // On a replica, and on the ordinary port of a sharded cluster, SCRIPT concerns one node. A broadcast is stamped where it begins.
    private bool IsForAllNodes(Session session) => node.Options.ClusterSingleShard
        ? (node.Conditions & (uint)NodeConditions.NotPrimary) == 0
        : session.Port is not null || session.Link?.Carrier is { HasCallerHere: true };

    private long StampOf(Script script) => _byId.GetValueOrDefault(script.Id)?.Stamp ?? 0;

    private long NextStamp() => _lastStamp = Math.Max(_lastStamp + 1, node.Now.WallUs);

    private void Add(Script script, long stamp, bool isOwn)
    {
        if (!_byId.ContainsKey(script.Id)) _bytes += script.Bytes;
        _byId[script.Id] = new SharedScript(script, stamp, ++LastSequence, isOwn);
        while (_byId.Count > MaxCount || _bytes > MaxBytes)
        {
            SharedScript oldest = _byId.Values.MinBy(static shared => shared.Stamp)!;
            Forget(oldest);
            if (!oldest.Script.IsLoadedHere) scripts.Cache.Remove(oldest.Script);
            WarnOfLimit();
        }
    }

    private void Forget(SharedScript shared)
    {
        _byId.Remove(shared.Script.Id);
        _bytes -= shared.Script.Bytes;
    }

    private void WarnOfLimit()
    {
        if (_hasWarned) return;
        _hasWarned = true;
        node.Host.Log(LogLevel.Warning,
            $"Only the last {MaxCount} scripts of SCRIPT LOAD, with up to {MaxBytes >> 20} MB together, survive a failover or a restart.");
    }
}
