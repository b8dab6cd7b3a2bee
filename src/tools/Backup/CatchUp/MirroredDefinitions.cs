using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Wire.Bus;

namespace Hexad.Backup;

/// <summary>The function libraries and search indexes of a <see cref="SlotMirror"/>. Each method returns false after an error.</summary>
internal sealed class MirroredDefinitions(ClusterRequest request, ClusterMap map, SlotSet slots, ClusterLog log)
{
    private readonly List<byte[][]> _temporary = [];

    /// <summary>All shards have them, so one that needs no catch-up has newer ones than the dump. It spreads its indexes itself.</summary>
    public bool TakeFrom(ClusterNode dump)
    {
        ClusterNode? current = map.Owners().Where((_, slot) => !slots.Has(slot)).FirstOrDefault();
        if (!map.Masters.Where(it => it.Slots.Count > 0 && it != current).All(it => FunctionCopy.Run(current ?? dump, it))) return false;
        return current is not null
            || (DropOutdated(dump) && new SearchDefinitions(request, map, log) { Postponed = _temporary }.MoveFrom(dump));
    }

    /// <summary>Follows the last key.</summary>
    public bool CreateTemporary() => SearchDefinitions.CreatePostponed(map, _temporary);

    private static string TextOf(Reply definition) => string.Join(' ', definition.Elements.Select(it => Convert.ToHexString(it.Bytes)));

    private static byte[][]? RemovalOf(Reply definition) => definition.Elements[0].Text switch
    {
        "FT.CREATE" => ["FT.DROPINDEX"u8.ToArray(), definition.Elements[1].Bytes],
        "FT.ALIASADD" => ["FT.ALIASDEL"u8.ToArray(), definition.Elements[1].Bytes],
        "FT.DICTADD" => ["FT.DICTDEL"u8.ToArray(), .. definition.Elements.Skip(1).Select(static word => word.Bytes)],
        // Synonyms are only ever added.
        _ => null,
    };

    private bool DropOutdated(ClusterNode dump)
    {
        ClusterNode target = map.Owners()[0]!;
        if (!dump.Ask(out Reply wanted, SearchDefinitions.List) || !target.Ask(out Reply present, SearchDefinitions.List)) return false;
        // In reverse, an alias goes before its index.
        IEnumerable<Reply> outdated = present.Elements.ExceptBy(wanted.Elements.Select(TextOf), TextOf).Reverse();
        return target.CallAll([.. outdated.Select(RemovalOf).OfType<byte[][]>()]) is not null;
    }
}
