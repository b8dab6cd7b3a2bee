using System;
using System.Collections.Generic;
using Hexad.Access;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Lua;
using Hexad.Lua.Libraries;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

/// <summary>
/// The dry runs of one script or transaction, with their common overlay and time limit. Disposing it undoes what they have changed in Lua.
/// </summary>
public sealed class Rehearsal : IDisposable
{
    // The node serves nothing else meanwhile, not even the cluster bus. It gives up when both are exceeded: one large read can take long.
    private const int MaxSteps = 100, MaxCpuNs = 100_000_000;

    // Each call of a transaction refills that time a little, since the copies of thousands of calls cost far more than their dry runs.
    private const int CpuNsPerCall = 500_000, MaxTotalCpuNs = 1_000_000_000;

    private const int MaxCapturedValues = 4096;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly Permissions _permissions;
    private readonly Scripts _scripts;
    private readonly Stack<(CapturedState Variables, ScriptRandom Random, ulong Position)> _undo = [];
    private Certainty _certainty;
    private int _stepCount;
    private long? _cpuBeganNs;
    private long _cpuDeadlineNs = long.MaxValue - CpuNsPerCall;

    // A script has left its slot, or could not be followed.
    private bool _hasEnded;

    // It has passed over a script that this node does not have. Another node may.
    private bool _lacksScript;

    internal Rehearsal(NodeState node, ServingModule serving, Permissions permissions, Scripts scripts, IDataOverlay data)
    {
        (_node, _serving, _permissions, _scripts, Data) = (node, serving, permissions, scripts, data);
    }

    internal IDataOverlay Data { get; }

    /// <summary>The run that has failed halfway at another slot, or null.</summary>
    internal DryRun? Failure { get; private set; }

    /// <summary>The error of a script that can run neither in place nor on copies, or null.</summary>
    internal string? ErrorEverywhere { get; set; }

    /// <summary>Whether no real run follows. Its random numbers are then used up, or each further call would be refused too.</summary>
    internal bool IsRefused { get; set; }

    /// <summary>The results of math.random; null if there are too many for a redirect.</summary>
    internal List<double>? RandomNumbers { get; private set; } = [];

    /// <summary>Takes the next call. <paramref name="slot"/> replaces the slot of a script's declared keys.</summary>
    public void Add(Session caller, CommandRow row, in Arguments call, int database, int? slot = null)
    {
        if (_hasEnded) return;
        long nowNs = _node.Host.CpuTicks();
        _cpuBeganNs ??= nowNs;
        _cpuDeadlineNs = Math.Min(Math.Min(_cpuDeadlineNs + CpuNsPerCall, nowNs + MaxCpuNs), _cpuBeganNs.Value + MaxTotalCpuNs);
        if (!TryStep()) _hasEnded = true;
        else if ((row.Flags & Flags.RunsScript) != 0) _hasEnded = !ScriptStays(caller, row, call, database, slot);
        else if (row.Keys.Length == 0) _hasEnded = row.MayWrite || row.Has(Traits.SelectsDatabase);
        else if (row.MayWrite) Data.Run(row, call, database, isResp3: false);
    }

    public void Dispose()
    {
        Data.Dispose();
        foreach ((CapturedState variables, ScriptRandom random, ulong position) in _undo)
        {
            variables.Restore();
            if (!IsRefused) random.Position = position;
        }
    }

    /// <summary>Whether all scripts have stayed in their slots, with at least this certainty.</summary>
    internal bool Stays(Certainty weakest) => !_lacksScript && KnownScriptsStay(weakest);

    /// <summary>The same for those that this node has.</summary>
    internal bool KnownScriptsStay(Certainty weakest) => !_hasEnded && _certainty <= weakest && Data.Certainty <= weakest;

    internal void Weaken(Certainty certainty) => _certainty = certainty > _certainty ? certainty : _certainty;

    /// <summary>Counts a command or some thousand instructions; false if the time is up.</summary>
    internal bool TryStep() => ++_stepCount <= MaxSteps || _node.Host.CpuTicks() <= _cpuDeadlineNs;

    private bool ScriptStays(Session caller, CommandRow row, in Arguments call, int database, int? slot)
    {
        if (_scripts.Resolve(row, call) is not var (sandbox, function, request, keyCount))
        {
            _lacksScript = true;
            return true;
        }

        if (CapturedState.Of(function, MaxCapturedValues) is not { } variables) return false;
        _undo.Push((variables, sandbox.State.Random, sandbox.State.Random.Position));
        if (_scripts.Guard.HasMisjudged(request.Name)) Weaken(Certainty.Possible);
        Session inner = _scripts.InnerSession;
        Scripts.Inherit(inner, caller, _node.Databases[database]);
        (Table keys, Table others) = sandbox.NewArguments(call, keyCount);
        int ownSlot = slot ?? _scripts.SlotOf(call, keyCount);
        var run = new DryRun(_node, _serving, _permissions, _scripts, sandbox, caller, inner, request, this, ownSlot)
        {
            Arguments = (keys, others),
            HomeKey = slot is null ? keys[1].AsString : null,
        };
        long unrepeatableCount = sandbox.State.UnrepeatableCount;
        Run(run, function);
        if (sandbox.State.UnrepeatableCount != unrepeatableCount) Weaken(Certainty.Possible);
        if (run.SlotError is not null) Failure = run;
        return run.HasStayed;
    }

    private void Run(DryRun run, Closure function)
    {
        Invariant.That(_scripts.Running is null);
        (Sandbox sandbox, LuaState state) = (run.Sandbox, run.Sandbox.State);
        (Func<string?>? interrupt, Func<double> clock) = (state.Interrupt, state.Clock!);
        state.Interrupt = run.Interrupted;
        state.Clock = () => Observe(clock(), Certainty.Possible);
        state.Random.Replace = Draw;
        sandbox.LimitMemory(isTrusted: false);
        if (!run.IsFunction) sandbox.ShowArguments(run.Arguments.Keys, run.Arguments.Others);
        Value[] values = run.IsFunction ? [run.Arguments.Keys, run.Arguments.Others] : [];

        _scripts.Running = run;
        // An error of its own ends a script in the same way on one server.
        _ = state.TryCall(function, values, out _, out _);
        _scripts.Running = null;

        state.ForgetResults();
        if (!run.IsFunction) sandbox.ShowArguments(null, null);
        (state.Interrupt, state.Clock, state.Random.Replace) = (interrupt, clock, null);
    }

    private double Draw(double number)
    {
        if (RandomNumbers is { Count: < ScriptRedirect.MaxRandomNumbers }) RandomNumbers.Add(number);
        else RandomNumbers = null;
        return Observe(number, Certainty.WithTheseNumbers);
    }

    private double Observe(double number, Certainty certainty)
    {
        Weaken(certainty);
        return number;
    }
}
