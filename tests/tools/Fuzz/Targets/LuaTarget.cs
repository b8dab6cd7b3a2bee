using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Lua;

namespace Hexad.Fuzz.Targets;

/// <summary>Chunks of Lua: whatever the source, it compiles and ends, or fails with an error of the script, within its limits.</summary>
internal sealed class LuaTarget : FuzzTarget
{
    private const long MemoryLimit = 4 << 20;
    private const int Interval = 10_000, MaxInterrupts = 20;

    public override string Name => "lua";

    public override void Run(ReadOnlySpan<byte> bytes)
    {
        var state = new LuaState(hashSeed: 1, MemoryLimit);
        state.Open(LuaLibraries.All);
        int interrupts = 0;
        state.InterruptInterval = Interval;
        state.Interrupt = () => ++interrupts > MaxInterrupts ? "stopped" : null;
        if (!state.TryLoad(bytes, "=fuzz", out Closure? chunk, out LuaException? error))
        {
            Must(error.Value.IsString, "a syntax error is no text");
            return;
        }

        bool isDone = state.TryCall(chunk, [1, state.NewString("two"u8)], out _, out error);
        Must(isDone || error is not null, "failed without an error");
        Must(interrupts <= MaxInterrupts + 1, "went on after it was stopped");
        Must(state.MemoryUsed <= MemoryLimit * 3 / 2, $"uses {state.MemoryUsed} bytes");
        // Whatever happened, the state can be used again.
        interrupts = int.MinValue;
        bool isUsable = state.TryLoad("return 1 + 2"u8, "=after", out chunk, out _)
            && state.TryCall(chunk, [], out ReadOnlySpan<Value> results, out _) && results[0] == 3;
        Must(isUsable, "the state cannot be used again");
    }

    protected override IEnumerable<byte[]> OwnSeeds()
    {
        string[] sources =
        [
            "local t = setmetatable({}, {__index = function(t, k) return k end}) return t.x, t[1]",
            "for i = 1, 10 do local f = function(...) return i, ... end if f(i) > 5 then break end end",
            "local co = coroutine.wrap(function(a) local b = coroutine.yield(a) error(b) end) co(1) return pcall(co, 2)",
            "return ('key=value'):gsub('(%w+)=(%w+)', '%2=%1'), ('%5.2f'):format(1 / 3), #('x'):rep(10)",
            "return cjson.decode(cjson.encode({1, {a = 'b'}, cjson.null})), cmsgpack.unpack(cmsgpack.pack({1, 2.5, 'x'}))",
            "return struct.unpack('>I2i4sc3', struct.pack('>I2i4sc3', 1, -2, 'abc', 'xyz')), bit.band(7, bit.lshift(1, 2))",
            "local a, b = {3, 1, 2}, 0 table.sort(a, function(x, y) return x > y end) while b < 3 do b = b + 1 a[b] = nil end repeat " +
                "until true",
        ];
        foreach (string source in sources) yield return Encoding.Latin1.GetBytes(source);
    }
}
