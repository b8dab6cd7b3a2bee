using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Hexad.RandomCalls;
using Xunit;

namespace Hexad.Engine.Tests.Replication.Agreement;

/// <summary>
/// One seed: a primary under <see cref="RandomWrites"/>, and the copies of its data that must agree with it.
///
/// <code>
///   primary ─▶ replica          lags at times, loses its link, and may restart or copy all data while the writes go on
///      │          │
///     AOF        AOF ─▶ a node that starts from a copy of the files
/// </code>
///
/// The low bits of the seed select the files: with rewrites or without, with an RDB preamble or without. One seed in three has a cluster.
/// </summary>
internal sealed class AgreementRun
{
    private const int Rounds = 24;
    private const int StepsPerRound = 40;
    private const int RoundsPerReload = 4;
    private const int ShownCalls = 60;

    private static readonly string[] ConcernAll = ["SELECT", "SWAPDB", "FLUSHDB", "FLUSHALL", "CLUSTER", "CLIENT", "MULTI", "EXEC"];

    private readonly ulong _seed;
    private readonly SeededRandom _random;
    private readonly Family _family = new();
    private readonly NetHost _primary, _replica, _reloaded;
    private readonly RandomWrites _writes;
    private readonly RandomIndexes _indexes;

    public AgreementRun(ulong seed)
    {
        _seed = seed;
        _random = new SeededRandom(seed);
        _indexes = new RandomIndexes(new SeededRandom(~seed));
        _primary = _family.Add(7001, Settings(IsCluster));
        _reloaded = _family.Add(7003, Settings(isCluster: false));
        _replica = IsCluster ? AddClusterReplica() : _family.Add(7002, Settings(isCluster: false));
        if (!IsCluster) _family.Follow(_replica, _primary);
        _writes = new RandomWrites(_random, Net, _primary, _family.Add(7004).Port);
    }

    /// <summary>The commands that have succeeded on the primary.</summary>
    public IEnumerable<CommandRow> Succeeded =>
        CommandTable.AllRows().Where(row =>
            _primary.Node.State.Statistics.ByCommand[row.Id] is var counted && counted.Calls > counted.Failed);

    /// <summary>How many keys and hash fields have expired on the primary.</summary>
    public (long Keys, long Fields) Expired => (_primary.Node.State.Statistics.ExpiredKeys, _primary.Node.Serving.Services.ExpiredFields);

    private NodeNet Net => _family.Net;

    private bool Rewrites => (_seed & 1) != 0;

    private bool IsCluster => _seed % 3 == 0;

    /// <summary>Fails at the first difference, with the calls that have led to it.</summary>
    public void Run()
    {
        for (int round = 1; round <= Rounds; round++)
        {
            _primary.Node.Serving.Cron.Expires = _random.Percent(50);
            int disturbed = _random.Below(StepsPerRound);
            for (int step = 0; step < StepsPerRound; step++)
            {
                if (step == disturbed) Disturb();
                _writes.Step();
            }

            if (!IsCluster) _indexes.Change(_writes);
            _writes.RestoreInParts();
            Settle();
            ShadowKeys.Check(_primary.Node.State.Databases);
            ShadowKeys.Check(_replica.Node.State.Databases);
            Dictionary<string, string> expected = ObservedState.Of(_primary);
            Compare(expected, _replica, "the replica");
            if (round % RoundsPerReload != 0) continue;
            Compare(expected, Reload(_primary), "the primary's append-only file");
            Compare(expected, Reload(_replica), "the replica's append-only file");
        }
    }

    // Each node has limits of its own, so that the same value has different encodings.
    private Action<NodeOptions> Settings(bool isCluster)
    {
        int limit = _random.Pick(0, 3, 128), nodeEntries = _random.Pick(2, 5, 100);
        return options =>
        {
            (options.AppendOnly, options.AppendRdbPreamble) = (true, (_seed & 2) != 0);
            (options.ClusterEnabled, options.ClusterRequireFullCoverage) = (isCluster, false);
            options.Databases = options.ClusterDatabases = ObservedState.DatabaseCount;
            options.HashMaxListpackEntries = options.ZsetMaxListpackEntries = limit;
            options.SetMaxListpackEntries = options.SetMaxIntsetEntries = limit;
            (options.ListMaxListpackSize, options.StreamNodeMaxEntries) = (Math.Max(1, limit), nodeEntries);
            // Version 10 does not store whether a consumer has been active.
            options.RdbVersion = 11;
            options.DisklessSyncDelaySeconds = 0;
        };
    }

    // Slot 0 has no owner, so that TRIMSLOTS is accepted.
    private NetHost AddClusterReplica()
    {
        Net.Run(100);
        Assert.Equal("+OK\r\n", _family.Run(_primary, "CLUSTER ADDSLOTSRANGE 1 16383"));
        return NetScene.AddReplica(Net, _primary, 7002, Settings(isCluster: true));
    }

    private void Disturb()
    {
        int kind = _random.Below(10);
        if (kind < 3) _replica.ReceivesAtMs = Math.Max(_replica.ReceivesAtMs, Net.NowMs) + _random.Below(200);
        else if (kind < 6 && Rewrites) _family.Run(kind == 5 ? _replica : _primary, "BGREWRITEAOF");
        else if (kind is 6 or 7)
        {
            // A full copy makes the replica rewrite its file.
            if (kind == 7 && Rewrites) _primary.Node.Replication.ChangeHistory();
            _family.Run(_replica, "CLIENT KILL TYPE master");
        }
        else if (kind == 8 && Rewrites && _replica.Node.Replication.Replica.IsLinkUp) RestartReplica();
        else if (kind == 9) _writes.Evict();
    }

    private void RestartReplica()
    {
        AssertNoFailure(_replica, "the replica");
        if (!IsCluster) _replica.Change = options => options.ReplicaOf = ReplicaSource.To("127.0.0.1", _primary.Port);
        // SHUTDOWN is refused while the first file after a full copy is written.
        _family.Reboot(_replica, orderly: _random.Percent(50) && !_replica.Node.Storage.Aof.LacksBase);
    }

    // Nothing changes on the primary from here on, and everything arrives.
    private void Settle()
    {
        _writes.Finish();
        _primary.Node.Serving.Cron.Expires = false;
        bool isLevel = Net.RunUntil(() => _replica.Node.State.Statistics.UnexpectedErrorReplies > 0 || IsLevel(), 20_000) >= 0;
        Net.Run(5);
        AssertNoFailure(_replica, "the replica");
        Assert.True(isLevel, $"Seed {_seed}: the replica does not catch up.\n{string.Join('\n', _replica.Lines.TakeLast(10))}");
    }

    private bool IsLevel() => _replica.Node.Replication.Replica is { IsLinkUp: true, Stream.IsCatchingUp: false }
        && _replica.Node.Replication.Offset == _primary.Node.Replication.Offset
        && _replica.Node.Storage.Aof is { IsRewriting: false, IsComplete: true } && !_primary.Node.Storage.Aof.IsRewriting;

    private NetHost Reload(NetHost source)
    {
        _reloaded.Kill();
        _reloaded.Disk.Clear();
        foreach ((string path, byte[] bytes) in source.Disk) _reloaded.Disk[path] = bytes;
        _reloaded.Boot();
        _reloaded.Node.Serving.Cron.Expires = false;
        Assert.True(Net.RunUntil(() => _reloaded.IsUp && _reloaded.Node.Storage.Persistence.IsReady, 1_000) >= 0,
            $"Seed {_seed}: the file is not loaded.\n{string.Join('\n', _reloaded.Lines.TakeLast(10))}");
        return _reloaded;
    }

    private void AssertNoFailure(NetHost host, string name)
    {
        if (host.Node.State.Statistics.UnexpectedErrorReplies == 0) return;
        string line = host.Lines.First(static line => line.Contains("CRITICAL", StringComparison.Ordinal));
        Assert.Fail($"Seed {_seed}: a command has failed in {name}.\n{line}\n{Calls(static _ => true)}");
    }

    private void Compare(Dictionary<string, string> expected, NetHost host, string name)
    {
        AssertNoFailure(host, name);
        Dictionary<string, string> actual = ObservedState.Of(host);
        foreach (string item in expected.Keys.Union(actual.Keys))
        {
            string ours = expected.GetValueOrDefault(item, "missing"), theirs = actual.GetValueOrDefault(item, "missing");
            if (ours == theirs) continue;
            string key = item[(item.IndexOf(' ', StringComparison.Ordinal) + 1)..];
            Assert.Fail($"Seed {_seed}: '{item}' differs in {name}.\n{Difference(ours, theirs)}\n"
                + Calls(call => call.Contains(key) || ConcernAll.Contains(call[0]) || (item[0] == 'l' && call[0] == "FUNCTION")));
        }
    }

    private static string Difference(string ours, string theirs)
    {
        int from = Math.Max(0, ours.AsSpan().CommonPrefixLength(theirs) - 200);
        return $"primary: {Shown(ours[from..], 400)}\ncopy:    {Shown(theirs[from..], 400)}";
    }

    private string Calls(Func<string[], bool> concerns) => "The last calls that concern it, with their times and replies:\n"
        + string.Join('\n', _writes.History.Where(call => concerns(call.Arguments)).TakeLast(ShownCalls).Select(static call =>
            $"{call.TimeMs} {string.Join(' ', call.Arguments.Select(static argument => Shown(argument, 40)))} => {Shown(call.Reply, 80)}"));

    private static string Shown(string text, int length) => text.Length == 0 ? "\"\""
        : string.Concat(text.Replace("\r\n", " ").Take(length).Select(static c => c is >= ' ' and <= '~' ? $"{c}" : $"\\x{(int)c:x2}"));
}
