using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Bench.Limits;

/// <summary>The limits of scripts and functions. Each script takes a size as its argument.</summary>
internal static class ScriptProbes
{
    private const string Small = "--script-memory-limit 64mb", NoMemory = "not enough memory";

    // Statements that make s a string of 1 MB, and t a list that has it n times.
    private const string Megabyte = "local s = string.rep('x', 2^20) ", Copies = Megabyte + "local t = {} for i = 1, n do t[i] = s end ";

    private const string Writes = Megabyte + "for i = 1, n do redis.call('SET', 'k', s) end";

    public static IEnumerable<Probe> All =>
    [
        new("Lua values", Small, static trial =>
        {
            const string Tables = "local t = {} for i = 1, n do t[i] = {i} end";
            Pass(trial, Tables, 300_000, 1e9, NoMemory);
            trial.Prepare("FUNCTION", "LOAD", $"#!lua name=l\nredis.register_function('f', function() local n = 1e9 {Tables} end)");
            trial.Refused(NoMemory, "FCALL", "f", "0");
        }),
        new("Lua values", "", static trial => Pass(trial, Megabyte + "local t = {} for i = 1, n do t[i] = s .. i end", 200, 1e9, NoMemory))
            { CapMb = 1024 },
        new("the arguments of one", Small, static trial => Pass(trial, Copies + "redis.call('EXISTS', unpack(t))", 50, 7000, "argument")),
        new("the arguments of one", "--script-memory-limit 2gb", static trial =>
            Pass(trial, Copies + "redis.call('EXISTS', unpack(t))", 1000, 7000, "argument")),
        new("the reply of a script", Small, static trial => Pass(trial, Copies + "return t", 50, 100_000, "reply")),
        new("the reply of a script", "", static trial => Pass(trial, Copies + "return t", 1, 600, "reply")),
        new("the writes of a script", "", static trial =>
        {
            trial.Propagate();
            Pass(trial, Writes, 1500, 1e9, "writes");
        }),
        new("the writes of a script", "--appendonly yes", static trial => Pass(trial, Writes, 380, 1e9, "writes")) { CapMb = 1024 },
        new("the writes of a script", "--appendonly yes", static trial =>
        {
            trial.Propagate();
            const string Pushes = "redis.call('DEL', 'k') " + Megabyte + "for i = 1, n do redis.call('RPUSH', 'k', s) end";
            Pass(trial, Pushes, 180, 1e9, "writes");
        }) { CapMb = 1024 },
        new("messages of PUBLISH", "--cluster-enabled yes", static trial =>
        {
            trial.Prepare("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            Patience.Until(() => trial.Prepare("CLUSTER", "INFO").Text.Contains("state:ok", StringComparison.Ordinal), "the cluster is up");
            Pass(trial, Megabyte + "for i = 1, n do redis.call('PUBLISH', 'c', s) end", 120, 1e9, "may have at most");
        }) { CapMb = 1024 },
        new("nesting of a reply", "", static trial =>
        {
            trial.Refused("reached lua stack limit", "EVAL", "local t = {} t[1], t[2] = t, t return t", "0");
            using Connection link = trial.Connect();
            link.Write("EVAL", "local t = {} for i = 1, 1e5 do t = {t} end return t", "0");
            string reply = "";
            while (!reply.Contains("-ERR", StringComparison.Ordinal)) reply += Encoding.ASCII.GetString(link.ReadRaw(int.MaxValue));
            trial.Expect(reply.AsSpan().Count("*1\r\n") == 2000, "the reply has an error below 2,000 levels");
        }),
        new("a Lua string", "--script-memory-limit 3gb", static trial =>
        {
            Pass(trial, "return #string.rep('x', n)", 1 << 29, (1 << 29) + 1, NoMemory);
            Pass(trial, Copies + "return #table.concat(t)", 500, 100_000, NoMemory);
            Pass(trial, "local t = {} for i = 1, n do t[i] = true end", 1 << 26, 1e9, NoMemory);
        }) { CapMb = 8192 },
        new("nested calls", "", static trial =>
            Pass(trial, "local function f(n) return n > 0 and 1 + f(n - 1) or 0 end f(n)", 19_000, 1e9, "stack overflow")),
        new("nesting in `cjson`", "", static trial =>
        {
            Pass(trial, "cjson.decode(string.rep('[', n) .. string.rep(']', n))", 1000, 1e6, "nested");
            Pass(trial, "local t = {} for i = 2, n do t = {t} end cjson.encode(t)", 1000, 1001, "nesting");
            Pass(trial, "cmsgpack.unpack(string.rep('\\145', n) .. '\\1')", 999, 1e6, "nested");
        }),
        new("the payload of FUNCTION DUMP", "", static trial =>
        {
            string comment = new('x', 10 << 20);
            for (int i = 0; i < 201; i++)
                trial.Prepare("FUNCTION", "LOAD", $"#!lua name=l{i}\nredis.register_function('f{i}', function() end) --{comment}");
            trial.Refused("FUNCTION DUMP", "FUNCTION", "DUMP");
        }),
        new("running the source of a library", "", static trial =>
            trial.Refused("timeout", "FUNCTION", "LOAD", "#!lua name=l\nwhile true do end")),
    ];

    private static void Pass(Trial trial, string script, double below, double above, string error)
    {
        script = "local n = tonumber(ARGV[1]) " + script;
        trial.Below("EVAL", script, "0", $"{below}");
        trial.Refused(error, "EVAL", script, "0", $"{above}");
    }
}
