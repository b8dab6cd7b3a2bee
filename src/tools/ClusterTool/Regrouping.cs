using System.Collections.Generic;
using System.Linq;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.ClusterTool;

/// <summary>The keys that a change of the key groups would give another slot.</summary>
internal sealed class Regrouping(ClusterMap map, KeyGroups present, KeyGroups target, ClusterLog log)
{
    private const int NamedRules = 10;

    private readonly ClusterNode?[] _owners = map.Owners();
    private readonly Dictionary<ClusterNode, long> _addedBytes = map.Masters.ToDictionary(static master => master, static _ => 0L);
    private readonly List<SeriesRule> _splitRules = [];

    /// <summary>The number of keys that <see cref="CanCarryOver"/> has found.</summary>
    public long KeyCount { get; private set; }

    /// <summary>Their memory.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether a node may have deleted keys.</summary>
    public bool HasDeleted { get; private set; }

    /// <summary>Whether a move or a restore would keep everything. Prints the obstacles, and changes nothing.</summary>
    public bool CanCarryOver(ClusterRequest request)
    {
        if (!new ClusterCheck(map, log, request).CanTakeKeys(quiet: true))
            return Refuse("Keys can change their slots only in a cluster without these errors.");
        if (!map.Masters.All(master => master.InEachDatabase(_ => Observe(master, request.MoveKeys)))) return false;
        if (map.Observe(log) is not { } cluster) return false;
        if (_splitRules.Count > 0)
        {
            return Refuse($"The keys of {_splitRules.Count} compaction rules would be in two slots, which ends such a rule: "
                + $"{string.Join(", ", _splitRules.Take(NamedRules))}. Give the group the prefixes of both keys, or end the rules with "
                + "TS.DELETERULE.");
        }

        if (Lack(request.AllowEviction) is not { } lack) return true;
        string problem = $"The {KeyCount} keys that would get another slot do not fit there: {lack}. Raise maxmemory.";
        if (Lack(allowsEviction: true) is not null) return Refuse(problem);
        log.Fail(LossCheck.Decline(log, LossCode.TargetEvicts, $"{problem} Otherwise the cache would evict keys. Nothing was changed.",
            log.Option("allow-eviction")));
        return false;

        string? Lack(bool allowsEviction) => _addedBytes.Where(static added => added.Value > 0)
            .Select(added => new ShardRoom(cluster, allowsEviction).Lack(added.Key.Id, added.Value))
            .FirstOrDefault(static text => text is not null);
    }

    /// <summary>False after an error, which is printed.</summary>
    public bool DeleteOn(ClusterNode master) => master.InEachDatabase(_ => KeyScan.Run(master, page =>
    {
        byte[][][] commands = [.. page.Where(Moves).Select(static key => (byte[][])["UNLINK"u8.ToArray(), key])];
        HasDeleted |= commands.Length > 0;
        return master.CallAll(commands) is not null;
    }));

    private bool Moves(byte[] key) => present.SlotOf(key) != target.SlotOf(key);

    private bool Observe(ClusterNode master, bool keepsOriginals)
    {
        if (SeriesRule.SplitBy(target, master) is not { } rules) return false;
        _splitRules.AddRange(rules);
        return KeyScan.Run(master, page =>
        {
            byte[][] keys = [.. page.Where(Moves)];
            if (SlotLoads.SizesOf(master, keys) is not { } sizes) return false;
            KeyCount += keys.Length;
            Bytes += sizes.Sum();
            if (!keepsOriginals) _addedBytes[master] -= sizes.Sum();
            foreach ((byte[] key, long bytes) in keys.Zip(sizes)) _addedBytes[_owners[target.SlotOf(key).Value]!] += bytes;
            return true;
        });
    }

    private bool Refuse(string reason)
    {
        log.Bad($"[ERR] {reason} Nothing was changed.");
        return false;
    }
}
