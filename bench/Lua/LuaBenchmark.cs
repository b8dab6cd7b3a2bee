using System;
using System.IO;
using System.Text;
using Hexad.Lua;
using Hexad.Processes;

namespace Hexad.Bench.Lua;

/// <summary>Runs a Lua file with all libraries, <c>print</c>, and <c>write</c> in place of io.write, like the command lua5.1.</summary>
internal static class LuaBenchmark
{
    public static readonly Subcommand Command = new("lua", "runs a Lua file", """
        --file FILE.lua
        Those in bench/Lua/scripts measure calls, arithmetic, strings, tables and closures, and run in lua5.1 too.
        """, Run);

    private static bool Run(GivenOptions given)
    {
        string file = given.Required("file");
        using var output = new BufferedStream(Console.OpenStandardOutput(), 1 << 16);
        var state = new LuaState(hashSeed: 1) { Clock = static () => Environment.CpuUsage.TotalTime.TotalSeconds };
        state.Open(LuaLibraries.All);
        state.Globals[state.NewString("print")] = new HostFunction("print", call =>
        {
            for (int i = 1; i <= call.Count; i++)
            {
                if (i > 1) output.WriteByte((byte)'\t');
                output.Write(call.State.ToText(call[i]).Span);
            }

            output.WriteByte((byte)'\n');
            return call.Return();
        });
        state.Globals[state.NewString("write")] = new HostFunction("write", call =>
        {
            for (int i = 1; i <= call.Count; i++) output.Write(call.Text(i).Span);
            return call.Return();
        });
        if (state.TryLoad(File.ReadAllBytes(file), "@" + file, out Closure? chunk, out LuaException? error)
            && state.TryCall(chunk, [], out _, out error)) return true;
        output.Flush();
        Console.Error.WriteLine("lua: " + Encoding.Latin1.GetString(state.ToText(error.Value).Span));
        return false;
    }
}
