using System;
using Xunit;

namespace Hexad.Guide;

/// <summary>HEXAD_RESTORE_MB is the size of the values, 1000 by default. The machine needs about six times that as memory.</summary>
public sealed class LargeRestoreTests : MachinesScene
{
    private const string Flushed = """
        hexad create --dir 1 --address 127.0.0.1 --node-memory $((2 * megabytes + 100))mb
        for n in 2 3; do hexad join "$(hexad token --dir 1)" --dir $n --address 127.0.0.$n; done
        export HEXAD_DIR=$PWD/1
        hexad status --wait 300
        for n in 1 2 3; do
            if HEXAD_DIR=$n hexad cli -p 6380 info replication | grep role:master; then primary=$n; else HEXAD_DIR=$PWD/$n; fi
        done
        count=$((1000 * megabytes))
        head -c $((750 * count)) /dev/urandom | base64 -w 1000 > values
        awk '{ printf "SET key:%d %s\r\n", NR, $0 }' values | hexad cli --pipe
        hexad backup history
        hexad status --wait 600
        hexad cli -e flushall
        await sh -c "hexad backup --list | grep 'Their flushes'"

        # The worker is suspended during each fault, so that a small restore cannot end before it.
        hold_above() {
            hexad cli -r -1 -i 0.005 dbsize | (set +x; while read -r keys && [ "$keys" -le $1 ]; do :; done; kill -STOP $worker)
            held=$(hexad cli dbsize)
            test $held -lt $count
        }
        find_worker() { worker=$(grep -l 'operatio[n]:' /proc/[0-9]*/cmdline | cut -d / -f 3); test -n "$worker"; }
        """;

    private const string AllAreBack = """
        test $(hexad cli dbsize) = $count
        seq $count | sed 's/^/key:/' | xargs -n 500 echo MGET | hexad cli | cmp - values
        """;

    private protected override int LimitMs => 1_800_000;

    private static string Size => $"megabytes={Environment.GetEnvironmentVariable("HEXAD_RESTORE_MB") ?? "1000"}";

    [Fact, Trait("stage", "soak")]
    [Trait("length", "long")]
    public void A_merge_whose_worker_is_killed_near_its_end_repeats_at_most_one_part() => Run(Await, Size, Flushed, """
        HEXAD_RESTORE_PART_BYTES=$((50000 * megabytes)) hexad restore --before-flush --merge > said &
        verb=$!
        await find_worker
        hold_above $((count * 9 / 10))
        kill -9 $worker
        wait $verb
        grep 'continues after the last part' said
        # A key that comes again is compared with DUMP. A part has less than a twentieth.
        repeated=$(HEXAD_DIR=$primary hexad cli -p 6380 info commandstats | sed -n 's/^cmdstat_dump:calls=\([0-9]*\).*/\1/p')
        test ${repeated:-0} -le $((count / 20))
        """, AllAreBack);

    [Fact, Trait("stage", "soak")]
    [Trait("length", "long")]
    public void A_restore_outlasts_a_failover_and_a_rotation_with_equal_data() => Run(Await, Size, Flushed, """
        HEXAD_RESTORE_PART_BYTES=$((100000 * megabytes)) hexad restore --before-flush &
        verb=$!
        await find_worker
        hold_above $((count / 10))
        kill -9 $(cat $primary/pid)
        hexad cli --wait 60 --wait-for 0 del absent
        kill -CONT $worker
        hold_above $((held + count / 5))
        hexad rotate secrets
        kill -CONT $worker
        wait $verb
        """, AllAreBack, """
        hexad service start --dir $primary
        hexad status --wait 600     # prints OK
        """);
}
