using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using System.Threading.Tasks;
using Hexad.Backup;
using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>The data before a flush of three shards whose clocks are apart, while clients write new keys.</summary>
[Trait("length", "long")]
public sealed class ShardedFlushTests(ITestOutputHelper output)
{
    private const int MaxSkewMs = 2000;

    [Theory]
    [InlineData(null)]
    [InlineData(700)]
    public void A_restore_has_exactly_what_the_flush_has_deleted(int? msBetweenShards) => Play(scene =>
    {
        var load = new FlushedLoad(scene, snapshotEvery: "1s");
        Machine target = scene.Add("cluster-enabled yes");
        Ambient.Sleep(500);
        Ask(target.Endpoint, "CLUSTER ADDSLOTSRANGE 0 16383");
        scene.Until(() => Ask(target.Endpoint, "EXISTS any") == "0");
        // Transactions with the shard whose clock is ahead would bring the stamps of the others close to its own.
        Outcome flush = load.Flush(first: 0, msBetweenShards, transactionTags: "bc", stepped: 2, stepMs: MaxSkewMs);
        load.StopBackup();

        (HashSet<string> keys, string printed) = Restore("--cluster-before-flush");
        Assert.Empty(flush.Acknowledged.Except(keys));
        Assert.Equal(flush.Deleted.Order(), keys.Order());
        string position = Regex.Match(printed, @"which is position (\d+-\d+)").Groups[1].Value;
        Assert.Equal(flush.Deleted.Order(), Restore($"--cluster-until {position}").Keys.Order());
        string beyondBackup = $"restore {target} {load.Folder} --cluster-until {position.Split('-')[0]}-16383999000000";
        Assert.Contains("does not cover", Finish(scene.Start(beyondBackup), exitCode: 1));
        if (msBetweenShards is null) return;

        Assert.True(FlushedLoad.HasHalfTransaction(keys));
        string advised = Regex.Match(printed, @"(--cluster-until \S+) has each transaction whole").Groups[1].Value;
        Assert.False(FlushedLoad.HasHalfTransaction(Restore(advised).Keys));

        (HashSet<string> Keys, string Printed) Restore(string options)
        {
            Ask(target.Endpoint, "FLUSHALL");
            string text = Finish(scene.Start($"restore {target} {load.Folder} {options}"));
            return (FlushedLoad.KeysOf(target.Endpoint), text);
        }
    });

    [Fact, Trait("stage", "soak")]
    public void Each_of_200_flushes_is_preceded_by_all_writes_that_were_acknowledged_before_it() => Play(scene =>
    {
        var load = new FlushedLoad(scene, snapshotEvery: "1d");
        var dice = new Dice(StorySeed.Of(1));
        int[] clocksMs = new int[scene.Nodes.Length];
        List<Outcome> flushes = [];
        while (flushes.Count < 200)
        {
            // The clock that is furthest behind passes the next one. A step back would leave its stamps where they are.
            int last = Array.IndexOf(clocksMs, clocksMs.Min());
            int stepMs = clocksMs.Order().ElementAt(1) + dice.Below(MaxSkewMs + 1) - clocksMs[last];
            clocksMs[last] += stepMs;
            flushes.Add(load.Flush(dice.Below(3), dice.Of<int?>(null, null, 0, 5), dice.Of("", "bc", "abc"), last, stepMs));
        }

        load.StopBackup();
        Check(new HistoryFolder(load.Folder), flushes);
    });

    // A flush deletes the keys between the cut of the one before and its own, so one pass over the changes serves for all.
    private void Check(HistoryFolder history, List<Outcome> flushes)
    {
        HistoryIndex index = history.ReadIndex();
        HistorySpan span = Assert.Single(index.Spans);
        ReplayEnd[] ends = [.. Flush.Latest(history, index, int.MaxValue, Assert.Fail).AsEnumerable().Reverse()
            .Select(static flush => ReplayEnd.Parse($"{ReplayEnd.Before(flush).Position}")!.Value)];
        Assert.Equal(flushes.Count, ends.Length);
        FlushCut[] cuts = Array.ConvertAll(ends, static end => new FlushCut(end));
        HashSet<string>[] restored = [.. Enumerable.Range(0, ends.Length + 1).Select(static _ => new HashSet<string>())];
        List<(int Flush, long Stamp)> acknowledged = [];
        Dictionary<int, long> firstMixedStamps = [];
        int next = 0;
        foreach (SavedChange change in history.Read(span, span.Snapshots[0].Start, ends[^1].LastStamp))
        {
            while (change.Stamp > ends[next].LastStamp) next++;
            bool isTaken = cuts[next].Takes(change);
            if (change.Kind != ChangeKind.Write) continue;
            string key = Encoding.ASCII.GetString(change.Command).Split("\r\n")[4];
            restored[isTaken ? next : next + 1].Add(key);
            if (flushes[next].Acknowledged.Contains(key)) acknowledged.Add((next, change.Stamp));
            if (cuts[next].MayDivideTransaction) firstMixedStamps.TryAdd(next, change.Stamp);
        }

        foreach ((Outcome flush, HashSet<string> keys) in flushes.Zip(restored))
        {
            Assert.Empty(flush.Acknowledged.Except(keys));
            Assert.Equal(flush.Deleted.Order(), keys.Order());
        }

        int[] dividing = [.. Enumerable.Range(0, ends.Length).Where(i => flushes[i].HasDividedTransaction)];
        Assert.All(dividing, i => Assert.True(cuts[i].MayDivideTransaction));
        int aboveFirst = acknowledged.Count(write => write.Stamp > ends[write.Flush].Stamp);
        int aboveMixed = acknowledged.Count(write => write.Stamp >= firstMixedStamps.GetValueOrDefault(write.Flush, long.MaxValue));
        Assert.True(aboveFirst > 0);
        output.WriteLine($"Of {acknowledged.Count} acknowledged keys, {aboveFirst} were not below the first stamp of their flush, and "
            + $"{aboveMixed} not below the first with writes on both sides. {dividing.Length} flushes have divided a transaction, and "
            + $"{firstMixedStamps.Count} may have. Their stamps were up to {ends.Max(static it => it.LastStamp - it.Stamp - 1)} ms apart.");
    }

    /// <param name="Acknowledged">The keys that were acknowledged since the flush before, and before this one was sent.</param>
    /// <param name="Deleted">All keys that it has deleted.</param>
    /// <param name="HasDividedTransaction">Whether a transaction has both deleted keys and others.</param>
    private sealed record Outcome(HashSet<string> Acknowledged, HashSet<string> Deleted, bool HasDividedTransaction);

    /// <summary>A key is named {TAG}TAGS:NUMBER, and a write sets those of all its tags. The tags b, c and a have one shard each.</summary>
    private sealed class FlushedLoad
    {
        private const string Tags = "bca";
        private const int BeforeMs = 40, AfterMs = 10;

        private readonly ImportScene _scene;
        private readonly ITool _backup;
        private HashSet<string> _present = [];
        private int _writeCount;

        public FlushedLoad(ImportScene scene, string snapshotEvery)
        {
            _scene = scene;
            _backup = scene.Start($"backup {scene.Nodes[0]} {Folder} --cluster-continuous --cluster-snapshot-every {snapshotEvery}");
            scene.Until(() => _backup.Output.Contains("covers the times", StringComparison.Ordinal));
        }

        public string Folder => $"{_scene.Folder}/history";

        public static HashSet<string> KeysOf(Endpoint server) =>
            [.. Ask(server, "KEYS *").Split(' ', StringSplitOptions.RemoveEmptyEntries)];

        public static bool HasHalfTransaction(IEnumerable<string> keys) =>
            keys.CountBy(static key => key[3..]).Any(static write => write.Value != write.Key.IndexOf(':'));

        /// <summary>Steps the clock of one node forward, starts the clients, and flushes.</summary>
        /// <param name="first">The node that gets the flush first.</param>
        /// <param name="msBetweenShards">Null for one call on its port for all shards. Otherwise each node gets its own.</param>
        /// <param name="transactionTags">Those of the clients that write across shards; empty for none.</param>
        /// <param name="stepped">The node whose clock is stepped.</param>
        /// <param name="stepMs">By how much.</param>
        public Outcome Flush(int first, int? msBetweenShards, string transactionTags, int stepped, int stepMs)
        {
            Machine[] nodes = _scene.Nodes;
            // All later stamps are above those of the last flush.
            Ask(nodes[0].Endpoint, $"XREAD STREAMS {InfoText.Field(Ask(nodes[0].Endpoint, "INFO changes"), "changes_stream")} $");
            ((VirtualMachine)nodes[stepped]).Simulated.StepWallClock(1000L * stepMs);
            HashSet<string> written = [];
            bool isOver = false;
            List<Task<bool>> clients = [.. nodes.Select((node, i) => StartClient(node.Endpoint, Tags[i..(i + 1)]))];
            if (transactionTags.Length > 0) clients.AddRange(nodes[..2].Select(node => StartClient(PortOf(node), transactionTags)));
            Ambient.Sleep(BeforeMs);

            Endpoint[] receivers = msBetweenShards is null ? [PortOf(nodes[first])]
                : [.. nodes[first..].Concat(nodes[..first]).Select(static node => node.Endpoint)];
            HashSet<string>? acknowledged = null;
            foreach (Endpoint receiver in receivers)
            {
                using var connection = Connection.Open(receiver);
                acknowledged ??= [.. written];
                Assert.Equal("OK", connection.Call("FLUSHALL").Text);
                Ambient.Sleep(receiver == receivers[^1] ? AfterMs : msBetweenShards ?? 0);
            }

            isOver = true;
            clients.ForEach(static client => Ambient.ResultOf(client));
            HashSet<string> earlier = _present;
            _present = KeysOf(_scene.Cluster);
            return new Outcome(acknowledged!, [.. earlier.Concat(written).Except(_present)], HasHalfTransaction(_present));

            Task<bool> StartClient(Endpoint server, string tags) => Ambient.Start(() =>
            {
                using var connection = Connection.Open(server);
                while (!isOver)
                {
                    int number = ++_writeCount;
                    string[] keys = [.. tags.Select(tag => $"{{{tag}}}{tags}:{number}")];
                    Assert.Equal("OK", connection.Call(["MSET", .. keys.SelectMany(static key => (string[])[key, "1"])]).Text);
                    written.UnionWith(keys);
                }

                return true;
            });
        }

        /// <summary>It catches up first.</summary>
        public void StopBackup()
        {
            _backup.Terminate();
            Finish(_backup);
        }

        private static Endpoint PortOf(Machine node) => new(node.Host, Machine.PrimaryPort);
    }
}
