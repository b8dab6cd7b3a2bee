using System.IO;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

public sealed class TotalLossTests : MachinesScene
{
    // The backup begins after the waiting jobs, so the bucket has them when that command returns.
    private const string Disaster = """
        hexad cli --cluster key-groups 127.0.0.1:6380 add mail=mail:
        url="rediss://default:$(cat a/secrets/password)@127.0.0.2:6379"
        cp a/ca.crt old-ca.crt
        node "$application" run "$url" old-ca.crt > application.log 2>&1 &
        running=$!
        await_job() { rm -f rounds; until grep -qs '^20 letters' rounds; do kill -0 $running; sleep 0.5; done; }
        await_job
        hexad backup s3://backups/shop
        cp a/secrets/backup.key .
        await_job
        services=$(for dir in a b c; do cat $dir/pid; echo; done)
        kill -9 $services $(for pid in $services; do cat /proc/$pid/task/*/children; done)
        for pid in $services; do while kill -0 $pid 2> /dev/null; do sleep 0.2; done; done
        rm -r a b c
        """;

    private const string Checks = """
        node "$application" finish "$url" old-ca.crt     # prints 20 jobs, 20 letters
        await_job
        hexad cli get alice     # prints 100
        hexad status --wait 120 > said
        grep 'hexad backup s3://backups/shop' said
        """;

    [Theory]
    [Trait("length", "long")]
    [InlineData(true)]
    [InlineData(false)]
    public void Three_commands_later_applications_run_with_their_old_URL_and_authority(bool isSingleShard)
    {
        string folder = SourceTree.PathTo("tests/tools/Applications");
        Assert.SkipUnless(Directory.Exists($"{folder}/node_modules/bullmq"), "There is no BullMQ here (run scripts/prepare test)");
        Run([
            ObjectStoragePageTests.StartBucket(), .. isSingleShard ? ThreeMachines : ThreeShardedMachines,
            $"application='{folder}/total_loss.js'", Disaster, .. Commands(Read("docs/operations/total-loss.md")), Checks,
            $"grep 'single-shard {(isSingleShard ? "yes" : "no")}' c/machine.conf",
        ]);
    }
}
