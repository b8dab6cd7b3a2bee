using System;
using System.Linq;
using Xunit;

namespace Hexad.Guide;

/// <summary>
/// Brings a cluster by hand into the states of docs/emergencies/recovery.md, does what the page or a tool says, and counts the data.
/// </summary>
public sealed class RecoveryPageTests : PageScene
{
    private const string Page = "docs/by-hand/recovery.md";

    // The third shard has the slots 10923-16383, on 127.0.0.3-6381 and 127.0.0.1-6381.
    private const string Tools = """
        has_ended() { test $(ls /proc/$1/task 2> /dev/null | wc -l) -le 1 && ! grep -qs '^State:.[^Z]' /proc/$1/status; }
        end() { for node; do pid=$(cat c/$node/*.pid); kill -9 $pid; until has_ended $pid; do sleep 0.05; done; done; }
        begin() { for node; do hexad server c/$node/redis-*.conf --daemonize yes; done; }
        await() { text=$1; shift; until "$@" 2>&1 | grep -q -e "$text"; do sleep 0.1; done; }
        third() { await "durability_state:$2" hexad cli -h 127.0.0.$1 -p 6381 info durability; }
        write() { test "$(seq $1 $2 | sed "s/.*/set k& ${3:-v}/" | hexad cli -c ${at:-} | grep -c '^OK')" = $(($2 - $1 + 1)); }
        count() { seq 1 $1 | sed 's/.*/get k&/' | hexad cli -c ${at:-} | grep -c "^${2:-v}$" || :; }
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
        """, Step("Recover"), """
        test $(count 100) = 100 -a $(count 300) -lt 300
        begin 127.0.0.3-6381
        third 3 in-sync
        hexad cli --cluster check 127.0.0.1:6379 | grep 'has given up data'
        hexad cli --cluster recover 127.0.0.1:6379 | sed -n 's/.*on that machine: //p' | sh -e
        test $(count 300) = 300
        mv c/127.0.0.3-6381/kept-*.rdb kept-1798348800-5d41402a-9120.rdb
        hexad cli --cluster restore 127.0.0.1:6379 kept-1798348800-5d41402a-9120.rdb --cluster-only-missing
        await 'nothing to recover' hexad cli --cluster recover 127.0.0.1:6379
        old=$(hexad cli -h 127.0.0.2 cluster myid)
        end 127.0.0.2-6379
        echo damage >> c/127.0.0.2-6379/nodes-6379.conf.records
        if hexad server c/127.0.0.2-6379/redis-6379.conf --logfile '' > refusal 2>&1; then exit 1; fi
        grep nodes-6379.conf.records refusal
        mv c/127.0.0.2-6379 aside
        mkdir c/127.0.0.2-6379
        cp aside/redis-6379.conf c/127.0.0.2-6379
        begin 127.0.0.2-6379
        await PONG hexad cli -h 127.0.0.2 ping
        await "do not respond: $old" hexad cli --cluster recover 127.0.0.1:6379
        hexad cli --cluster recover 127.0.0.1:6379 --cluster-to 127.0.0.2:6379 --cluster-yes
        test $(hexad cli cluster nodes | grep -c $old) = 0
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
        """, !doesItReturn ? Step("A shard is lost") + "test $(count 300) = $lost -a $(count 300 new) = $((300 - lost))" : """
        hexad cli --cluster recover 127.0.0.1:6379 --cluster-yes --cluster-accept-loss
        write 1 50 newest
        begin 127.0.0.3-6381 127.0.0.1-6381
        both() { for n in 1 3; do hexad cli -h 127.0.0.$n -p 6381 info durability || :; done; }
        await durability_state:in-sync both
        await 'is back' hexad cli --cluster recover 127.0.0.1:6379 --cluster-patience 0

        """ + Step("Recover") + """
        test $(count 300 newest) = 50 -a $(count 300 new) = 250 -a $(hexad cli cluster nodes | grep -c 6381) = 0
        test -s c/127.0.0.3-6381/dump.rdb -a -s c/127.0.0.1-6381/dump.rdb
        """,
        "hexad cli --cluster recover 127.0.0.1:6379");

    [Fact]
    [Trait("length", "long")]
    public void The_keys_of_a_lost_shard_come_back_from_a_backup_if_it_returns_empty() => Run(Tools, """
        hexad up --durable --detach --dir c
        write 1 30
        mkdir backup
        hexad cli --cluster backup 127.0.0.1:6379 backup
        end 127.0.0.1-6381 127.0.0.3-6381
        hexad cli --cluster recover 127.0.0.1:6379 --cluster-yes
        for member in c/*-6381; do rm -r $member/appendonlydir; echo 'appendonly no' >> $member/redis-6381.conf; done
        begin 127.0.0.3-6381 127.0.0.1-6381
        both() { hexad cli --cluster recover 127.0.0.1:6379 --cluster-patience 0 | grep -c 'has no data'; }
        await '^2$' both
        hexad cli --cluster recover 127.0.0.1:6379 --cluster-yes > output
        test $(count 30) -lt 30 -a $(hexad cli cluster nodes | grep -c 6381) = 0
        grep BACKUP output | sed s/BACKUP/backup/ | head -1 | sh -e
        test $(count 30) = 30
        """);

    [Fact]
    public void A_shard_that_returns_after_its_backup_was_restored_gives_its_newer_values_as_recover_advises() => Run(Tools, """
        hexad up --durable --detach --dir c
        write 1 30
        mkdir backup
        hexad cli --cluster backup 127.0.0.1:6379 backup
        end 127.0.0.1-6381
        write 1 30 new
        end 127.0.0.3-6381
        hexad cli --cluster recover 127.0.0.1:6379 --cluster-yes
        hexad cli --cluster restore 127.0.0.1:6379 backup --cluster-only-slots 10923-16383 --cluster-only-missing
        begin 127.0.0.1-6381
        await 'Start 127.0.0.3:6381 first' hexad cli --cluster recover 127.0.0.1:6379 --cluster-patience 0
        begin 127.0.0.3-6381
        await 'Way 1 (this command): Copy' hexad cli --cluster recover 127.0.0.1:6379 --cluster-patience 0
        hexad cli --cluster recover 127.0.0.1:6379 --cluster-yes | grep -e --cluster-replace > advice
        test $(count 30 new) -lt 30
        sh -e advice
        test $(count 30 new) = 30
        """);

    [Fact]
    public void A_single_shard_is_recovered_and_gets_keys_back_from_a_stopped_member_and_a_kept_log() => Run(Tools, """
        hexad up --durable --single-shard --detach --dir c
        write 1 100
        end 127.0.0.3-6379
        write 101 300
        end 127.0.0.1-6379 127.0.0.2-6379
        begin 127.0.0.3-6379
        at='-h 127.0.0.3'
        await durability_state:stopped hexad cli $at info durability
        hexad cli $at --rdb stopped.rdb
        hexad check-rdb stopped.rdb
        hexad cli --cluster recover 127.0.0.3:6379 --cluster-yes
        test $(count 300) = 100
        begin 127.0.0.1-6379
        for file in base.rdb incr.aof; do await "kept-.*/appendonly.aof.1.$file" find c/127.0.0.1-6379; done
        hexad cli --cluster restore 127.0.0.3:6379 c/127.0.0.1-6379/appendonlydir/kept-* --cluster-only-missing
        test $(count 300) = 300
        rm -r c/127.0.0.2-6379
        hexad up --detach --dir c | grep 'cluster recover' > advice
        # The new node joins by itself meanwhile, and the tool asks again whenever its plan changes.
        yes yes | sh -e advice
        await durability_state:in-sync hexad cli -h 127.0.0.2 info durability
        # A second after it has joined, it disconnects the clients that may have taken it for the primary.
        await '^300$' hexad cli -h 127.0.0.2 dbsize
        test $(hexad cli --cluster recover 127.0.0.1:6379 | grep -c 'do not respond') = 0
        """);

    [Fact]
    public void Up_starts_the_other_shards_when_the_directories_of_one_are_removed() => Run(Tools, """
        hexad up --durable --detach --dir c
        write 1 100
        lost=$(hexad cli -h 127.0.0.3 -p 6381 dbsize)
        hexad down --dir c
        rm -r c/*-6381
        hexad up --detach --dir c | sed -n 's/ --cluster-to .*/& --cluster-yes/p' > advice
        sh -e advice
        test $(count 100) = $((100 - lost)) -a $(hexad cli cluster nodes | grep -c 6381) = 2 -a $(hexad cli cluster nodes | wc -l) = 6
        hexad up --detach --dir c
        """);

    [Fact]
    public void Removing_the_nodes_that_the_tools_name_loses_no_key() => Run(Tools, """
        hexad up --single-shard --nodes 4 --detach --dir c
        write 1 100
        end 127.0.0.4-6379
        await 'Start them, or remove them' hexad cli --cluster durability 127.0.0.1:6379 on
        hexad cli --cluster doctor 127.0.0.1:6379 | grep -o '[^ ]*hexad cli --cluster del-node.*' | sh -e | grep 'has been removed'
        hexad cli --cluster durability 127.0.0.1:6379 on
        hexad cli --cluster del-node 127.0.0.1:6379 127.0.0.3:6379 | sed -n 's/.*switch durability off: //p' > advice
        sh -e advice | grep OK
        hexad cli --cluster del-node 127.0.0.1:6379 127.0.0.3:6379
        test $(count 100) = 100 -a $(hexad cli -h 127.0.0.2 dbsize) = 100
        """);

    [Fact]
    [Trait("length", "long")]
    public void A_shard_below_its_floor_accepts_writes_again_with_the_replica_that_doctor_advises() => Run(Tools, """
        hexad up --durable --nodes 9 --replicas 2 --detach --dir c
        await durability_floor:2 hexad cli info durability
        write 1 30
        first=$(hexad cli -h 127.0.0.2 cluster myid)
        end 127.0.0.2-6379
        # Another node has to take its vote, or the second loss would stop the shard altogether.
        while hexad cli info durability | grep -q "durability_voters:.*$first"; do sleep 0.5; done
        end 127.0.0.3-6379
        await 'only one copy in sync' hexad cli set b 1
        mkdir new
        hexad server --port 7000 --cluster-enabled yes --appendonly yes --daemonize yes --dir new
        await PONG hexad cli -p 7000 ping
        hexad cli --cluster doctor 127.0.0.1:6379 | sed -n 's/.*or add one: \(.*\)\. To accept.*/\1/p' > advice
        sed s/NEW-NODE/127.0.0.1:7000/ advice | sh -e | grep 'added correctly'
        await '^OK' hexad cli set b 1
        test $(count 30) = 30
        """);

    [Fact]
    public void A_replica_of_another_server_is_removed_from_a_durable_shard_as_check_advises() => Run(Tools, """
        hexad up --durable --nodes 3 --replicas 0 --detach --dir c
        write 1 100
        redis-server --port 7000 --cluster-enabled yes --daemonize yes --dir .
        await OK hexad cli -p 7000 cluster meet 127.0.0.1 6379
        await OK hexad cli -p 7000 cluster replicate $(hexad cli cluster myid)
        await 'or remove it' hexad cli --cluster check 127.0.0.1:6379
        hexad cli --cluster check 127.0.0.1:6379 | sed -n 's/.*or remove it: //p' | sh -e | grep 'has been removed'
        test $(count 100) = 100
        """);

    [Fact]
    public void A_node_whose_replay_has_failed_goes_on_only_when_it_is_named_and_keeps_its_log() => Run(Tools, """
        hexad server --cluster-enabled yes --appendonly yes --daemonize yes --dir . --pidfile pid
        await OK hexad cli cluster addslotsrange 0 16383
        await OK hexad cli set k1 v
        hexad cli shutdown
        while [ -e pid ]; do sleep 0.05; done
        printf '*3\r\n$5\r\nRPUSH\r\n$2\r\nk1\r\n$6\r\nunique\r\n' >> appendonlydir/appendonly.aof.1.incr.aof
        hexad server --cluster-enabled yes --appendonly yes --daemonize yes --dir .
        await 'lacks commands' hexad cli --cluster recover 127.0.0.1:6379 --cluster-yes
        echo yes | hexad cli --cluster recover 127.0.0.1:6379 --cluster-from 127.0.0.1:6379
        await 'kept-.*/appendonly.aof.1.incr.aof' grep -rl unique appendonlydir
        test $(count 1) = 1
        """);

    [Fact]
    public void A_long_script_or_function_is_ended_as_recover_advises() => Run(Tools, """
        hexad server --cluster-enabled yes --busy-reply-threshold 10 --daemonize yes --dir .
        await OK hexad cli cluster addslotsrange 0 16383
        await OK hexad cli set k1 v
        printf '#!lua name=l\nredis.register_function("f", function() while true do end end)' | hexad cli -x function load
        ends() {
          advice=$1; shift
          hexad cli "$@" > reply 2>&1 &
          await "runs a long script.*$advice" hexad cli --cluster recover 127.0.0.1:6379 --cluster-patience 0
          test "$(hexad cli $advice)" = OK
          await killed cat reply
        }
        ends 'SCRIPT KILL' eval 'while true do end' 0
        ends 'FUNCTION KILL' fcall f 0
        hexad cli --cluster recover 127.0.0.1:6379
        test $(count 1) = 1
        """);

    [Fact]
    [Trait("length", "long")]
    public void The_service_of_the_continuous_backup_goes_on_after_its_disk_was_full() => Run(Tools, $$"""
        hexad up --changes --nodes 3 --replicas 0 --detach --dir c
        mkdir disk
        mount -t tmpfs -o size=4m none disk
        . '{{Processes.SourceTree.PathTo("packaging/debian/hexad-backup.default")}}'
        service=$(sed -n 's|^ExecStart=/usr/bin/\(.*\)/var/lib|\1disk|p' \
          '{{Processes.SourceTree.PathTo("packaging/debian/hexad-backup.service")}}')
        eval "exec $service" > log &
        await covers.the.times cat log
        cat /dev/zero > disk/filler || :
        write 1 300
        await 'No space left' cat log
        write 301 400
        rm disk/filler
        await 'The backup goes on' cat log
        kill $!; wait $!
        test $(grep -c 'new span' log) = 1
        hexad cli --cluster call 127.0.0.1:6379 flushall
        hexad cli --cluster restore 127.0.0.1:6379 disk/hexad-backup --cluster-until latest
        test $(count 400) = 400
        """);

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
        """, "write 101 200", "test $(count 200) = 200");

    [Theory]
    [Trait("length", "long")]
    [InlineData("")]
    [InlineData("--primary-port 0")]
    public void Primaries_with_a_full_disk_are_backed_up(string port) => Run(Tools, $$"""
        mkdir c
        mount -t tmpfs -o size=128m none c
        hexad up --durable --nodes 3 --replicas 0 --detach --dir c {{port}}
        hexad cli --cluster call 127.0.0.1:6379 config set repl-diskless-sync no appendfsync always
        write 1 100
        cat /dev/zero > c/filler || :
        until head -c 4000000 /dev/zero | timeout 3 hexad cli -c -x set large 2>&1 | grep -c '^OK' | grep -q 0; do :; done
        await 'cannot store' hexad cli --cluster recover 127.0.0.1:6379 --cluster-patience 0
        cat /dev/zero >> c/filler || :
        hexad cli --cluster backup 127.0.0.1:6379 backup
        hexad cli --cluster backup-check backup | grep 'is whole: 10[01] keys'
        """);

    [Fact]
    public void The_tools_take_the_primary_port_that_up_prints_except_as_the_name_of_a_node() => Run(Tools, """
        hexad up --durable --nodes 3 --replicas 0 --detach --dir c
        port=$(sed -n 's/^primary-port-bind //p' c/127.0.0.1-6379/*-6379.conf | head -1):6379
        write 1 30
        hexad cli --cluster check $port | grep 'All 16384 slots covered'
        hexad cli --cluster info $port | grep '30 keys in 3 masters'
        hexad cli --cluster doctor $port | grep 'To fix it'
        hexad cli --cluster backup $port backup
        test $(hexad cli --cluster call $port flushall | grep -c ': OK') = 3
        hexad cli --cluster restore $port backup
        test $(count 30) = 30
        hexad cli --cluster recover $port --cluster-json | grep '"ok":true'
        hexad cli --cluster add-node $port $port | grep 'Name each node by its ordinary port'
        hexad cli --cluster copy-config $port | grep 'Name each node by its ordinary port'
        """);

    [Fact]
    public void The_command_of_doctor_for_stray_keys_deletes_only_those() => Run(Tools, """
        hexad up --nodes 3 --replicas 0 --detach --dir c
        write 1 100
        slot=$(hexad cli cluster keyslot k1)
        printf 'cluster setslot %s importing %s\nasking\nset k1 stray\ncluster setslot %s stable\n' \
          $slot $(hexad cli -h 127.0.0.3 -p 6381 cluster myid) $slot | hexad cli
        advice=$(hexad cli --cluster doctor 127.0.0.1:6379 | sed -n 's/.*: \(.* TRIMSLOTS RANGES [0-9 ]*\)$/\1/p')
        test -n "$advice"
        keys=$(hexad cli dbsize)
        $advice
        test $(hexad cli dbsize) = $((keys - 1)) -a $(count 100) = 100
        """);

    /// <summary>A block of commands of the page, for an operator who confirms.</summary>
    private static string Step(string heading) => string.Concat(Commands(Section(Page, heading)).Single().Split('\n')
        .Select(static line => line.Contains("--cluster recover", StringComparison.Ordinal) ? $"echo yes | {line}\n" : line + "\n"));
}
