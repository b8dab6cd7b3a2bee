using System.Threading;
using System.Threading.Tasks;
using Hexad.Processes;
using Medallion.Threading.Redis;
using StackExchange.Redis;
using Xunit;

namespace Hexad.Compat.Tests.Libraries;

/// <summary>Locks and rate limiters whose scripts declare keys of several slots, which no key group has.</summary>
public sealed class CopiedScriptTests(GroupedShards shards) : IClassFixture<GroupedShards>
{
    private const int NotInstalled = 77;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("redlock")]
    [InlineData("bottleneck")]
    public void A_library_of_node_works_with_its_default_settings(string library)
    {
        Assert.True(shards.Started.Code == 0, $"{shards.Started}");
        Assert.SkipUnless(Shell.Run("/bin/sh", ["-c", "command -v node"]).Code == 0, "There is no node here");
        Outcome outcome =
            Shell.Run("node", [SourceTree.PathTo("tests/tools/Applications/copied_scripts.js"), library, $"{shards.PrimaryPort}"]);
        Assert.SkipWhen(outcome.Code == NotInstalled, outcome.Output);
        Assert.True(outcome.Code == 0, $"{outcome}");
    }

    [Fact]
    public async Task DistributedLock_needs_no_hash_tag_for_readers_and_writers()
    {
        Assert.True(shards.Started.Code == 0, $"{shards.Started}");
        await using ConnectionMultiplexer client = await ConnectionMultiplexer.ConnectAsync(
            $"127.0.0.1:{shards.PrimaryPort},connectTimeout={Patience.UsualMs},asyncTimeout={Patience.UsualMs}");
        var shared = new RedisDistributedReaderWriterLock("shared", client.GetDatabase());
        await using (await shared.AcquireReadLockAsync(cancellationToken: Token))
        {
            await using RedisDistributedReaderWriterLockHandle? reader = await shared.TryAcquireReadLockAsync(cancellationToken: Token);
            Assert.NotNull(reader);
            Assert.Null(await shared.TryAcquireWriteLockAsync(cancellationToken: Token));
        }

        await using (await shared.AcquireWriteLockAsync(cancellationToken: Token))
            Assert.Null(await shared.TryAcquireReadLockAsync(cancellationToken: Token));
    }
}
