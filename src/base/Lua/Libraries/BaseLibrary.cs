using System;
using System.Runtime.CompilerServices;
using Hexad.Lua.Runtime;

namespace Hexad.Lua.Libraries;

/// <summary>The functions that are globals themselves.</summary>
internal static class BaseLibrary
{
    private const int MaxUnpacked = 8000, MaxHandlerCalls = 195;

    public static void Open(LuaState state)
    {
        Table globals = state.Globals;
        Library.Add(state, globals, "assert", Assert);
        Library.Add(state, globals, "collectgarbage", CollectGarbage);
        Library.Add(state, globals, "error", Error);
        Library.Add(state, globals, "gcinfo", static call => call.Return(Math.Floor(call.State.ShowKilobytes())));
        Library.Add(state, globals, "getmetatable", GetMetatable);
        Library.Add(state, globals, "newproxy", NewProxy);
        state.Next = Library.Add(state, globals, "next", Next);
        Library.Add(state, globals, "pairs", Pairs);
        Library.Add(state, globals, "ipairs", IndexPairs);
        Library.Add(state, globals, "pcall", ProtectedCall);
        Library.Add(state, globals, "rawequal", static call => call.Return(call.Any(1).Equals(call.Any(2))));
        Library.Add(state, globals, "rawget", static call => call.Return(call.Table(1).Get(call.Any(2))));
        Library.Add(state, globals, "rawset", RawSet);
        Library.Add(state, globals, "select", Select);
        Library.Add(state, globals, "setmetatable", SetMetatable);
        Library.Add(state, globals, "tonumber", ToNumber);
        Library.Add(state, globals, "tostring", static call => call.Return(ToText(call.Thread, call.Any(1))));
        Library.Add(state, globals, "type", static call => call.Return(call.State.Constant(call.Any(1).TypeName)));
        Library.Add(state, globals, "unpack", Unpack);
        Library.Add(state, globals, "xpcall", ProtectedCallWithHandler);
        state.NextIndex = new HostFunction("ipairs_iterator", NextIndex);
        globals[state.Constant("_G")] = globals;
        globals[state.Constant("_VERSION")] = state.Constant("Lua 5.1");
    }

    /// <summary>What <c>tostring</c> returns: a string, unless a metamethod returns something else.</summary>
    public static Value ToText(Coroutine thread, Value value)
    {
        LuaState state = thread.State;
        Value handler = state.MetamethodOf(in value, Event.ToString);
        if (!handler.IsNil) return thread.InvokeOne(handler, value);
        return value.Ref switch
        {
            LuaString => value,
            Tag tag when tag == Tag.Number => state.NumberToText(value.Number),
            null or Tag => state.Constant(value.ToString()),
            UserData { Content: null, Metatable: null } => state.Constant("userdata: (nil)"),
            { } other => state.NewString($"{value.TypeName}: 0x{state.AddressOf(other):x14}"),
        };
    }

    private static int Assert(Call call)
    {
        if (call.Any(1).IsTruthy) return call.Return(call.Arguments);
        return call.Raise(call.State.NewString(Traceback.Where(call.Thread, 1) +
            (call.OptionalText(2)?.ToString() ?? "assertion failed!")));
    }

    private static int CollectGarbage(Call call)
    {
        string option = call.OptionalText(1)?.ToString() ?? "collect";
        switch (option)
        {
            case "count":
                return call.Return(call.State.ShowKilobytes());
            case "step":
                return call.Return(true);
            case "collect" or "stop" or "restart" or "setpause" or "setstepmul":
                return call.Return(0);
            default:
                call.FailArgument(1, $"invalid option '{option}'");
                return 0;
        }
    }

    private static int Error(Call call)
    {
        long level = call.Integer(2, 1);
        Value error = call[1];
        if (level > 0 && (error.IsString || error.IsNumber))
            error = call.State.NewString(Traceback.Where(call.Thread, (int)Math.Min(level, int.MaxValue)) + call.Text(1));
        return call.Raise(error);
    }

    private static int GetMetatable(Call call)
    {
        Table? metatable = call.State.MetatableOf(call.Any(1));
        Value hidden = call.State.MetamethodOf(metatable, Event.Metatable);
        return call.Return(hidden.IsNil ? metatable : hidden);
    }

    private static int SetMetatable(Call call)
    {
        Table table = call.Table(1);
        if (!call[2].IsNil && !call[2].IsTable || call.Count < 2) call.FailArgument(2, "nil or table expected");
        if (!call.State.MetamethodOf(table.Metatable, Event.Metatable).IsNil) call.Fail("cannot change a protected metatable");
        if (table.IsReadOnly) call.State.Throw("Attempt to modify a readonly table");
        table.Metatable = call[2].AsTable;
        return call.Return(table);
    }

    private static int NewProxy(Call call)
    {
        var proxy = new UserData(call.State);
        Value like = call[1];
        if (like.Ref is UserData other && other.Metatable is { } shared) proxy.Metatable = shared;
        else if (like.Ref == Tag.True) proxy.Metatable = new Table(call.State);
        else if (like.IsTruthy) call.FailArgument(1, "boolean or proxy expected");
        return call.Return(proxy);
    }

    private static int Next(Call call)
    {
        Table table = call.Table(1);
        if (!table.TryCursorAfter(call[2], out int cursor)) call.State.Throw("invalid key to 'next'");
        return table.Advance(ref cursor, out Value key, out Value value) ? call.Return(key, value) : call.Return(Value.Nil);
    }

    private static int Pairs(Call call) => call.Return(call.State.Next, call.Table(1), Value.Nil);

    private static int IndexPairs(Call call) => call.Return(call.State.NextIndex, call.Table(1), 0);

    private static int NextIndex(Call call)
    {
        Value key = (int)call.Integer(2) + 1;
        Value value = call.Table(1).Get(in key);
        return value.IsNil ? call.Return() : call.Return(key, value);
    }

    private static int ProtectedCall(Call call)
    {
        call.Any(1);
        // The function already lies on the stack right before its arguments.
        if (!call.State.TryCallAt(call.Thread, call.Slot + 1, call.Count - 1, out int count, out LuaException? error))
            return call.Return(false, error.Value);
        call.Thread.Stack[call.Slot] = true;
        return count + 1;
    }

    private static int ProtectedCallWithHandler(Call call)
    {
        Value handler = call.Any(2);
        if (call.State.TryCallAt(call.Thread, call.Slot + 1, 0, out int count, out LuaException? error))
        {
            call.Thread.Stack[call.Slot] = true;
            return count + 1;
        }

        // An error in the handler goes to the handler again.
        for (int i = 0; i < MaxHandlerCalls; i++)
        {
            call.Thread.Stack[call.Slot + 1] = handler;
            call.Thread.Stack[call.Slot + 2] = error.Value;
            if (call.State.TryCallAt(call.Thread, call.Slot + 1, 1, out count, out error))
                return call.Return(false, count == 0 ? Value.Nil : call.Thread.Stack[call.Slot + 1]);
        }

        return call.Return(false, call.State.Constant("error in error handling"));
    }

    private static int RawSet(Call call)
    {
        Table table = call.Table(1);
        call.State.SetRaw(table, call.Any(2), call.Any(3));
        return call.Return(table);
    }

    private static int Select(Call call)
    {
        if (call[1].Ref is LuaString { Length: > 0 } text && text.Bytes[0] == '#') return call.Return(call.Count - 1);
        long from = call.Integer(1);
        if (from < 0) from = call.Count + from;
        if (from < 1) call.FailArgument(1, "index out of range");
        return from >= call.Count ? call.Return() : call.Return(call.Arguments[(int)from..]);
    }

    private static int ToNumber(Call call)
    {
        long radix = call.Integer(2, 10);
        if (radix == 10) return call.Return(Arithmetic.TryNumber(call.Any(1), out double plain) ? plain : Value.Nil);
        LuaString text = call.Text(1);
        if (radix is < 2 or > 36) call.FailArgument(2, "base out of range");
        return call.Return(NumberFormat.TryParse(text.Bytes, (int)radix, out double number) ? number : Value.Nil);
    }

    private static int Unpack(Call call)
    {
        Table table = call.Table(1);
        long first = (int)call.Integer(2, 1);
        long last = call[3].IsNil ? table.Length : (int)call.Integer(3);
        if (first > last) return call.Return();
        if (last - first >= MaxUnpacked) call.Fail("too many results to unpack");
        int count = (int)(last - first) + 1;
        call.Thread.EnsureStack(call.Slot + count);
        Span<Value> results = call.Thread.Stack.AsSpan(call.Slot, count);
        for (int i = 0; i < count; i++) results[i] = table.Get((int)first + i);
        return count;
    }
}
