using System;
using System.Linq;
using Xunit;

namespace Hexad.Guide;

/// <summary>Brings a cluster into the states of docs/recovery.md, does what the page or a tool says, and counts the data.</summary>
public sealed class RecoveryPageTests : PageScene
{
    private const string Page = "docs/recovery.md";

    // The third shard has the slots 10923-16383, on 127.0.0.3-6381 and 127.0.0.1-6381.
    private const string Tools = """
        end() { for node; do pid=$(cat c/$node/*.pid); kill -9 $pid; while [ -e /proc/$pid/fd/0 ]; do sleep 0.05; done; done; }
        begin() { for node; do hexad server c/$node/redis-*.conf --daemonize yes; done; }
        await() { text=$1; shift; until "$@" 2>&1 | grep -q -e "$text"; do sleep 0.1; done; }
        third() { await "durability_state:$2" hexad cli -h 127.0.0.$1 -p 6381 info durability; }
        write() { test "$(seq $1 $2 | sed "s/.*/set k& ${3:-v}/" | hexad cli -c | grep -c '^OK')" = $(($2 - $1 + 1)); }
        count() { seq 1 $1 | sed 's/.*/get k&/' | hexad cli -c | grep -c "^${2:-v}$" || :; }
        """;

    [Fact]
    public void A_stopped_shard_serves_again_and_a_node_with_damaged_records_is_replaced() => Run(Tools, """
        hexad up --durable --detach --dir c
        write 1 100
        end 127.0.0.1-6381
        write 101 300
        end 127.0.0.3-6381
        begin 127.0.0.1-6381
        third 1 stopped
        """, Step("A shard has stopped", 0), """
        test $(count 100) = 100 -a $(count 300) -lt 300
        begin 127.0.0.3-6381
        third 3 in-sync
        mv c/127.0.0.3-6381/kept-*.rdb .
        """, Step("A shard has stopped", 1), """
        test $(count 300) = 300
        old=$(hexad cli -h 127.0.0.2 cluster myid)
        end 127.0.0.2-6379
        echo damage >> c/127.0.0.2-6379/nodes-6379.conf.records
        if hexad server c/127.0.0.2-6379/redis-6379.conf; then exit 1; fi
        mv c/127.0.0.2-6379 aside
        mkdir c/127.0.0.2-6379
        cp aside/redis-6379.conf c/127.0.0.2-6379
        begin 127.0.0.2-6379
        await PONG hexad cli -h 127.0.0.2 ping
        await "do not respond: $old" hexad cli --cluster recover 127.0.0.1:6379
        """, Step("A node's records are damaged", 0).Replace("OLD-ID", "$old", StringComparison.Ordinal), """
        await durability_state:in-sync hexad cli -h 127.0.0.2 info durability
        test $(hexad cli -h 127.0.0.2 dbsize) = $(hexad cli dbsize) -a $(count 300) = 300
        """);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_keys_of_a_lost_shard_come_back_and_no_newer_value_is_overwritten(bool doesItReturn) => Run(Tools, """
        hexad up --durable --detach --dir c
        write 1 300
        mkdir backup
        hexad cli --cluster backup 127.0.0.1:6379 backup
        write 1 300 new
        lost=$(hexad cli -h 127.0.0.3 -p 6381 dbsize)
        end 127.0.0.1-6381 127.0.0.3-6381
        """, !doesItReturn ? Step("A shard is lost", 0) + "test $(count 300) = $lost -a $(count 300 new) = $((300 - lost))" : """
        hexad cli --cluster recover 127.0.0.1:6379 --cluster-yes
        write 1 50 newest
        begin 127.0.0.3-6381 127.0.0.1-6381
        await 'is back' hexad cli --cluster recover 127.0.0.1:6379 --cluster-patience 0
        ln -s c/127.0.0.3-6381/dump.rdb .

        """ + Step("A lost shard is back", 0) + "test $(count 300 newest) = 50 -a $(count 300 new) = 250",
        "hexad cli --cluster recover 127.0.0.1:6379");

    [Fact]
    public void A_full_disk_is_named_and_freeing_it_loses_nothing() => Run(Tools, """
        mkdir c
        mount -t tmpfs -o size=128m none c
        hexad up --durable --nodes 3 --replicas 0 --detach --dir c
        write 1 100
        cat /dev/zero > c/filler || :
        until head -c 4000000 /dev/zero | hexad cli -c -x set large 2>&1 | grep -q -v '^OK\|^->'; do :; done
        await 'cannot store' hexad cli --cluster recover 127.0.0.1:6379 --cluster-patience 0
        rm c/filler
        await 'All shards serve' hexad cli --cluster recover 127.0.0.1:6379
        """, Step("A disk is full", 0), "write 101 200", "test $(count 200) = 200");

    [Fact]
    public void The_command_of_doctor_for_stray_keys_deletes_only_those() => Run(Tools, """
        hexad up --nodes 3 --replicas 0 --detach --dir c
        write 1 100
        slot=$(hexad cli cluster keyslot k1)
        printf 'cluster setslot %s importing %s\nasking\nset k1 stray\ncluster setslot %s stable\n' \
          $slot $(hexad cli -h 127.0.0.3 -p 6381 cluster myid) $slot | hexad cli
        advice=$(hexad cli --cluster doctor 127.0.0.1:6379 | sed -n 's/.*for each slot: \(.*\) SLOT$/\1/p')
        test -n "$advice"
        keys=$(hexad cli dbsize)
        $advice $slot
        test $(hexad cli dbsize) = $((keys - 1)) -a $(count 100) = 100
        """);

    /// <summary>A block of commands of the page, for an operator who confirms.</summary>
    private static string Step(string heading, int block) => string.Concat(Commands(Section(Page, heading))[block].Split('\n')
        .Select(static line => line.Contains("--cluster recover", StringComparison.Ordinal) ? $"echo yes | {line}\n" : line + "\n"));
}
