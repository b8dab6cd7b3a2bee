// A script that has failed halfway runs in place again if its keys are too large to copy. A worker would then lose a job in each call. So a
// dry run comes first, which reads the node's data and changes nothing:
//
//   Reading ─ it takes from a key ─▶ HasTaken ─ it needs another slot ─▶ HasLeftSlot ─ it ends with an error ─▶ the call is refused
//
// At any command whose reply it cannot know, it is Abandoned, and the script runs. So no call is refused that would have worked.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Access;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

/// <summary>Finds out whether a script would take from a queue, and then fail at a key of another slot.</summary>
internal sealed class DryRun(
    NodeState node, ServingModule serving, Permissions permissions, Scripts scripts, Sandbox sandbox, Session caller, Session session,
    ScriptRun.Request request)
    : ScriptRun(node, serving, permissions, scripts, sandbox, caller, session, request)
{
    // The node serves nothing else meanwhile, not even the cluster bus. It gives up when both are exceeded: one large read can take long,
    // and a process that was suspended is interrupted at each command.
    private const int MaxInterrupts = 100, MaxCpuNs = 100_000_000;

    private const string NeedsCopies = "CROSSSLOT A script needs a key of another slot after a write, and cannot run on copies of its "
        + "keys (see cluster-transaction-max-bytes). The script has written nothing";

    private readonly NodeState _node = node;
    private readonly long _cpuBeganNs = node.Host.CpuTicks();
    private readonly CommandBuffer _read = new();
    private readonly HashSet<string> _changedKeys = [];
    private State _state;
    private int _interruptCount;

    private enum State { Reading, HasTaken, HasLeftSlot, Abandoned }

    /// <summary>The error that the script has got at a key of another slot; null if there was none, or the run is abandoned.</summary>
    public string? SlotError { get; private set; }

    public override void Log(LogLevel level, string text) { }

    /// <summary>For the interrupts of the Lua state. Returns why the script ends, or null.</summary>
    public string? Interrupted()
    {
        if (++_interruptCount > MaxInterrupts && _node.Host.CpuTicks() - _cpuBeganNs > MaxCpuNs) _state = State.Abandoned;
        if (_state != State.Abandoned) return null;
        SlotError = null;
        return "The dry run is abandoned";
    }

    protected override string? Admit(CommandRow row, in Arguments call) => null;

    protected override ReadOnlySpan<byte> Dispatch(CommandRow row, in Arguments call)
    {
        if (row.Keys.Length == 0) return row == _node.Commands["time"u8] ? base.Dispatch(row, call) : Abandon();
        if (ScriptSlots.Leaves(_node.KeySlots.Of(HomeKey!.Span).Value, row, call, _node.KeySlots))
            return _state == State.Reading ? Abandon() : LeaveSlot(row, call);
        if (!row.NamesAllKeys || ScriptSlots.KeysOf(row, call).Any(key => _changedKeys.Contains(Encoding.Latin1.GetString(key))))
            return Abandon();
        return (row.Flags & Flags.ReadOnly) != 0 && !row.MayWrite ? base.Dispatch(row, call) : Take(row, call);
    }

    private byte[] LeaveSlot(CommandRow row, in Arguments call)
    {
        Invariant.That(_state is State.HasTaken or State.HasLeftSlot);
        _state = State.HasLeftSlot;
        KeysOfMiss = [HomeKey!.Span.ToArray(), .. ScriptSlots.KeysOf(row, call)];
        SlotError ??= NeedsCopies + GroupedCalls.Advice([HomeKey!.Span.ToArray()], row, call, _node);
        return Encoding.Latin1.GetBytes($"-{SlotError}\r\n");
    }

    private byte[] Take(CommandRow row, in Arguments call)
    {
        string[] words = new string[call.Count];
        for (int i = 0; i < words.Length; i++) words[i] = i == 0 ? row.FullName.ToUpperInvariant() : Encoding.Latin1.GetString(call[i]);
        if (Session.Resp3 || RemovalPreview.ReplyTo(words, Read) is not { } reply) return Abandon();
        if (reply != RemovalPreview.NothingRemoved) _changedKeys.Add(words[1]);
        if (_state == State.Reading) _state = State.HasTaken;
        return Encoding.Latin1.GetBytes(reply);
    }

    private string Read(string[] words)
    {
        bool isCommand = _read.TryFill([.. words.Select(word => Sandbox.State.NewString(Encoding.Latin1.GetBytes(word)))]);
        Invariant.That(isCommand);
        return Encoding.Latin1.GetString(base.Dispatch(_node.Commands.Find(_read.Arguments)!, _read.Arguments));
    }

    // It does not return: the interrupt raises an error that pcall cannot catch.
    private byte[] Abandon()
    {
        _state = State.Abandoned;
        Sandbox.State.RunInterrupt();
        return [];
    }
}
