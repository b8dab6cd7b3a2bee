using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;
using Hexad.CrossShard;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>Reports the calls of this node's clients to <see cref="RelatedKeys"/>, from a quarter of a limit on at the latest.</summary>
internal sealed class CallStrains(NodeState node, CrossShardModule crossShard)
{
    public const string Transaction = "MULTI";

    private readonly FrequentKeys _frequent = new();

    /// <summary>The limit on a phase of a transaction. On a small machine, it is lower than the option.</summary>
    public long MaxBytes => long.Min(node.Options.ClusterTransactionMaxBytes, crossShard.RoomBytes);

    public static bool IsNear(long used, long limit) => used >= limit / 4;

    /// <summary>A command that needs this much of a limit, beyond which it is refused.</summary>
    public void NoteSize(CommandRow row, in Arguments call, long used, long limit)
    {
        if (!IsNear(used, limit)) return;
        Report(new StrainedCall(PortErrors.NameOf(row), ScriptSlots.KeysOf(row, call), Strain.Size) { IsRefused = used > limit });
    }

    /// <summary>A command that copies values of this size to compute its result.</summary>
    public void NoteCopying(ClientCall command, long bytes)
    {
        string name = PortErrors.NameOf(command.Row);
        if (node.Statistics.RelatedKeys.Costs.Count(name, weight: 1, bytes, command.Database, largestKey: [], node.Now.Monotonic))
            Report(new StrainedCall(name, KeysOf([command]), Strain.Copying));
    }

    /// <summary>A command that becomes a transaction.</summary>
    public void NoteCommand(ClientCall command, Plan plan)
    {
        NoteSize(command.Row, command.Whole.Arguments, plan.Bytes, MaxBytes);
        if (plan.Next is not null) ObserveLaterPhases(command, plan);
        if (command.Row.MayWrite && _frequent.DrawSample())
            ReportSample(new StrainedCall(PortErrors.NameOf(command.Row), KeysOf([command]), Strain.None));
    }

    /// <summary>The calls of a MULTI that runs in place.</summary>
    public void NoteTransaction(IEnumerable<ClientCall> calls, Plan plan, bool hasWatches)
    {
        // After WATCH, the calls are not forwarded, and so have this limit also within one slot.
        NotePhase(calls, plan.Bytes, ignoresGroups: hasWatches);
        if (plan.Next is not null) ObserveLaterPhases(calls, plan);
        if (_frequent.DrawSample() && calls.Any(static call => call.Row.MayWrite))
            ReportSample(new StrainedCall(Transaction, KeysOf(calls), Strain.None));
    }

    /// <summary>Calls that have run on copies to their end, or to a limit.</summary>
    public void NoteCopies(CopyPlan plan, Strain strain, bool isRefused)
    {
        // Such a script has one slot, and waits for it if copies fail.
        if (plan.Purpose == CopyPurpose.AroundLock) return;
        if (IsNear(plan.Keys.AdditionCount, ScriptRedirect.MaxRuns)) strain |= Strain.Restarts;
        if (plan.Prediction is { IsConfirmed: true }) strain |= Strain.Undeclared;
        // In a group, this script would begin in place, and could fail halfway at a key that the group lacks.
        if (plan.Keys.AdditionCount > 0 && node.Statistics.RelatedKeys.WouldDivide(plan.KeysForGroup())) strain |= Strain.Restarts;
        bool isSample = _frequent.DrawSample() && plan.Keys.Locked.Values.Any(static key => key.IsWritable);
        if (strain == Strain.None && !isSample) return;
        string name = plan.Calls is [{ IsScript: true } script] ? CrossSlotScripts.NameOf(script.Row, script.Whole.Arguments) : Transaction;
        var call = new StrainedCall(name, plan.KeysForGroup(), strain) { IsRefused = isRefused, IgnoresGroups = !plan.CanReachGroup };
        if (isSample) ReportSample(call);
        else Report(call);
    }

    private static byte[][] KeysOf(IEnumerable<ClientCall> calls) =>
        [.. calls.SelectMany(static call => call.Keys).Select(static key => key.Name)];

    // They carry what earlier phases have read, such as the element of LMOVE.
    private void ObserveLaterPhases(ClientCall command, Plan plan) =>
        plan.ObserveLaterPhases(phase => NoteSize(command.Row, command.Whole.Arguments, phase.Bytes, MaxBytes));

    private void ObserveLaterPhases(IEnumerable<ClientCall> calls, Plan plan) =>
        plan.ObserveLaterPhases(phase => NotePhase(calls, phase.Bytes, ignoresGroups: false));

    private void NotePhase(IEnumerable<ClientCall> calls, long bytes, bool ignoresGroups)
    {
        if (!IsNear(bytes, MaxBytes)) return;
        Report(new StrainedCall(Transaction, KeysOf(calls), Strain.Size) { IsRefused = bytes > MaxBytes, IgnoresGroups = ignoresGroups });
    }

    private void ReportSample(StrainedCall call) =>
        Report(_frequent.Count(call.Keys, node.Now.Monotonic) ? call with { Strain = call.Strain | Strain.Contention } : call);

    private void Report(StrainedCall call)
    {
        if (call.Strain != Strain.None) node.Statistics.RelatedKeys.Add(call, node.KeySlots.Groups, node.Now.Monotonic);
    }
}
