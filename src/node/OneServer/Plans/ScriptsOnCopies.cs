using System;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Messaging;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;

namespace Hexad.OneServer;

/// <summary>What each <see cref="CopyPlan"/> needs of its node. Scripts run in the node's Lua state, compiled once.</summary>
internal sealed class ScriptsOnCopies
{
    private readonly OneServerModule _port;
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly Scripts _scripts;
    private readonly PubSubModule _pubSub;
    private readonly PersistenceModule _persistence;
    private readonly CommandRow _source;
    private readonly HashSet<ScriptId> _leftCopies = [];
    private CopyRun? _running;

    public ScriptsOnCopies(OneServerModule port, ServingModule serving, Scripts scripts, PubSubModule pubSub, PersistenceModule persistence)
    {
        (_port, _node, _serving, _scripts, _pubSub, _persistence) = (port, serving.State, serving, scripts, pubSub, persistence);
        _source = _node.Commands["dump-source"u8];
        serving.LongScripts.Interrupting += StopOverdueScript;
    }

    public ScratchKeyspace Scratch => _port.Scratch;

    public CallStrains Strains => _port.Strains;

    public NodeState Node => _node;

    /// <summary>Whether a script has recently begun on copies, and started again in one slot.</summary>
    public bool HasLeftCopies(ClientCall script) => _leftCopies.Contains(ScriptId.Of(script.Whole.Arguments[1]));

    public void NoteLeftCopies(ClientCall script)
    {
        const int MaxScripts = 1024;
        if (_leftCopies.Count == MaxScripts) _leftCopies.Clear();
        _leftCopies.Add(ScriptId.Of(script.Whole.Arguments[1]));
    }

    /// <summary>The plan of calls with keys. <paramref name="reply"/> makes the client's reply of theirs.</summary>
    public Plan PlanOf(Session client, ClientCall[] calls, ScriptRedirect? redirect, Func<byte[][], byte[][]> reply)
    {
        var plan = new CopyPlan(this, client, calls, reply);
        if (redirect is not null) plan.Keys.Add(redirect.Keys, calls[0].Database, isWritable: true);
        return plan.Begin();
    }

    /// <summary>Whether a script may write, by its command and its flags.</summary>
    public bool MayWrite(ClientCall script) =>
        script.Row.MayWrite && (_scripts.FlagsOf(script.Row, script.Whole.Arguments) & (Flags.Write | Flags.MayReplicate)) != 0;

    /// <summary>For CLIENT TRACKING. It comes before the keys are copied, so that no later change is missed.</summary>
    public void TrackUndeclared(Session client, CopiedKeys keys)
    {
        if (client.Tracking is null) return;
        foreach (LockedKey each in keys.Locked.Values)
            if (each.Addition > 0) _port.Broadcasts.Tracking.ReadByScript(each.Key.Name, client.Id);
    }

    /// <summary>On copies, no command reaches the other keys of a slot.</summary>
    public KeyLock LockOf(CallKey key, bool isExclusive) => new(_source, key.Slot, key.Name, isExclusive);

    /// <summary>Runs the calls of a plan on the copies that are in the scratch keyspace.</summary>
    public CopyRun Run(CopyPlan plan, HashSet<(int Database, string Name)> known, CopyTimes times, long earlierCpuNs, bool isAsInPlace)
    {
        Invariant.That(_running is null);
        CopyRun run = _running = new CopyRun(_serving, _pubSub, Scratch, plan, known, times) { IsAsInPlace = isAsInPlace };
        Scratch.Databases.Now = times.Latest;
        _serving.OnCopies.Begin(plan.Client, times.Latest, Scratch.Output, run.MaxBytes);
        run.RunAll(_scripts, earlierCpuNs);
        _serving.OnCopies.End();
        _running = null;
        return run;
    }

    /// <summary>The call that gives a key its value in the scratch keyspace.</summary>
    public TransactionCall StoreOf(CallKey key, KeyChanges changes, bool needsMemory)
    {
        (long expiry, byte[] payload) = Scratch.Dump(key, _persistence);
        return ResultCommand.CallOf(key, expiry, payload, changes.Events, !changes.IsSignalled, !needsMemory || payload.Length == 0);
    }

    /// <summary>The transaction has ended with this run: its messages and log lines leave, and it is counted.</summary>
    public void Committed(CopyPlan plan, CopyRun run, long copiedBytes)
    {
        foreach ((byte[] channel, byte[] message, bool isSharded) in run.Messages)
            _port.Messages.Publish(plan.Client, channel, message, isSharded);
        foreach ((LogLevel level, string text) in run.LogLines) _node.Host.Log(level, text);
        Statistics statistics = _node.Statistics;
        foreach (CommandRow row in run.InnerCalls) statistics.ByCommand[row.Id].Calls++;
        statistics.CommandsProcessed += run.InnerCalls.Count + plan.Calls.Length;
        statistics.ClientCommands += run.InnerCalls.Count + plan.Calls.Length;
        for (int i = 0; i < plan.Calls.Length; i++) Count(plan.Client, plan.Calls[i], run.Replies[i], run.DurationsNs[i]);
        if ((run.ScriptName ?? (plan.Calls.Length > 1 ? "MULTI" : null)) is not { } name) return;
        if (plan.Purpose == CopyPurpose.AroundLock) return;
        _port.ScriptSampling.NoteCommitted(plan);
        if (statistics.CopyingScripts.Add(name, copiedBytes, plan.Keys.CommonPrefix(), _node.Now.Monotonic) is { } line)
            _node.Host.Log(LogLevel.Notice, line);
        if (CopyingScripts.IsLarge(copiedBytes, _node.Options.ClusterTransactionMaxBytes))
            statistics.CopyingScripts.Advise(name, plan.SuggestGroup(), _node.KeySlots.Groups);
    }

    /// <summary>A sentence that names the group in which a command would copy nothing; empty if there is none.</summary>
    public string AdviceFor(ClientCall command) => GroupedCalls.Advice(GroupFor(command), _node);

    private KeyGroup? GroupFor(ClientCall command) => _node.KeySlots.Groups.Suggest([.. command.Keys.ConvertAll(static key => key.Name)]);

    private void Count(Session client, ClientCall call, byte[] reply, long durationNs)
    {
        ref CommandCounters counters = ref _node.Statistics.ByCommand[call.Row.Id];
        counters.Calls++;
        counters.Nanoseconds += durationNs;
        if (RawReply.IsError(reply))
        {
            counters.Failed++;
            _node.Statistics.CountError(RawReply.CodeOf(reply), isOfScript: true);
        }

        if (client.IsClosing) return;
        if (_serving.Monitors.Any) _serving.Monitors.Feed(client, call.Whole.Arguments, hidden: 0);
        _serving.Observer.LogIfSlow(client, call.Whole.Arguments, hidden: 0, durationNs / 1000);
    }

    private void StopOverdueScript()
    {
        _running?.CheckTime();
        if (_running?.Refusal is { } refusal) _scripts.Running?.EndWith(refusal);
    }
}
