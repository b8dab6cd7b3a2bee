using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Lua;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

/// <summary>
/// A Lua state as the scripts of clients see it. Everything that is global is read-only, metatables included, so that no script can change
/// what another one sees. As in the newest servers there is no <c>getfenv</c>, <c>setfenv</c>, <c>newproxy</c>, nor anything that reads
/// files or compiled code.
/// </summary>
public sealed class Sandbox
{
    private const LuaLibraries Libraries =
        LuaLibraries.Base | LuaLibraries.String | LuaLibraries.Table | LuaLibraries.Math | LuaLibraries.Coroutine | LuaLibraries.Clock |
        LuaLibraries.Loading | LuaLibraries.Bit | LuaLibraries.Struct | LuaLibraries.Json | LuaLibraries.MessagePack;

    // About a tenth of a millisecond.
    private const int InstructionsPerInterrupt = 20_000;

    private const long DefaultLimitFloorBytes = 256L << 20;

    private readonly NodeOptions _options;
    private readonly long _machineShareBytes;
    private readonly Value _pcall, _keysName, _argumentsName;

    /// <summary>A new state whose <c>redis</c> and <c>server</c> are the table that <paramref name="library"/> makes.</summary>
    public Sandbox(NodeState node, SeededRandom random, Func<LuaState, ReplyFields, Table> library, Func<string?> interrupt)
    {
        long machineBytes = node.Host.Facts().UsableBytes;
        (_options, _machineShareBytes) = (node.Options, machineBytes > 0 ? machineBytes / 4 : 1L << 30);
        State = new LuaState((uint)random.Next())
        {
            Clock = () => node.Host.Ticks() / 1e9,
            Interrupt = interrupt,
            InterruptInterval = InstructionsPerInterrupt,
        };
        State.Open(Libraries);
        State.Random.Seed((int)random.Next());
        Fields = new ReplyFields(State);
        Table globals = State.Globals;
        _pcall = globals[State.Constant("pcall")];
        globals[State.Constant("pcall")] = new HostFunction("pcall", ProtectedCall);
        globals[State.Constant("newproxy")] = Value.Nil;
        Table api = library(State, Fields);
        globals[State.Constant("redis")] = api;
        globals[State.Constant("server")] = api;
        RefuseUnknownFields(State, globals);
        Protect(globals);
        if (State.StringMetatable is { } strings) Protect(strings);
        (_keysName, _argumentsName) = (State.Constant("KEYS"), State.Constant("ARGV"));
        LimitMemory(isTrusted: false);
    }

    public LuaState State { get; }

    public ReplyFields Fields { get; }

    /// <summary>
    /// Applies <c>script-memory-limit</c> to what runs next. Code from a file or from the primary is trusted: it has run before, and this
    /// node would lose data if it failed now. So it has no limit.
    /// </summary>
    public void LimitMemory(bool isTrusted)
    {
        long limit = (long)Math.Min(_options.ScriptMemoryLimitBytes, long.MaxValue / 2);
        if (isTrusted) limit = long.MaxValue / 2;
        else if (limit == 0 && _options.MaxMemoryBytes == 0) limit = _machineShareBytes;
        else if (limit == 0) limit = (long)Math.Min((ulong)_machineShareBytes, Math.Max(_options.MaxMemoryBytes, DefaultLimitFloorBytes));
        if (limit == State.MemoryLimit) return;
        State.MemoryLimit = limit;
        State.MemoryLimitError = $"not enough memory: scripts may use {limit} bytes (script-memory-limit)";
    }

    /// <summary>The keys and the other arguments of EVAL or FCALL.</summary>
    public (Table Keys, Table Others) NewArguments(in Arguments call, int keyCount) =>
        (NewList(call, 3, keyCount), NewList(call, 3 + keyCount, call.Count - 3 - keyCount));

    /// <summary>Sets KEYS and ARGV.</summary>
    public void ShowArguments(Table? keys, Table? others)
    {
        State.Globals[_keysName] = keys;
        State.Globals[_argumentsName] = others;
    }

    /// <summary>Makes reading a field that a table lacks an error: most often it is a local variable whose name was misspelled.</summary>
    public static void RefuseUnknownFields(LuaState state, Table table)
    {
        Table metatable = state.NewTable();
        metatable[state.Constant("__index")] = new HostFunction("__index", static call =>
        {
            call.Fail($"Script attempted to access nonexistent global variable '{call.State.ToText(call[2])}'");
            return 0;
        });
        table.Metatable = metatable;
    }

    /// <summary>Makes a table and everything that can be reached from it read-only.</summary>
    public static void Protect(Table table)
    {
        var pending = new Stack<Table>([table]);
        while (pending.TryPop(out Table? next))
        {
            if (next.IsReadOnly) continue;
            next.IsReadOnly = true;
            if (next.Metatable is { } metatable) pending.Push(metatable);
            int cursor = 0;
            while (next.Advance(ref cursor, out _, out Value value))
                if (value.AsTable is { } inner) pending.Push(inner);
        }
    }

    private Table NewList(in Arguments call, int first, int count)
    {
        Table list = State.NewTable(listCapacity: count);
        for (int i = 0; i < count; i++) list[i + 1] = State.NewString(call[first + i]);
        return list;
    }

    // As Redis: errors are tables since 7.0, but scripts that catch one with pcall still get its text.
    private int ProtectedCall(Call call)
    {
        ReadOnlySpan<Value> results = call.Invoke(_pcall, call.Arguments);
        if (results.Length == 2 && results[0] == Value.False && results[1].AsTable is { } error
            && error[Fields.Error] is { IsString: true } text)
            return call.Return(false, text);
        return call.Return(results);
    }
}
