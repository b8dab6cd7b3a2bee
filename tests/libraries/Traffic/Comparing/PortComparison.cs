// Compares primary-port of several shards with one server, in rounds that each draw requests and what happens to them. Both get the same,
// and must have the same replies and, after each round, the same data. Clients that run at the same time have different keys, so the
// order in which servers take them does not matter.
//
// The differential test runs this on real processes and Redis, and the simulator on its nodes and a standalone one.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Core;

namespace Hexad.Traffic.Comparing;

/// <summary>One seeded run. Its test bed brings the renamed commands and the clocks.</summary>
public sealed class PortComparison
{
    private const int KeySetCount = 4, StoryLines = 30, MaxBursts = 100, MaxRetriesEach = 20;
    private const int SpareBytes = 8 << 20, FloodBytes = 2 * SpareBytes;

    private readonly SeededRandom _random;
    private readonly Conditions _conditions;
    private readonly KeySet[] _keySets;
    private Servers _servers;

    public PortComparison(ITestBed bed, ulong seed, Conditions conditions)
    {
        (_random, _conditions) = (new SeededRandom(seed), conditions);
        _servers = new Servers(bed, _random);
        _keySets = [.. Enumerable.Range(0, KeySetCount).Select(i => new KeySet(_random, $"{(char)('p' + i)}{_random.Below(10_000)}"))];
        Reached = bed.Renames.IsEmpty ? Conditions.None : Conditions.Renames;
    }

    /// <summary>The conditions that requests have met so far.</summary>
    public Conditions Reached { get; private set; }

    private ClientPair Admin => _servers.Admin;

    /// <summary>
    /// Draws by how much each clock is ahead: not at all, by a little, or by more than any time to live. The last stands for a skew of
    /// seconds and keys that live for less, without depending on the speed of the test.
    /// </summary>
    public static int[] DrawSkewMs(SeededRandom random, int clockCount)
    {
        int[] offsetsMs = [0, 20 + random.Below(400), 2 * KeySet.LifeMs];
        int first = random.Below(offsetsMs.Length);
        return [.. Enumerable.Range(first, clockCount).Select(i => offsetsMs[i % offsetsMs.Length])];
    }

    /// <summary>Plays each kind of round this often, in any order. Returns the first difference with its story, or null.</summary>
    public Task<string?> Play(int repeats) => Report(async () =>
    {
        foreach (KeySet keys in _keySets) await Admin.Run(keys.Reset());
        const Conditions OfWaits = Conditions.Disconnects | Conditions.Revocations;
        (bool IsDrawn, int Count, Func<Task> Play)[] kinds =
        [
            (true, repeats, Pipelines), (Has(Conditions.Pauses | OfWaits), repeats, Pause), (Has(OfWaits), repeats, Block),
            (Has(Conditions.Skew), repeats, Expire), (Has(Conditions.KeyMoves), repeats, Move), (Has(Conditions.TightMemory), 1, Flood),
        ];
        Func<Task>[] rounds =
            [.. kinds.Where(static kind => kind.IsDrawn).SelectMany(static kind => Enumerable.Repeat(kind.Play, kind.Count))];
        foreach (Func<Task> round in rounds.OrderBy(_ => _random.Next()))
        {
            await round();
            await CompareAll();
        }
    });

    /// <summary>Compares the data again on new connections, as after a restart.</summary>
    public Task<string?> CompareData() => Report(CompareAll);

    private async Task<string?> Report(Func<Task> play)
    {
        try
        {
            await play();
            return null;
        }
        catch (Exception found) when (found is DifferenceException or BadReplyException)
        {
            return $"{found.Message}, after\n    {string.Join("\n    ", _servers.Story.TakeLast(StoryLines))}";
        }
        finally
        {
            _servers.Close();
            _servers = new Servers(_servers.Bed, _random);
        }
    }

    private bool Has(Conditions any) => (_conditions & any) != 0;

    private Task CompareAll()
    {
        Admin.SendUntold([.. _keySets.SelectMany(static keys => keys.ReadAll())]);
        return Admin.Finish();
    }

    private Task Pipelines() => Finish(Array.ConvertAll(_keySets, BeginPipeline));

    private ClientPair BeginPipeline(KeySet keys)
    {
        ClientPair client = _servers.NewClient();
        client.Send(_random.Some(1, 8, keys.Next));
        return client;
    }

    private static async Task Finish(params ClientPair[] clients)
    {
        foreach (ClientPair client in clients)
        {
            await client.Finish();
            client.Close();
        }
    }

    // While writes are paused, reads are answered and nothing changes.
    private async Task Pause()
    {
        KeySet[] busy = _keySets[..(Has(Conditions.Pauses) ? 2 : 0)], quiet = _keySets[busy.Length..];
        ClientPair[] writers = await PauseAmidWrites(busy);
        Request[] reads = [.. _keySets.SelectMany(static keys => keys.ReadAll())];
        Admin.Ours.Send(reads);
        List<Reply> before = await Admin.Ours.Take();
        WaitingClient[] waiting = await Disturb(Array.ConvertAll(quiet, static keys => keys.Write()));
        await Admin.Run(Array.ConvertAll(quiet, static keys => keys.Read()));
        Admin.Ours.Send(reads);
        foreach ((Request read, Reply first, Reply second) in reads.Zip(before, await Admin.Ours.Take()))
            ClientPair.Compare(read, first, second);
        await Admin.Run("CLIENT UNPAUSE");
        await Finish(writers);
        await Finish(waiting);
    }

    // Each writer repeats a pipeline until the pause has begun.
    private async Task<ClientPair[]> PauseAmidWrites(KeySet[] busy)
    {
        ClientPair[] writers = Array.ConvertAll(busy, _ => _servers.NewClient());
        Request[][] bursts = Array.ConvertAll(busy, keys =>
            _random.Below(4) == 0 ? _random.Some(1, 4, keys.Write) : _random.Some(10, 30, keys.PlainWrite));
        foreach ((ClientPair writer, Request[] burst) in writers.Zip(bursts)) await writer.Run(burst);
        for (int left = _random.Below(6); left > 0; left--) await WriteDuring("PING");
        await WriteDuring($"CLIENT PAUSE {KeySet.LifeMs} WRITE");
        if (Array.Exists(writers, static writer => !writer.Ours.IsIdle)) Reached |= Conditions.Pauses;
        return writers;

        async Task WriteDuring(string line)
        {
            Refill();
            Admin.Send(Request.Of(line));
            for (int left = MaxBursts; left > 0 && !Admin.Ours.IsIdle; left--)
            {
                if (!await _servers.Bed.Until(IsAnyIdle, Connection.PatienceUs)) break;
                Refill();
            }

            await Admin.Finish();
        }

        bool IsAnyIdle() => Admin.Ours.IsIdle || Array.Exists(writers, static writer => writer.Ours.IsIdle);

        void Refill()
        {
            foreach ((ClientPair writer, Request[] burst) in writers.Zip(bursts))
                if (writer.Ours.IsIdle) writer.SendUntold(burst);
        }
    }

    private async Task Block()
    {
        await Admin.Run(Array.ConvertAll(_keySets, static keys => Request.Of($"DEL {string.Join(' ', keys.OfType('l'))}")));
        (Request Pop, Request Push)[] pairs = Array.ConvertAll(_keySets, static keys => keys.PopAndPush());
        WaitingClient[] waiting = await Disturb(Array.ConvertAll(pairs, static pair => pair.Pop));
        KeyMove? move = Has(Conditions.KeyMoves) && _random.Below(2) == 0
            ? await KeyMove.Begin(_servers, _random, _keySets[0], pairs[0].Push.Commands[0][1]) : null;
        Admin.Send(Array.ConvertAll(pairs, static pair => pair.Push));
        if (move is not null) await move.Finish();
        await Admin.Finish();
        await Finish(waiting);
    }

    private async Task<WaitingClient[]> Disturb(Request[] requests)
    {
        List<WaitingClient> waiting = [];
        foreach (Request request in requests) waiting.Add(await WaitingClient.Begin(_servers, request));
        foreach (WaitingClient client in waiting) Reached |= await client.Disturb(_random, _conditions);
        return [.. waiting];
    }

    private async Task Finish(WaitingClient[] waiting)
    {
        foreach (WaitingClient client in waiting) await client.Finish();
        await _servers.LetCallsAdvance();
    }

    // Nothing that a request reads expires. Other fields of a hash do so all the time, which must not starve a transaction.
    private async Task Expire()
    {
        (KeySet keys, ClientPair client) = (_random.Any(_keySets), _servers.NewClient());
        string hash = _random.Any([.. keys.OfType('h')]);
        if (_random.Below(2) == 0)
            await client.Run([.. Enumerable.Range(1, 200).Select(i => Request.Of($"HSETEX {hash} px {10 * i} fields 1 brief{i} 1"))]);
        long retries = await CountRetries();
        foreach (Request request in _random.Some(10, 20, keys.ExpiringWrite))
        {
            Reply reply = await client.Ours.Call(request);
            _servers.Story.Add($"{client.Name} at {client.Ours.Address}: {request} gets {reply}");
            // What cannot have one time may be refused. Then nothing of it may have run.
            if (!reply.IsError || !reply.Text.Contains("clock", StringComparison.Ordinal))
                ClientPair.Compare(request, await client.Reference.Call(request), reply);
            (long earlier, retries) = (retries, await CountRetries());
            if (retries - earlier > MaxRetriesEach) throw new DifferenceException($"{request} was tried again {retries - earlier} times");
        }

        client.Send([.. keys.ReadAll(), .. keys.Reset()]);
        await Finish(client);
        Reached |= Conditions.Skew;
    }

    private async Task<long> CountRetries()
    {
        long count = 0;
        foreach (Connection node in _servers.Nodes) count += await node.Info("transactions", "txn_retries");
        return count;
    }

    // On the ordinary port a request of one key runs at once. On primary-port any request may wait for the end of the move.
    private async Task Move()
    {
        KeySet keys = _random.Any(_keySets);
        (Request direct, string key) = keys.OfOneKey();
        if (await KeyMove.Begin(_servers, _random, keys, key) is not { } move) return;
        if (_random.Below(2) == 0)
        {
            _servers.Story.Add($"a cluster client: {direct}");
            ClientPair.Compare(direct, await Admin.Reference.Call(direct), await move.Call(direct));
        }

        ClientPair client = _servers.NewClient();
        await client.Begin(keys.OfTag());
        client.Send(_random.Some(1, 4, keys.Next));
        await _servers.LetCallsAdvance();
        await move.Finish();
        await Finish(client);
        Reached |= Conditions.KeyMoves;
    }

    // The large arguments are not stored, so no server has a reason to evict a key or to refuse a write.
    private async Task Flood()
    {
        string policy = _random.Any(["noeviction", "allkeys-lru", "allkeys-random"]), large = new('x', 6_000 + _random.Below(10_000));
        Connection[] all = [.. _servers.Nodes, Admin.Reference];
        _servers.Story.Add($"each server gets {SpareBytes} bytes more than it uses, and the policy {policy}");
        foreach (Connection server in all)
            await server.Must($"CONFIG set maxmemory {await server.Info("memory", "used_memory") + SpareBytes} maxmemory-policy {policy}");
        ClientPair client = _servers.NewClientOfPrimary();
        string[] sets = [.. _keySets.SelectMany(static keys => keys.OfType('t'))];
        Request Large() => Request.Of($"{_random.Any(["SREM", "SISMEMBER"])} {_random.Any(sets)} {large}");
        client.Send([.. Enumerable.Range(0, FloodBytes / large.Length)
            .SelectMany(_ => _random.Below(4) == 0 ? [Large(), _random.Any(_keySets).Next()] : (Request[])[Large()])]);
        await Finish(client);
        foreach (Connection server in all) await server.Must("CONFIG set maxmemory 0 maxmemory-policy noeviction");
        Reached |= Conditions.TightMemory;
    }
}
