using Xunit;

namespace Hexad.Guide;

/// <summary>Plays the pages on backups, machines and secrets, on the cluster of the setup.</summary>
public sealed class MachinePagesTests : MachinesScene
{
    private const string Refused = """
        refused() { text=$1; shift; if "$@" > said 2>&1; then cat said; exit 1; fi; cat said; grep -q -e "$text" said; }
        """;

    [Fact]
    [Trait("length", "long")]
    public void Machines_and_secrets_are_replaced_while_the_backup_goes_on() => Run(
    [
        Refused, .. ThreeMachines, .. Commands(Read("docs/operations/backups.md")),
        """
        refused 'fewer than 3' hexad drain 127.0.0.2
        refused 'backup is written on' hexad drain 127.0.0.1
        refused 'must be outside' hexad backup a/inside
        """,
        .. Commands(Read("docs/operations/growing.md")), .. Commands(Read("docs/operations/machines.md"))[..^1],
        .. Commands(Read("docs/operations/lost-machines.md")), Commands(Read("docs/operations/machines.md"))[^1],
        """
        timeout 120 hexad service run --dir c
        if grep -rl -e 'PRIVATE KEY' -e "$(cat a/secrets/node-password)" -e "$(cat a/secrets/password)" c d; then exit 1; fi
        cp a/ca.crt old.crt
        hexad cli -p 6380 info server | grep run_id > run
        """,
        .. Commands(Read("docs/operations/secrets.md")),
        """
        refused 'verify' hexad cli --tls --cacert old.crt -h 127.0.0.6 ping
        hexad cli -p 6380 info server | grep run_id | cmp - run
        hexad cli set late written
        hexad cli flushall
        hexad restore --before-flush
        hexad cli exists alice bob price late     # prints 4
        hexad status --wait 60     # prints OK
        hexad cli -p 6380 cluster facts amend set manager-backup nonsense
        refused 'is damaged' hexad backup history
        hexad cli -p 6380 cluster facts amend del manager-backup
        hexad backup history
        hexad backup off
        """,
    ]);

    [Fact]
    [Trait("length", "long")]
    public void Another_machine_takes_the_bucket_over_and_a_new_cluster_restores_from_both() => Run(
        Refused, ObjectStoragePageTests.StartBucket(), """
        join() { for n in 2 3; do hexad join "$(hexad token --dir $1)" --dir $1$n --address 127.0.0.$n; done; }
        refused Signature env AWS_SECRET_ACCESS_KEY=wrong hexad init --dir a --address 127.0.0.1 --backup s3://backups/shop
        test ! -e a
        hexad init --dir a --address 127.0.0.1 --lost-after 2s --backup s3://backups/shop | grep backup.key
        refused 'waits for' hexad status --dir a
        (unset AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_ENDPOINT_URL; join a)
        export HEXAD_DIR=a2
        hexad status --wait 120     # prints OK
        hexad cli acl setuser shop on '>shop-password' '~*' +@all
        hexad cli set price 10
        hexad cli flushall
        until hexad backup --list | grep 'Their flushes'; do sleep 0.5; done
        hexad restore --before-flush
        kill -9 "$(cat a/pid)"
        refused 'machine 127.0.0.1 does not respond' hexad status
        hexad cli -p 6380 --wait 120 --wait-for name=hexad-backup:own:2 info facts
        hexad cli --wait 60 set price 20
        until hexad status | grep 'written by 127.0.0.[23], restores until'; do sleep 0.5; done
        until hexad cli --cluster readers | grep -c '^backup' | grep -x 1; do sleep 0.5; done
        until hexad restore --pattern price --dry-run | grep '1 are equal'; do sleep 1; done

        cp a2/secrets/backup.key .
        kill -9 "$(cat a2/pid)" "$(cat a3/pid)"
        refused 'service start' hexad status
        hexad init --dir b --address 127.0.0.1 --node-memory 100mb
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
