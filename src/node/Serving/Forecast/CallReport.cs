// The lines of CLUSTER SINGLE-SHARD CHECK CALLS about calls and sizes. NEED is required, useful or none.
//
//   failing0:the script 4f2a…, which calls KEYS
//   NEED0:…,key_count=12,tagged=0     as related_keys0 of INFO, with the number of keys, and whether some would leave their hash tag
//   NEED_unlisted:MULTI|4f2a…         calls with more prefixes than the list has
//   call_cost0:…                      see CallCosts
//   group_bytes_NAME:4096
//   data_bytes:81920
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>Describes the <see cref="ObservedCalls"/>, with estimates of the data under their prefixes.</summary>
public static class CallReport
{
    private const int SampledKeys = 4096;

    public static void AddTo(InfoText text, ObservedCalls calls, NodeState node)
    {
        (KeyGroups groups, MonotonicMs now) = (node.KeySlots.Groups, node.Now.Monotonic);
        KeyRelation[] all = [.. ObservedCalls.Needs.SelectMany(need => calls[need].Current(groups, now))];
        byte[][] prefixes = Distinct(all.SelectMany(static entry => entry.PrefixesToMeasure));
        var estimate = new PrefixEstimate(prefixes, Distinct(all.SelectMany(static entry => entry.Examples)), groups);
        estimate.Sample(node.Databases, SampledKeys);
        Dictionary<string, PrefixSize> sizes = prefixes.Select(static it => KeyGroup.Escape(it)).Zip(estimate.Sizes).ToDictionary();
        Dictionary<string, long> bytes = sizes.ToDictionary(static size => size.Key, static size => size.Value.Bytes);

        foreach ((int index, FailingCall call) in calls.Failing.Index()) text.VerbatimLine($"failing{index}", call.ToString());
        foreach (GroupNeed need in ObservedCalls.Needs)
        {
            string name = ObservedCalls.NameOf(need);
            foreach ((int index, KeyRelation entry) in calls[need].Current(groups, now).Index())
            {
                PrefixSize[] own = [.. entry.AdvisedPrefixes(bytes).Select(prefix => sizes[KeyGroup.Escape(prefix)])];
                (long keyCount, int tagged) = ((long)own.Sum(static it => it.KeyCount), own.Any(static it => it.HasTags) ? 1 : 0);
                text.Line($"{name}{index}", $"{entry.Describe(text.Reader, bytes, now)},key_count={keyCount},tagged={tagged}");
            }

            if (calls[need].UnlistedText is { Length: > 0 } unlisted) text.Line($"{name}_unlisted", unlisted);
        }

        calls.Costs.AddInfo(text);
        foreach (KeyGroup group in groups.All) text.Line($"group_bytes_{group.Name}", estimate.BytesOf(group));
        text.Line("data_bytes", estimate.TotalBytes);
    }

    private static byte[][] Distinct(IEnumerable<byte[]> names) => [.. names.DistinctBy(static name => Encoding.Latin1.GetString(name))];
}
