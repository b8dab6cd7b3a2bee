using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Core;

namespace Hexad.Traffic.Comparing;

/// <summary>Moves a slot key by key, with the commands of redis-cli --cluster reshard.</summary>
internal sealed class KeyMove(Servers servers, string key, long slot, Connection source, Connection target)
{
    /// <summary>Opens the slot of a key, and moves some of its keys. Null if the slot has a key of another load.</summary>
    public static async Task<KeyMove?> Begin(Servers servers, SeededRandom random, KeySet keys, string key)
    {
        Connection source = servers.Primaries[0];
        if (await source.Call(Request.Of($"EXISTS {key}")) is { IsError: true } moved) source = NamedBy(servers, moved);
        Connection target = random.Any([.. servers.Primaries.Where(each => each != source)]);
        long slot = (await source.Must($"CLUSTER KEYSLOT {key}")).Number;
        var move = new KeyMove(servers, key, slot, source, target);
        string[] chosen = [.. keys.All.Where(_ => random.Below(2) == 0)], stored = await move.KeysLeft();
        if (stored.Except(keys.All).Any()) return null;
        servers.Story.Add($"the slot of {key} begins to move from {source.Address} to {target.Address}");
        await target.Must($"CLUSTER SETSLOT {slot} IMPORTING {await IdOf(source)}");
        await source.Must($"CLUSTER SETSLOT {slot} MIGRATING {await IdOf(target)}");
        await move.Migrate(chosen.Intersect(stored));
        return move;
    }

    /// <summary>Runs a request of this slot as a cluster client does.</summary>
    public async Task<Reply> Call(Request request) => await source.Call(request) is var reply && reply is { IsError: true, Code: "ASK" }
        ? await NamedBy(servers, reply).Call(Request.Of("ASKING"), request) : reply;

    public async Task Finish()
    {
        while (await KeysLeft() is [_, ..] left) await Migrate(left);
        string id = await IdOf(target);
        foreach (Connection primary in new[] { target, source }.Union(servers.Primaries))
            await primary.Must($"CLUSTER SETSLOT {slot} NODE {id}");

        // The next move may take an epoch without a vote too, so all must know the present one.
        long epoch = EpochIn(await target.Must("CLUSTER NODES"), id);
        foreach (Connection primary in servers.Primaries) await primary.Poll("CLUSTER NODES", nodes => EpochIn(nodes, id) >= epoch);
        servers.Story.Add($"the slot of {key} has moved");
    }

    private static Connection NamedBy(Servers servers, Reply redirection) =>
        Array.Find(servers.Primaries, each => each.Address == redirection.Text.Split(' ')[^1])
        ?? throw redirection.Unexpected("a redirection to a primary");

    private static async Task<string> IdOf(Connection node) => (await node.Must("CLUSTER MYID")).Bulk;

    private static long EpochIn(Reply nodes, string id) =>
        long.Parse(nodes.Bulk.Split('\n').Single(line => line.StartsWith(id, StringComparison.Ordinal)).Split(' ')[6]);

    private async Task<string[]> KeysLeft() =>
        [.. (await source.Must($"CLUSTER GETKEYSINSLOT {slot} 100")).Elements.Select(static each => each.Bulk)];

    private async Task Migrate(IEnumerable<string> names)
    {
        if (names.Any()) servers.Story.Add($"MIGRATE takes {string.Join(", ", names)}");
        foreach (string name in names)
            await source.Must($"MIGRATE {target.Address.Replace(':', ' ')} {name} 0 {Connection.PatienceUs / 1000}");
    }
}
