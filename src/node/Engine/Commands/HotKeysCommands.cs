// HOTKEYS: the keys that cause most load.
//
//   START METRICS count [CPU] [NET] [COUNT k] [DURATION seconds] [SAMPLE ratio] [SLOTS count slot…]
//
// As Redis: METRICS comes first, and its unknown metrics are ignored next to a known one.
using System;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Engine;

[Command("HOTKEYS", arity: -2, Flags.None, Group.Server, since: "8.6.0",
    Summary = "Contains the subcommands that find the keys with the most load.", Complexity = "Depends on the subcommand.")]
internal static class HotKeysCommands
{
    private const int MaxCount = 64, MaxSeconds = 1_000_000, MetricCount = 2;

    [Command("HOTKEYS|START", arity: -2, Flags.Admin | Flags.NoScript, Group.Server, since: "8.6.0",
        syntax: "METRICS metrics:{count:integer [CPU] [NET]} [COUNT k:integer] [DURATION seconds:integer] [SAMPLE ratio:integer] " +
            "[SLOTS slots:{count:integer slot:integer+}]",
        Summary = "Starts to measure which keys cause the most load.", Complexity = "O(1)", Tips = "request_policy:special")]
    internal static void Start(ref CommandContext call, Session session, ServingModule serving, ClusterModule? cluster)
    {
        HotKeys hotKeys = serving.Observer.HotKeys;
        hotKeys.StopDue();
        if (hotKeys.Session is { IsActive: true }) call.Reply.Error("ERR hotkey tracking session already in progress"u8);
        else if (Plan(ref call, cluster, out string error) is not { } plan) call.Reply.Error(error);
        else
        {
            hotKeys.Start(plan);
            call.Reply.Ok();
        }
    }

    [Command("HOTKEYS|STOP", arity: 2, Flags.Admin | Flags.NoScript, Group.Server, since: "8.6.0",
        Summary = "Stops measuring; the results remain.", Complexity = "O(1)", Tips = "request_policy:special")]
    internal static void Stop(ref CommandContext call, Session session, ServingModule serving)
    {
        HotKeys hotKeys = serving.Observer.HotKeys;
        hotKeys.StopDue();
        if (hotKeys.Session is not { IsActive: true })
        {
            call.Reply.Null();
            return;
        }

        hotKeys.Stop();
        call.Reply.Ok();
    }

    [Command("HOTKEYS|GET", arity: 2, Flags.Admin | Flags.NoScript, Group.Server, since: "8.6.0",
        Summary = "Returns the keys that cause the most load.", Complexity = "O(K) where K is the number of keys returned.",
        Tips = "nondeterministic_output request_policy:special response_policy:special")]
    internal static void Get(ref CommandContext call, Session session, ServingModule serving)
    {
        HotKeys hotKeys = serving.Observer.HotKeys;
        hotKeys.StopDue();
        if (hotKeys.Session is { } tracking) Write(call.Reply, tracking);
        else if (hotKeys.Rates is { } rates) Write(call.Reply, rates);
        else call.Reply.Null();
    }

    [Command("HOTKEYS|RESET", arity: 2, Flags.Admin | Flags.NoScript, Group.Server, since: "8.6.0",
        Summary = "Deletes the results.", Complexity = "O(1)", Tips = "request_policy:special")]
    internal static void Reset(ref CommandContext call, Session session, ServingModule serving)
    {
        HotKeys hotKeys = serving.Observer.HotKeys;
        hotKeys.StopDue();
        if (hotKeys.Session is { IsActive: true })
        {
            call.Reply.Error("ERR hotkey tracking session in progress, stop tracking first"u8);
            return;
        }

        hotKeys.Reset();
        call.Reply.Ok();
    }

    [Command("HOTKEYS|HELP", arity: 2, Flags.Loading | Flags.Stale, Group.Server, since: "8.6.1",
        Summary = "Lists the subcommands of HOTKEYS.", Complexity = "O(1)")]
    internal static void Help(ref CommandContext call, Session session) => HelpText.Write(call.Reply, "HOTKEYS",
    [
        "START METRICS <count> [CPU] [NET] [COUNT <k>] [DURATION <seconds>] [SAMPLE <ratio>] [SLOTS <count> <slot> ...]",
        "    Start to measure which keys take the most time (CPU) or cause the most traffic (NET).",
        "    COUNT: number of keys to return, 10 by default. DURATION: stop after this time.",
        "    SAMPLE: measure one call out of <ratio>. SLOTS: measure only keys in these slots.",
        "STOP", "    Stop measuring. GET still returns the results.",
        "GET", "    Return the results. If START has not been called and hotkey-top-k is set:",
        "    return the keys with the most calls per second.",
        "RESET", "    Delete the results.",
    ]);

    // Returns null and an error if the arguments are wrong.
    private static HotKeyPlan? Plan(ref CommandContext call, ClusterModule? cluster, out string error)
    {
        int at = 3;
        if (call.Count < 4 || !call.IsKeyword(2, "METRICS"u8))
        {
            error = "ERR METRICS parameter is required";
            return null;
        }

        HotKeyPlan? plan = Metrics(ref call, ref at, out error);
        while (plan is not null && at < call.Count) plan = Option(ref call, cluster, plan, ref at, out error);
        return plan;
    }

    private static HotKeyPlan? Metrics(ref CommandContext call, ref int at, out string error)
    {
        bool cpu = false, net = false;
        error = "ERR METRICS count must be > 0 and <= 2";
        if (!TryNumber(call, at++, 1, MetricCount, out long count)) return null;
        error = "ERR METRICS count does not match number of metric types provided";
        if (call.Count - at < count) return null;
        for (int end = at + (int)count; at < end; at++)
        {
            bool isCpu = call.IsKeyword(at, "CPU"u8), isNet = call.IsKeyword(at, "NET"u8);
            error = isCpu ? "ERR METRICS CPU defined more than once!" : "ERR METRICS NET defined more than once!";
            if ((isCpu && cpu) || (isNet && net)) return null;
            cpu |= isCpu;
            net |= isNet;
        }

        error = "ERR METRICS no valid metrics passed. Supported: CPU|NET";
        return cpu || net ? new HotKeyPlan(cpu, net) : null;
    }

    private static HotKeyPlan? Option(ref CommandContext call, ClusterModule? cluster, HotKeyPlan plan, ref int at, out string error)
    {
        error = "ERR syntax error";
        int option = at++;
        if (at == call.Count) return null;
        if (call.IsKeyword(option, "COUNT"u8))
        {
            error = "ERR COUNT must be between 1 and 64";
            return TryNumber(call, at++, 1, MaxCount, out long count) ? plan with { Count = (int)count } : null;
        }

        if (call.IsKeyword(option, "DURATION"u8))
        {
            error = "ERR DURATION must be between 1 and 1000000";
            return TryNumber(call, at++, 1, MaxSeconds, out long seconds) ? plan with { DurationMs = seconds * 1000 } : null;
        }

        if (call.IsKeyword(option, "SAMPLE"u8))
        {
            error = "ERR SAMPLE ratio must be positive";
            return TryNumber(call, at++, 1, int.MaxValue, out long ratio) ? plan with { SampleRatio = ratio } : null;
        }

        if (!call.IsKeyword(option, "SLOTS"u8)) return null;
        error = "ERR SLOTS parameter cannot be used in non-cluster mode";
        return cluster is not null && Slots(call, ref at, out error) is { } slots ? plan with { Slots = slots } : null;
    }

    private static bool[]? Slots(in CommandContext call, ref int at, out string error)
    {
        error = "ERR SLOTS count must be between 1 and 16384";
        if (!TryNumber(call, at++, 1, SlotIndex.Count, out long count)) return null;
        error = "ERR not enough slot numbers provided";
        if (call.Count - at < count) return null;
        var slots = new bool[SlotIndex.Count];
        for (; count > 0; count--)
        {
            error = "ERR Invalid or out of range slot";
            if (!TryNumber(call, at++, 0, SlotIndex.Count - 1, out long slot)) return null;
            error = "ERR duplicate slot number";
            if (slots[slot]) return null;
            slots[slot] = true;
        }

        return slots;
    }

    private static bool TryNumber(in CommandContext call, int at, long min, long max, out long value) =>
        NumberText.TryInt64(call[at], out value) && value >= min && value <= max;

    private static void Write(ReplyWriter reply, HotKeySession session)
    {
        HotKeyPlan plan = session.Plan;
        bool choosesSlots = plan.Slots is not null, samples = choosesSlots && plan.SampleRatio > 1;
        (HotKeyCosts all, HotKeyCosts selected, HotKeyCosts sampled) = session.Costs;
        reply.Array(1);
        reply.Map(7 + (choosesSlots ? 2 : 0) + (samples ? 2 : 0) + (plan.Cpu ? 3 : 0) + (plan.Net ? 2 : 0));
        Number(reply, "tracking-active", session.IsActive ? 1 : 0);
        Number(reply, "sample-ratio", plan.SampleRatio);
        reply.Bulk("selected-slots");
        WriteSlots(reply, plan.Slots);
        if (samples) Number(reply, "sampled-commands-selected-slots-us", sampled.Nanoseconds / 1000);
        if (choosesSlots) Number(reply, "all-commands-selected-slots-us", selected.Nanoseconds / 1000);
        Number(reply, "all-commands-all-slots-us", all.Nanoseconds / 1000);
        if (samples) Number(reply, "net-bytes-sampled-commands-selected-slots", sampled.Bytes);
        if (choosesSlots) Number(reply, "net-bytes-all-commands-selected-slots", selected.Bytes);
        Number(reply, "net-bytes-all-commands-all-slots", all.Bytes);
        Number(reply, "collection-start-time-unix-ms", session.Start.Value);
        Number(reply, "collection-duration-ms", session.DurationMs);
        if (plan.Cpu)
        {
            Number(reply, "total-cpu-time-user-ms", session.CpuMs.User);
            Number(reply, "total-cpu-time-sys-ms", session.CpuMs.System);
        }

        if (plan.Net) Number(reply, "total-net-bytes", sampled.Bytes);
        if (plan.Cpu) WriteKeys(reply, "by-cpu-time-us", session.ByTime, 1000);
        if (plan.Net) WriteKeys(reply, "by-net-bytes", session.ByBytes, 1);
    }

    private static void Write(ReplyWriter reply, HotKeyRates rates)
    {
        (TopKey[] keys, int seconds) = rates.Last;
        reply.Array(keys.Length);
        foreach (TopKey key in keys)
        {
            reply.Map(3);
            reply.Bulk("key");
            reply.Bulk(key.Key);
            Number(reply, "db", key.Database);
            Number(reply, "qps", key.Sum / seconds);
        }
    }

    // Ranges of slots: [first, last], or [slot] for a single one.
    private static void WriteSlots(ReplyWriter reply, bool[]? slots)
    {
        reply.BeginCounted();
        int count = 0;
        for (int first = 0; first < SlotIndex.Count; first++)
        {
            int last = first;
            while (last < SlotIndex.Count && (slots is null || slots[last])) last++;
            if (last == first) continue;
            reply.Array(last - first == 1 ? 1 : 2);
            reply.Integer(first);
            if (last - first > 1) reply.Integer(last - 1);
            (first, count) = (last, count + 1);
        }

        reply.EndCountedArray(count);
    }

    // Rounded up: a key with any cost at all is not shown with 0.
    private static void WriteKeys(ReplyWriter reply, string name, TopKey[] keys, long unit)
    {
        reply.Bulk(name);
        reply.Array(keys.Length * 2L);
        foreach (TopKey key in keys)
        {
            reply.Bulk(key.Key);
            reply.Integer((key.Sum + unit - 1) / unit);
        }
    }

    private static void Number(ReplyWriter reply, string name, long value)
    {
        reply.Bulk(name);
        reply.Integer(value);
    }
}
