// What a promoted standby must have. The first three checks need nothing of the source's log.
//
//   the sum over the accounts is 0, and each write is in all of its lists or in none
//   each write is there that was acknowledged before any stamp of the source had passed that of the promotion
//   each list is the beginning of the source's
//   each key is as the source's was at that stamp: by the changes above it, which a reader has got since the source is back
using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Serving.Seam;
using Hexad.Simulator.Load;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Hexad.Traffic.Changes;

namespace Hexad.Simulator.Regions;

/// <summary>Compares the data of two clusters at rest, to which nobody writes.</summary>
internal sealed class CutCheck(ChangeTraffic traffic, VirtualCluster source, VirtualCluster standby)
{
    /// <summary>The keys that are not the same on both sides, each with its digest on one of them.</summary>
    public IEnumerable<string> Differences()
    {
        (HashSet<string> original, HashSet<string> copy) = (KeysOf(source), KeysOf(standby));
        return original.Except(copy).Select(static line => $"{line} at the source")
            .Concat(copy.Except(original).Select(static line => $"{line} at the standby"));
    }

    /// <summary>The standby has whole writes, and all that were acknowledged before a time.</summary>
    public async Task CheckWhole(long beforeUs)
    {
        Dictionary<string, string[]> data = await Read(standby);
        if (traffic.Accounts.Sum(key => BalanceOf(data[key])) is not 0 and var sum) Broken($"The sum over the accounts is {sum}");
        Dictionary<string, HashSet<string>> lists = traffic.Lists.ToDictionary(static key => key, key => data[key].ToHashSet());
        foreach (Write write in traffic.Writes.Where(write => write.Keys.Any(lists.ContainsKey)))
        {
            int parts = write.Keys.Count(key => lists[key].Contains(write.Id));
            if (parts < write.Keys.Count && (parts > 0 || write.AcknowledgedUs < beforeUs))
                Broken($"{parts} of the {write.Keys.Count} lists of {write} have it");
        }
    }

    /// <summary>The standby has the data that the source had at a stamp.</summary>
    /// <param name="stamp">That of the promotion.</param>
    /// <param name="hasOwnLoad">Whether the usual load has gone on writing its keys at the standby.</param>
    public async Task CheckCut(long stamp, bool hasOwnLoad)
    {
        (Dictionary<string, string[]> original, Dictionary<string, string[]> copy) = (await Read(source), await Read(standby));
        foreach (string key in traffic.Lists.Where(key => !original[key].AsSpan().StartsWith(copy[key])))
            Broken($"{key} is {string.Join(' ', copy[key])}, and at the source {string.Join(' ', original[key])}");
        if (traffic.Reading is not { } reading || reading.FirstStamp > stamp + 1) return;
        source.World.Counters.Count(Counter.ExactCuts);
        ILookup<string, Change> later = reading.Changes.Where(change => change.Position.Stamp > stamp)
            .SelectMany(static change => change.Keys.Select(key => (key, change))).ToLookup(static each => each.key, each => each.change);
        foreach (string key in traffic.Lists.Where(key => copy[key].Length != original[key].Length - later[key].Count()))
            Broken($"{key} has {copy[key].Length} of {original[key].Length} ids, of which {later[key].Count()} lie above {stamp}");
        foreach (string key in traffic.Counters.Where(key => CountOf(copy[key]) != CountOf(original[key]) - later[key].Count()))
            Broken($"{key} counts {CountOf(copy[key])} of {CountOf(original[key])}, of which {later[key].Count()} lie above {stamp}");
        long Moved(string key) => later[key].Sum(static change => long.Parse(change["arg2"]) * (change["command"] == "incrby" ? 1 : -1));
        foreach (string key in traffic.Accounts.Where(key => BalanceOf(copy[key]) != BalanceOf(original[key]) - Moved(key)))
            Broken($"{key} has {BalanceOf(copy[key])} of {BalanceOf(original[key])}, of which {Moved(key)} lie above {stamp}");

        // Keys and fields expire on both sides now.
        bool IsFixed(string line) => !line.Contains(" until ", StringComparison.Ordinal) && line.Split(' ')[0] is var key
            && !key.EndsWith("fields", StringComparison.Ordinal) && !later.Contains(key);
        if (!hasOwnLoad && Differences().FirstOrDefault(IsFixed) is { } other) Broken($"No change above {stamp} explains {other}");
    }

    private static long BalanceOf(string[] value) => value is [var text] ? long.Parse(text) : 0;

    private static long CountOf(string[] value) => value is [var text] ? long.Parse(text.AsSpan(^6)) : 0;

    private static HashSet<string> KeysOf(VirtualCluster cluster) =>
        [.. cluster.Seats.Where(static seat => seat.Shards?.Leading is not null).SelectMany(static seat => seat.Occupant.KeyDigests())];

    private async Task<Dictionary<string, string[]>> Read(VirtualCluster cluster)
    {
        Dictionary<string, string[]> data = [];
        foreach (string key in traffic.Lists) data[key] = await Ask(cluster, "LRANGE", key, "0", "-1");
        foreach (string key in traffic.Counters.Concat(traffic.Accounts)) data[key] = await Ask(cluster, "GET", key);
        return data;
    }

    private async Task<string[]> Ask(VirtualCluster cluster, params string[] words)
    {
        Reply? reply = null;
        for (long untilUs = cluster.World.NowUs + cluster.AuditBoundUs; cluster.Verdict.IsClean && cluster.World.NowUs < untilUs;)
        {
            NodeSeat seat = cluster.Seats[cluster.World.ChanceOfClients.Below(cluster.Seats.Count)];
            reply = await cluster.Operator.AskAsync(new Endpoint(seat.Machine.Address, seat.PrimaryPort), words);
            if (reply is { Sign: not '-', Text: var text }) return text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            await cluster.World.Timeline.Delay(VirtualCluster.LookEveryUs);
        }

        if (cluster.Verdict.IsClean) cluster.Verdict.Violated($"{string.Join(' ', words)} fails at rest: {reply?.Text}", "Unreadable");
        return [];
    }

    private void Broken(string text) => source.Verdict.Violated(text, "CutDiffers");
}
