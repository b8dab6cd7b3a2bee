using Xunit;

namespace Hexad.Guide;

public sealed class BucketTakeoverTests : MachinesScene
{
    [Fact, Trait("stage", "soak")]
    [Trait("length", "long")]
    public void Another_machine_takes_the_bucket_over_and_a_new_cluster_restores_from_both() => Run(
        Refused, Await, ObjectStoragePageTests.StartBucket(), """
        join() { for n in 2 3; do hexad join "$(hexad token --dir $1)" --dir $1$n --address 127.0.0.$n; done; }
        crash() { kill -9 "$@"; for pid; do await test ! -e /proc/$pid; done; }
        refused Signature env AWS_SECRET_ACCESS_KEY=wrong hexad create --dir a --address 127.0.0.1 --backup s3://backups/shop
        test ! -e a
        hexad create --sharded --replicas 1 --dir a --address 127.0.0.1 --lost-after 2s --backup s3://backups/shop | grep backup.key
        refused 'waits for' hexad status --dir a
        (unset AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_ENDPOINT_URL; join a)
        export HEXAD_DIR=a2
        hexad status --wait 120     # prints OK
        hexad cli acl setuser shop on '>shop-password' '~*' +@all
        hexad cli set price 10
        hexad cli flushall
        await sh -c "hexad backup --list | grep 'Their flushes'"
        hexad restore --before-flush
        crash $(cat a/pid)
        refused 'machine 127.0.0.1 does not respond' hexad status
        hexad cli -p 6380 --wait 120 --wait-for name=hexad-backup:own:2 info facts
        hexad cli --wait 60 --wait-for OK set price 20
        await sh -c "hexad status | grep 'written by 127.0.0.[23], latest restore point'"
        await sh -c "hexad cli --cluster readers | grep -c '^backup' | grep -x 1"
        await sh -c "hexad restore --pattern price --dry-run | grep '1 are equal'"

        cp a2/secrets/backup.key .
        crash $(cat a2/pid) $(cat a3/pid)
        refused 'service start' hexad status
        hexad create --sharded --replicas 1 --dir b --address 127.0.0.1 --node-memory 100mb
        join b
        export HEXAD_DIR=b
        refused key-file hexad restore s3://backups/shop
        hexad restore s3://backups/shop --key-file backup.key --with-settings > said
        test "$(grep -c 'has a gap' said)" = 0
        hexad cli --user shop --pass shop-password get price     # prints 20
        hexad restore s3://backups/shop --key-file backup.key --before-flush --pattern price --yes
        hexad cli --pass "$(cat b/secrets/password)" get price     # prints 10
        hexad cli config get maxmemory     # prints 104857600
        """);
}
