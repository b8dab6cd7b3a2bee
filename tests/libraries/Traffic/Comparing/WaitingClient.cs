using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Core;

namespace Hexad.Traffic.Comparing;

/// <summary>A client with a user of its own, whose request waits for a pause or for an element.</summary>
internal sealed class WaitingClient(Servers servers, ClientPair client, long[] ids, Request request)
{
    private static readonly string[] Revocations = ["resetkeys", "-@all", "-@write", "resetkeys %R~*"];

    public static async Task<WaitingClient> Begin(Servers servers, Request request)
    {
        ClientPair client = servers.NewClient();
        foreach (Connection admin in servers.Admin.Both) await admin.Must($"ACL SETUSER {client.Name} reset on nopass ~* +@all");
        foreach (Connection each in client.Both) await each.Must($"AUTH {client.Name} any");
        long[] ids = [(await client.Ours.Must("CLIENT ID")).Number, (await client.Reference.Must("CLIENT ID")).Number];
        await client.Begin(request);
        return new WaitingClient(servers, client, ids, request);
    }

    /// <summary>Draws what happens to the client meanwhile, and returns the condition that it belongs to.</summary>
    public async Task<Conditions> Disturb(SeededRandom random, Conditions conditions)
    {
        await servers.LetCallsAdvance();
        if (client.Ours.IsIdle) throw new DifferenceException($"{request} does not wait, and gets {(await client.Ours.Take())[^1]}");
        (Conditions Condition, Func<Task> Happen)[] events =
        [
            (Conditions.None, static () => Task.CompletedTask),
            (Conditions.Disconnects, Kill),
            (Conditions.Disconnects, Close),
            (Conditions.Disconnects, () => servers.Admin.Run($"CLIENT KILL USER {client.Name}")),
            (Conditions.Revocations, () => servers.Admin.Run($"ACL DELUSER {client.Name}")),
            .. Revocations.Select(rules =>
                (Conditions.Revocations, (Func<Task>)(() => servers.Admin.Run($"ACL SETUSER {client.Name} {rules}")))),
        ];
        (Conditions condition, Func<Task> happen) = random.Any(Array.FindAll(events, each => conditions.HasFlag(each.Condition)));
        await happen();
        return condition;
    }

    /// <summary>Compares the outcomes, once nothing holds the request back.</summary>
    public async Task Finish()
    {
        await client.Finish();
        client.Close();
    }

    private IEnumerable<(Connection Admin, long Id)> Sides => servers.Admin.Both.Zip(ids);

    private async Task Kill()
    {
        servers.Story.Add($"{client.Name} is killed");
        foreach ((Connection admin, long id) in Sides) (await admin.Must($"CLIENT KILL ID {id}")).Expect("1");
    }

    private async Task Close()
    {
        servers.Story.Add($"{client.Name} closes its connection");
        client.Close();
        foreach ((Connection admin, long id) in Sides) await admin.Poll($"CLIENT LIST ID {id}", static list => list.Bulk.Length == 0);
    }
}
