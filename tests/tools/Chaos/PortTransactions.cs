using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading;
using Hexad.Client;
using Hexad.Traffic;
using Hexad.Traffic.Transactions;

namespace Hexad.Chaos;

internal sealed record TransactionCounts(long Acknowledged, long Unknown, int Moves);

/// <summary>
/// Transactions across durable shards through primary-port, while slots move. No fault of a run excuses anything: an append-only file
/// keeps every write through a kill.
/// </summary>
internal sealed class PortTransactions(Cluster cluster, Workload beside, int seed)
{
    private const int MostMovedSlots = 1500, LongestMoveMs = 100;

    // Some clients leave in the middle of a transaction, and others stay to see how the port ends it.
    private static readonly long[] TimeoutsUs = [500_000, 500_000, 500_000, 2_000_000, 2_000_000, 20_000_000];
    private readonly TransactionLoad _load = new(beside, (ulong)seed) { UsesCopies = !cluster.IsMixed };
    private readonly Random _random = new(seed);
    private readonly string[] _addresses = [.. cluster.Servers.Select(static server => $"{server.Endpoint.Host}:{server.PrimaryPort}")];
    private int _moveCount;

    public IEnumerable<Func<ITransport, IClient>> Clients =>
        [.. ClientsOf(TimeoutsUs, sendBursts: false), .. ClientsOf(TimeoutsUs[2..], sendBursts: true)];

    public List<string> Violations { get; } = [];

    public TransactionCounts Counts => new(_load.Acknowledged, _load.Unknown, _moveCount);

    /// <summary>Begins to move a part of the longest range of slots, and returns at some point of the move.</summary>
    public void MoveSlots()
    {
        Reply range = cluster.Servers[0].Call("CLUSTER", "SLOTS").Elements
            .MaxBy(static each => each.Elements[1].Integer - each.Elements[0].Integer)!;
        long first = range.Elements[0].Integer, last = first + Math.Min(MostMovedSlots, (range.Elements[1].Integer - first) / 2);
        Server[] targets = Array.FindAll(cluster.Heads, head => head.Endpoint.Port != range.Elements[2].Elements[1].Integer);

        // A node refuses while its last move is under way.
        if (!targets[_random.Next(targets.Length)].Call("CLUSTER", "MIGRATION", "IMPORT", $"{first}", $"{last}").IsError) _moveCount++;
        Thread.Sleep(_random.Next(LongestMoveMs));
    }

    /// <summary>Checks a cluster at rest: no cycle, no wrong sum, and no lock left.</summary>
    public void Audit(SocketLoad clients)
    {
        using (clients.Hold()) _load.BeginAudit();
        cluster.Await(() =>
        {
            using (clients.Hold()) return _load.IsAuditing ? "primary-port does not serve all keys" : null;
        });
        foreach (Server server in cluster.Servers)
            cluster.Await(() => TransactionLoad.LeftIn(server.Call("INFO", "transactions").Text)?.Insert(0, $"{server.Address} has "));
        using (clients.Hold())
            if (_load.Judge() is { } found) Violations.Add($"{found}");
    }

    private IEnumerable<Func<ITransport, IClient>> ClientsOf(long[] timeoutsUs, bool sendBursts) => timeoutsUs.Select(timeoutUs =>
        (Func<ITransport, IClient>)(link => new TransactionClient(_load, link, () => _addresses, timeoutUs) { SendsBursts = sendBursts }));
}
