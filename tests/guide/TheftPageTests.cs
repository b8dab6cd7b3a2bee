using Xunit;

namespace Hexad.Guide;

public sealed class TheftPageTests : MachinesScene
{
    private const string Intrusion = """
        refused() { text=$1; shift; if "$@" > said 2>&1; then cat said; exit 1; fi; cat said; grep -q -e "$text" said; }
        hexad backup s3://backups/shop --dir c
        hexad init --standby-of "$(hexad token)" --dir x --address 127.0.1.1
        for n in 2 3; do hexad join "$(hexad token --dir x)" --dir x$n --address 127.0.1.$n; done
        mkdir copy
        cp -r c/secrets c/ca.crt c/cluster-ca.crt c/machine.* copy
        token=$(hexad token --dir copy)
        hexad join "$token" --dir d --address 127.0.0.4
        stolen() { hexad cli -e --tls --insecure --user hexad --pass "$(cat copy/secrets/node-password)" "$@"; }
        for host in 127.0.0.2 127.0.1.2; do
            stolen -h $host acl setuser intruder on '>intruder' '~*' '&*' +@all
            stolen -h $host -p 6380 monitor > read-monitor-$host 2>&1 &
            stolen -h $host psubscribe '*' > read-messages-$host 2>&1 &
            stolen -h $host -r -1 -i 1 get news > read-keys-$host 2>&1 &
        done
        stolen -h 127.0.0.2 --changes > read-changes 2>&1 &
        announce() { for dir in a x; do HEXAD_DIR=$dir hexad cli publish news $1; done; hexad cli --wait 60 set news $1; }
        for file in read-*; do until grep -q public $file; do announce public; sleep 0.5; done; done
        hexad status --wait 120     # prints OK
        kill -9 "$(cat c/pid)"
        """;

    private const string Checks = """
        announce private
        HEXAD_DIR=x hexad cli --wait 60 --wait-for private get news
        for host in 127.0.0.2 127.0.1.2; do
            refused WRONGPASS stolen -h $host get news
            refused WRONGPASS hexad cli -e --tls --insecure -h $host --pass "$(cat copy/secrets/password)" get news
            refused WRONGPASS hexad cli -e --tls --insecure -h $host --user intruder --pass intruder get news
            refused verify hexad cli --tls --cacert copy/ca.crt -h $host ping
        done
        refused 'hexad join' hexad join "$token" --dir e --address 127.0.0.5
        hexad join "$(hexad token)" --dir e --address 127.0.0.5
        until refused '^1 problem' hexad status; do sleep 1; done
        grep "bucket's login from before the theft" said
        hexad cli flushall
        refused key hexad restore --before-flush --key-file copy/secrets/backup.key
        hexad restore --before-flush
        hexad cli exists alice bob news     # prints 3
        if grep -r private read-* d/node-1/appendonlydir; then exit 1; fi
        """;

    [Fact]
    [Trait("length", "long")]
    public void Nothing_that_a_copied_directory_has_opened_or_added_reads_anything_afterwards() =>
        Run([ObjectStoragePageTests.StartBucket(), .. ThreeMachines, Intrusion, .. Commands(Read("docs/operations/theft.md")), Checks]);
}
