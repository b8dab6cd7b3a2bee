using System;
using System.Collections.Generic;
using Hexad.Options;
using Hexad.Serving.Seam;

namespace Hexad.Serving;

/// <summary>
/// Serves others while a script runs for more than a few milliseconds. Every 4 ms the host delivers inputs in the middle of the script:
/// <code>
///   cluster bus       taken at once: a node that runs a long script is not dead, and it still votes
///   clients           kept at first. After busy-reply-threshold they are executed: SCRIPT KILL and a few others run, the rest gets BUSY
///   append-only file  written and synced: the replies to earlier calls wait for it. Output of the script itself waits for its end
///   everything else   kept until the script has ended: replication, other finished work, signals
/// </code>
/// The script sees nothing of what these inputs change: <see cref="AtomicRun"/>.
/// </summary>
public sealed class LongScripts(NodeState node, ServingModule serving)
{
    private const long ServeEveryNs = 4_000_000;

    // A link is read on while little of it is kept. Otherwise a keepalive would delay the request behind it until after the next script.
    private const int SmallInputBytes = 1024, SmallInputs = 32;

    private static readonly object signalKey = new();

    private readonly Queue<KeptInput> _kept = new();
    private readonly Dictionary<object, int> _keptByKey = [];
    private ILongCall? _run;
    private long _beganNs;

    /// <summary>Raised before inputs are delivered: the writes so far have to go to the replicas and to the append-only file.</summary>
    public event Action? Interrupting;

    /// <summary>The script that runs, or null.</summary>
    public ILongCall? Running => _run;

    /// <summary>What clients get while a script runs for too long.</summary>
    public string BusyError =>
        $"BUSY Redis is busy running a script. You can only call {(_run!.IsFunction ? "FUNCTION" : "SCRIPT")} KILL or SHUTDOWN NOSAVE.";

    /// <summary>Whether inputs are delivered in the middle of a script now.</summary>
    public bool IsServing { get; private set; }

    /// <summary>Whether inputs must be offered to <see cref="Keeps"/> before they are taken.</summary>
    public bool IsActive => IsServing || _kept.Count > 0 || serving.Atomic.IsAbandoned;

    /// <summary>Whether kept inputs wait.</summary>
    public bool AnyKept => _kept.Count > 0;

    /// <summary>Whether something that was left for <see cref="Later"/> has yet to be done.</summary>
    public bool HasEffects => _kept.Count > 0 && _keptByKey.ContainsKey(signalKey);

    /// <summary>Whether the running script has exceeded <c>busy-reply-threshold</c>.</summary>
    public bool IsBusy { get; private set; }

    /// <summary>How long the running script has been running.</summary>
    public long DurationMs => (node.Host.Ticks() - _beganNs) / 1_000_000;

    /// <summary>A script begins.</summary>
    public void Begin(ILongCall run)
    {
        if (serving.Dispatcher.Depth <= 1) serving.Commit.Seal();
        _run = run;
        _beganNs = serving.Dispatcher.Clock.LastReading;
        serving.Atomic.Begin(run.Caller);
        // A transaction of many short scripts must not make the node look dead either.
        serving.Atomic.InputsDueNs ??= DueAfter(_beganNs);
    }

    /// <summary>The script has ended.</summary>
    public void End()
    {
        if (IsBusy) node.Host.Log(LogLevel.Notice, $"Slow script has ended after {DurationMs} milliseconds.");
        IsBusy = false;
        _run = null;
        serving.Atomic.End();
    }

    /// <summary>Whether it is time to serve others; asked before and after each command of a script.</summary>
    public bool IsDue => serving.Dispatcher.Clock.LastReading >= serving.Atomic.InputsDueNs;

    /// <summary>Called by the interpreter every few thousand instructions. A text ends the script.</summary>
    public string? Interrupted()
    {
        if (_run is null) return null;
        long now = node.Host.Ticks();
        if (now >= serving.Atomic.InputsDueNs) Serve(now);
        return _run.StopReason;
    }

    /// <summary>Keeps an input of a link if it may not be taken now. <paramref name="receivedBytes"/> is the length of its data.</summary>
    public bool Keeps(Link link, Action input, int receivedBytes = 0)
    {
        if (serving.Atomic.IsAbandoned) return true;
        bool mayTake = !IsServing || link.Kind is LinkKind.BusInbound or LinkKind.BusOutbound or LinkKind.Web
            || link.CarriesCalls || (IsBusy && GetsBusy(link));
        if (mayTake && !_keptByKey.ContainsKey(link)) return false;
        bool stopsReading = receivedBytes > SmallInputBytes || (receivedBytes > 0 && _keptByKey.GetValueOrDefault(link) >= SmallInputs);
        if (stopsReading) link.SetReading(node.Host, ReadingStop.Script, false);
        Keep(link, input, stopsReading);
        return true;
    }

    /// <summary>
    /// Keeps finished work if it may not be taken now; the results of a worker keep their order. What the cluster saves decides whether it
    /// may speak, so that is never kept. What its worker reads is: users or options would change in the middle of the script.
    /// </summary>
    public bool Keeps(Work work)
    {
        if (work is FileWork { Worker: Worker.State, Verb: FileVerb.Replace }) return false;
        bool mayTake = !IsServing || work is FileWork { PassesScripts: true, Fault: FileFault.None };
        if (mayTake && !_keptByKey.ContainsKey(work.Worker)) return false;
        Keep(work.Worker, () => work.WhenDone?.Invoke(work));
        return true;
    }

    /// <summary>Does something when the script, or its transaction, has ended, and before the next call of a client.</summary>
    public void Later(Action action) => Keep(signalKey, action);

    /// <summary>The script has ended: takes what was kept, in its order.</summary>
    public void TakeKept()
    {
        // One of them may be another long script, in whose middle others are taken.
        for (int left = _kept.Count; left > 0 && _kept.Count > 0; left--) Take();
    }

    private void Keep(object key, Action input, bool readsAgain = false)
    {
        _kept.Enqueue(new KeptInput(key, input, readsAgain));
        _keptByKey[key] = _keptByKey.GetValueOrDefault(key) + 1;
    }

    private void Take()
    {
        KeptInput kept = _kept.Dequeue();
        if (--_keptByKey[kept.Key] == 0) _keptByKey.Remove(kept.Key);
        if (kept.ReadsAgain) ((Link)kept.Key).SetReading(node.Host, ReadingStop.Script, true);
        // A node that has abandoned a script only finishes its files.
        if (serving.Atomic.IsAbandoned ? kept.Key is Worker : kept.Key is not Link { IsClosed: true }) kept.Take();
        if (kept.Key == signalKey && !HasEffects) serving.Atomic.Settled();
    }

    private void Serve(long nowNs)
    {
        long thresholdMs = node.Options.BusyReplyThresholdMs;
        bool becomesBusy = !IsBusy && thresholdMs > 0 && nowNs - _beganNs >= thresholdMs * 1_000_000;
        if (becomesBusy)
        {
            IsBusy = true;
            node.Host.Log(LogLevel.Warning,
                $"Slow script detected: still in execution after {DurationMs} milliseconds. You can try killing the script using the " +
                $"{(_run!.IsFunction ? "FUNCTION KILL" : "SCRIPT KILL")} command. Script name is: {_run.Name}.");
        }

        serving.Atomic.BeforeInputs();
        // Replies of earlier calls leave now; replicas must have the writes before.
        Interrupting?.Invoke();
        serving.Commit.Release();
        IsServing = true;
        node.Set(NodeConditions.Busy, IsBusy);
        if (becomesBusy) TakeKeptOfClients();
        serving.Dispatcher.Pump();
        node.Set(NodeConditions.Busy, false);
        IsServing = false;
        serving.Atomic.AfterInputs();
        serving.Atomic.InputsDueNs = DueAfter(node.Host.Ticks());
    }

    private long DueAfter(long nowNs) => node.Host.InterruptsAtEachChance ? long.MinValue : nowNs + ServeEveryNs;

    // A command of a debugger runs its script, and scripts do not nest. The script's own client is in the middle of an earlier input.
    private bool GetsBusy(Link link) => link is { Kind: LinkKind.Client, Owner: not ISessionProxy } && link != _run!.Caller.Link;

    private void TakeKeptOfClients()
    {
        for (int left = _kept.Count; left > 0; left--)
        {
            if (_kept.Peek().Key is Link link && GetsBusy(link)) Take();
            else _kept.Enqueue(_kept.Dequeue());
        }
    }

    private readonly record struct KeptInput(object Key, Action Take, bool ReadsAgain);
}
