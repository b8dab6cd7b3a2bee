using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>What the slot of a key group has, as its primary reports it.</summary>
internal sealed record GroupLoad(KeyGroup Group, long Keys, long Bytes)
{
    // From this share of a shard on, moving its other slots away gains little.
    private const double FillingShare = 2.0 / 3;

    private const long SmallBytesWithoutLimit = 256 << 20;

    /// <summary>What to do if it fills its shard.</summary>
    public string Advice => $"Most of that is in the key group {Group}, which stays on one shard however many there are. "
        + "Delete keys of that group, or divide it into groups with longer prefixes whose keys no call uses together.";

    public bool IsSmallFor(ObservedNode primary) =>
        Bytes < (primary.Info.Number("maxmemory") is > 0 and long limit ? limit / 2 : SmallBytesWithoutLimit);

    public static IEnumerable<GroupLoad> AllOf(ObservedNode primary) =>
        from keyGroup in KeyGroupsField.Read(primary.Info["cluster_key_groups"]).All
        let figures = new InfoFields(string.Join('\n', primary.Info.List($"key_group_{keyGroup.Name}")).Replace('=', ':'))
        where figures["keys"] is not null
        select new GroupLoad(keyGroup, figures.Number("keys") ?? 0, figures.Number("bytes") ?? 0);

    public static GroupLoad? FillingMemoryOf(ObservedNode primary) =>
        AllOf(primary).FirstOrDefault(load => load.Bytes > FillingShare * primary.DataBytes);

    public static GroupLoad? WithMoreKeysThan(double count, ObservedNode primary) =>
        AllOf(primary).FirstOrDefault(load => load.Keys > count && load.Keys > primary.Keys / 2);
}
