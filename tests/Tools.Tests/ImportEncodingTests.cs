using System;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>Imports from a source whose values fit only in its own encodings.</summary>
[Trait("length", "long")]
public sealed class ImportEncodingTests
{
    private const string Sets = "set-max-intset-entries 4000", FillSet = "redis.call('sadd',k,i)";
    private const string Padding = "string.rep('x',1000)";

    private static readonly string[] Limits =
    [
        "hash-max-listpack-entries 4000", "hash-max-listpack-value 100", "list-compress-depth 1", "list-max-listpack-size -3", Sets,
        "set-max-listpack-entries 4000", "set-max-listpack-value 100", "zset-max-listpack-entries 4000", "zset-max-listpack-value 100",
        "hll-sparse-max-bytes 100", "stream-node-max-bytes 100", "stream-node-max-entries 5", "ts-chunk-size-bytes 128",
        "ts-encoding uncompressed",
    ];

    [Theory]
    [InlineData(Sets, FillSet, 2000, 20)]
    [InlineData("hash-max-listpack-entries 4000", "redis.call('hset',k,i,1)", 1000, 40)]
    [InlineData("zset-max-listpack-entries 4000", "redis.call('zadd',k,-i,i)", 600, 30)]
    [InlineData("list-compress-depth 1", $"redis.call('rpush',k,{Padding})", 200, 10)]
    public void The_estimate_has_the_encodings_of_the_cluster(string option, string write, int count, int keyCount) => Play(scene =>
    {
        Fill(scene, option, write, count, keyCount);
        Limit(scene, 500_000);
        foreach (string way in (string[])["--cluster-follow", "--cluster-copy"])
        {
            Assert.Matches("does not fit.*add --cluster-with-settings", Finish(scene.Import($"{way} --cluster-dry-run")));
            Assert.Contains("The data fits", Finish(scene.Import($"{way} --cluster-dry-run --cluster-with-settings")));
        }

        Assert.NotEqual(option, Ask(scene.Nodes[0].Endpoint, $"CONFIG GET {option.Split(' ')[0]}"));
    }, isSingleShard: true, replicas: 2);

    [Theory]
    [InlineData("--cluster-follow", false)]
    [InlineData("--cluster-follow", true)]
    [InlineData("--cluster-copy", false)]
    [InlineData("--cluster-copy", true)]
    public void With_settings_every_node_has_the_encodings_before_the_first_key(string way, bool areShared) => Play(scene =>
    {
        if (areShared) Finish(scene.Start($"shared-settings {scene.Nodes[0]} on"));
        Fill(scene, string.Join(' ', Limits), FillSet, count: 600, keyCount: 12);
        ITool import = scene.Import($"{way} --cluster-with-settings");
        if (way == "--cluster-copy") Finish(import);
        else scene.Until(() => import.Output.Contains(">>> Following"));
        Assert.All(Enumerable.Range(1, 12), key => Assert.Equal("intset", Ask(scene.Cluster, $"OBJECT ENCODING {key}")));
        foreach (Machine node in scene.Nodes)
            Assert.Equal(Limits, Limits.Select(limit => Ask(node.Endpoint, $"CONFIG GET {limit.Split(' ')[0]}")));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_dump_or_a_source_that_hides_its_options_is_measured_and_the_advice_makes_it_fit(bool isDump) => Play(scene =>
    {
        scene.Source = scene.Add($"{Sets}\nrename-command CONFIG \"\"");
        Ambient.Sleep(100);
        Fill(scene, options: null, FillSet, count: 2000, keyCount: 40);
        string import = $"import {scene.Cluster} --cluster-from {scene.Source} --cluster-copy";
        if (isDump)
        {
            string dump = Path.Combine(scene.Folder, "dump.rdb");
            Finish(scene.Start($"{import} --cluster-force"));
            Finish(scene.Start($"export {scene.Cluster} {dump}"));
            Ask(scene.Cluster, "FLUSHALL SYNC");
            import = $"import {scene.Cluster} --cluster-from {dump} --cluster-follow";
        }

        Limit(scene, 1_000_000);
        Assert.Matches("does not fit.*set-max-intset-entries.*CONFIG SET", Finish(scene.Start(import), exitCode: 1));
        foreach (Machine node in scene.Nodes) Ask(node.Endpoint, $"CONFIG SET {Sets}");
        Assert.Contains("The data fits", Finish(scene.Start(import)));
        Assert.Equal("intset", Ask(scene.Cluster, "OBJECT ENCODING 1"));
    }, isSingleShard: true, replicas: 2);

    [Fact]
    public void A_compact_value_that_is_too_large_to_measure_is_a_doubt_if_it_could_fill_its_shard() => Play(static scene =>
    {
        Fill(scene, "set-max-intset-entries 400000", "redis.call('sadd',k,2^40+i)", count: 140_000, keyCount: 1);
        Limit(scene, 3_000_000);
        Assert.Matches("Unknown: whether the data fits.*could not be measured.*add --cluster-with-settings",
            Finish(scene.Import("--cluster-follow --cluster-dry-run")));
        Limit(scene, 100_000_000);
        Assert.DoesNotContain("whether the data fits", Finish(scene.Import("--cluster-follow --cluster-dry-run")));
    });

    [Fact]
    public void Each_shard_is_estimated_with_its_own_options() => Play(static scene =>
    {
        Fill(scene, Sets, FillSet, count: 2000, keyCount: 40);
        Limit(scene, 300_000);
        foreach (Machine node in scene.Nodes[1..]) Ask(node.Endpoint, $"CONFIG SET {Sets}");
        string report = Finish(scene.Import("--cluster-follow --cluster-dry-run"));
        Assert.True((report.Split("does not fit").Length - 1, report.Split("The data fits").Length - 1) == (1, 2), report);
    });

    private static void Fill(ImportScene scene, string? options, string write, int count, int keyCount)
    {
        if (options is not null) scene.Write($"CONFIG SET {options}");
        scene.Write($"EVAL for\tk=1,{keyCount}\tdo\tfor\ti=1,{count}\tdo\t{write}end\tend 0");
    }

    private static void Limit(ImportScene scene, long freeBytes) => Array.ForEach(scene.Nodes, node =>
    {
        string info = Ask(node.Endpoint, "INFO memory");
        long usedBytes = InfoText.Number(info, "used_memory") - InfoText.Number(info, "mem_not_counted_for_evict");
        Assert.Equal("OK", Ask(node.Endpoint, $"CONFIG SET maxmemory {usedBytes + freeBytes}"));
    });
}
