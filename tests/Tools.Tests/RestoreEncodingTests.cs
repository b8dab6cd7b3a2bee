using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>Restores of 40 sets that need 160 KB as intsets, and some megabytes as hash tables.</summary>
public sealed class RestoreEncodingTests
{
    private const string Option = "set-max-intset-entries";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_encodings_of_a_backup_are_in_force_before_its_first_key(bool areShared) => Play(scene =>
    {
        string folder = BackUpAndFlush(scene);
        Ask(scene.Nodes[0].Endpoint, $"CONFIG SET {Option} 512");
        if (!areShared) Finish(scene.Start($"shared-settings {scene.Nodes[0]} off"));
        string restore = $"restore {scene.Nodes[0]} {folder} --cluster-with-settings";
        Assert.Contains($"{Option} 4000", Finish(scene.Start($"{restore} --cluster-dry-run")));
        Assert.Equal($"{Option} 512", Ask(scene.Nodes[0].Endpoint, $"CONFIG GET {Option}"));
        Finish(scene.Start(restore));
        AssertIntsets(scene);
    });

    // A temporary server with the default would make hash tables of them, and MEMORY USAGE there would say that they do not fit.
    [Fact]
    public void A_backup_is_weighed_in_the_encodings_of_the_cluster() => Play(static scene =>
    {
        string folder = BackUpAndFlush(scene);
        long usedBytes = scene.Nodes.Max(static node => InfoText.Number(Ask(node.Endpoint, "INFO memory"), "used_memory"));
        Ask(scene.Nodes[0].Endpoint, $"CONFIG SET maxmemory {usedBytes + 8_000_000} maxmemory-policy allkeys-lru");
        Finish(scene.Start($"restore {scene.Nodes[0]} {folder} --cluster-only-missing"));
        AssertIntsets(scene);
    });

    private static string BackUpAndFlush(ImportScene scene)
    {
        string folder = Path.Combine(scene.Folder, "backup");
        Finish(scene.Start($"shared-settings {scene.Nodes[0]} on"));
        Ask(scene.Nodes[0].Endpoint, $"CONFIG SET {Option} 4000");
        string members = string.Join(' ', Enumerable.Range(1, 2000));
        Ask(scene.Cluster, [.. Enumerable.Range(1, 40).Select(key => $"SADD {key} {members}")]);
        Finish(scene.Start($"backup {scene.Nodes[0]} {folder} --cluster-with-settings"));
        Ask(scene.Cluster, "FLUSHALL SYNC");
        return folder;
    }

    private static void AssertIntsets(ImportScene scene) =>
        Assert.All(Enumerable.Range(1, 40), key => Assert.Equal("intset", Ask(scene.Cluster, $"OBJECT ENCODING {key}")));
}
