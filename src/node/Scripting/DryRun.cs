// A run of a script whose writes go to an overlay. It shows whether this call, with these arguments and this data, stays in its slot:
//
//   Reading ─ a write or a message ─▶ HasEffect ─ it needs another slot ─▶ HasLeftSlot, where it ends
//
// It is Abandoned at a reply that is unknown and that the script looks at, and if it needs another slot while Reading.
using System;
using System.Globalization;
using System.Text;
using Hexad.Access;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Lua;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

/// <summary>Finds out whether a script would stay in its slot, or fail halfway at a key of another one.</summary>
internal sealed class DryRun(
    NodeState node, ServingModule serving, Permissions permissions, Scripts scripts, Sandbox sandbox, Session caller, Session session,
    ScriptRun.Request request, Rehearsal rehearsal, int slot)
    : ScriptRun(node, serving, permissions, scripts, sandbox, caller, session, request)
{
    private const string NeedsCopies = "CROSSSLOT A script needs a key of another slot after a write, and cannot run on copies of its "
        + "keys (see cluster-transaction-max-bytes). The script has written nothing";

    private readonly NodeState _node = node;
    private readonly ServingModule _serving = serving;
    private State _state;
    private bool _ignoresReply;
    private byte[][] _ownKeys = [];

    private enum State { Reading, HasEffect, HasLeftSlot, Abandoned }

    public bool HasStayed => _state is State.Reading or State.HasEffect;

    /// <summary>The error for a call that needs another slot after an effect; otherwise null.</summary>
    public string? SlotError { get; private set; }

    public override void Log(LogLevel level, string text) { }

    public override int Call(Call call, bool raisesErrors)
    {
        _ignoresReply = call.IsResultUnused && !(raisesErrors && call.MayCatchErrors);
        return base.Call(call, raisesErrors);
    }

    /// <summary>For the interrupts of the Lua state. Returns why the script ends, or null.</summary>
    public string? Interrupted()
    {
        if (HasStayed && !rehearsal.TryStep()) _state = State.Abandoned;
        return HasStayed ? null : "The dry run has ended";
    }

    private protected override bool ReportsRefusals => false;

    protected override string? Admit(CommandRow row, in Arguments call) => null;

    protected override ReadOnlySpan<byte> Dispatch(CommandRow row, in Arguments call)
    {
        Sandbox.State.RunInterrupt();
        if (ScriptSlots.Leaves(slot, row, call, _node.KeySlots))
        {
            if (row.Keys.Length == 0) rehearsal.ErrorEverywhere = OnAllKeys(row);
            return _state == State.Reading || row.Keys.Length == 0 ? Abandon() : LeaveSlot(row, call);
        }

        if (ErrorEverywhere(slot, row, call, _node.KeySlots) is { } error)
        {
            rehearsal.ErrorEverywhere = error;
            return Abandon();
        }

        // Copies wait for a key that moves into a group.
        if (GroupedCalls.RefusalOf(row, call, _node.KeySlots) is not null) return Abandon();
        if (_ownKeys is []) _ownKeys = HomeKey is { } home ? [home.Span.ToArray()] : ScriptSlots.KeysOf(row, call);
        if (_state == State.Reading && HasEffect(row)) _state = State.HasEffect;
        return ReplyTo(row, call) ?? (_ignoresReply ? "+OK\r\n"u8 : Abandon());
    }

    private byte[]? ReplyTo(CommandRow row, in Arguments call)
    {
        if (row.Has(Traits.NamesChannel))
            return Encoding.ASCII.GetBytes($":{_serving.Messages.CountOnAllNodes(call[1], isSharded: row.Keys.Length > 0)}\r\n");
        if (row.Keys.Length > 0) return rehearsal.Data.Run(row, call, Session.Db.Index, Session.Resp3);
        if (row.Has(Traits.ReportsTime)) return Time();
        if (row.Has(Traits.SelectsDatabase)) return Select(call[1]);
        if (row.Has(Traits.RepliesPong) && call.Count == 1) return [.. "+PONG\r\n"u8];
        return row.MayWrite ? Abandon() : null;
    }

    private byte[] Time()
    {
        rehearsal.Weaken(Certainty.AtThisTime);
        string seconds = (_node.Now.WallUs / 1_000_000).ToString(CultureInfo.InvariantCulture);
        string micros = (_node.Now.WallUs % 1_000_000).ToString(CultureInfo.InvariantCulture);
        return Encoding.ASCII.GetBytes($"*2\r\n${seconds.Length}\r\n{seconds}\r\n${micros.Length}\r\n{micros}\r\n");
    }

    private byte[] Select(ReadOnlySpan<byte> argument)
    {
        if (!NumberText.TryInt64(argument, out long index) || index < 0 || index >= _node.Databases.VisibleCount) return Abandon();
        Session.Db = _node.Databases[(int)index];
        return [.. "+OK\r\n"u8];
    }

    // Like Abandon, it does not return.
    private byte[] LeaveSlot(CommandRow row, in Arguments call)
    {
        Invariant.That(_state == State.HasEffect);
        _state = State.HasLeftSlot;
        KeysOfMiss = [.. _ownKeys, .. ScriptSlots.KeysOf(row, call)];
        SlotError = NeedsCopies + GroupedCalls.Advice(_ownKeys, row, call, _node);
        Sandbox.State.RunInterrupt();
        return [];
    }

    // It does not return: the interrupt raises an error that pcall cannot catch.
    private byte[] Abandon()
    {
        _state = State.Abandoned;
        Sandbox.State.RunInterrupt();
        return [];
    }
}
