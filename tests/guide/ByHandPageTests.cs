using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Xunit;

namespace Hexad.Guide;

/// <summary>The pages for those who create and operate a cluster without <c>hexad create</c>.</summary>
public sealed class ByHandPageTests : PageScene
{
    // Writes until there is a file "stop". A write counts when a replica has it, too.
    private const string Writer = """
        write() {
          i=1
          while [ ! -e stop ]; do
            replies=$(printf 'set w:%s %s\nwait 1 1000\n' $i $i | redis-cli -c -h 127.0.0.2 | grep -c -e '^OK$' -e '^[1-9]' || :)
            if [ "$replies" = 2 ]; then echo $i >> acknowledged; i=$((i + 1)); fi
          done
        }
        verify() {  # verify FILE PORT: whether the writes in a file are in a cluster
          test -s $1
          sed 's/.*/get w:&/' $1 | redis-cli -c -p $2 | grep -v '^->' > read
          diff read $1 > lost || { head lost; return 1; }
        }
        write > /dev/null 2>&1 &
        writer=$!
        """;

    [Fact]
    public void The_cluster_is_durable_and_its_certificate_passes_the_strictest_check_and_names_users()
    {
        string[] page = Commands(Section("docs/by-hand/cluster.md", "Create it"));
        File.WriteAllText(Path.Combine(Folder, "users.conf"), Blocks(Section("docs/by-hand/cluster.md", "TLS")).Single().Text);
        string output = Run([.. page, """
            for name in '-verify_ip 127.0.0.2' '-verify_hostname localhost'; do
              openssl s_client -connect 127.0.0.2:6379 -CAfile ca.crt -x509_strict -verify_return_error $name -brief < /dev/null
            done
            for machine in 1 2 3; do for port in 7001 7002; do hexad cli $tls -h 127.0.0.$machine -p $port shutdown now; done; done
            sed -i '/a-long-password\|tls-auth-clients/d' cluster.conf
            cat users.conf >> cluster.conf
            openssl req -x509 -key node.key -subj /CN=shop -out shop.crt -CA ca.crt -CAkey ca.key
            unset REDISCLI_AUTH
            tls="$tls --cert shop.crt --key node.key --wait 60"
            """, page[2], """
            hexad cli $tls --cluster check 127.0.0.1:7001 > /dev/null
            hexad cli $tls acl whoami # prints shop
            hexad cli $tls mget alice bob # prints 100
            """]);
        Assert.Contains("3 durable shards serve", output, StringComparison.Ordinal);
        Assert.DoesNotContain("[WARNING]", output, StringComparison.Ordinal);
    }

    [Fact]
    public void An_operator_loses_no_writes() => Run(Operations());

    [Fact, Trait("length", "long")]
    public void An_operator_of_asynchronous_shards_loses_no_writes_that_a_replica_has() =>
        Run(Operations().Select(static block => block.Replace(" --durable", "", StringComparison.Ordinal)));

    [Fact]
    public void A_damaged_append_only_file_is_cut_and_a_snapshot_takes_its_place()
    {
        Run("""
            mkdir -p data
            printf '%s\n' 'port 6700' 'dir data' 'logfile log' 'daemonize yes' > node.conf
            hexad server node.conf
            hexad cli -p 6700 --wait 60 config set appendonly yes # prints OK
            hexad cli -p 6700 config rewrite
            hexad cli -p 6700 --wait-for aof_rewrite_scheduled:0 info persistence
            hexad cli -p 6700 --wait-for aof_rewrite_in_progress:0 info persistence
            hexad cli -p 6700 set price 10
            hexad cli -p 6700 shutdown
            printf damage >> $(ls data/appendonlydir/*.incr.aof)
            """, Commands(Section("docs/by-hand/recovery.md", "Damaged files")).Single(), """
            hexad server node.conf
            hexad cli -p 6700 --wait 60 get price # prints 10
            hexad cli -p 6700 --rdb backup.rdb
            hexad check-rdb backup.rdb
            hexad cli -p 6700 set price 11
            hexad cli -p 6700 shutdown
            cp backup.rdb data/dump.rdb
            rm -r data/appendonlydir
            hexad server node.conf
            hexad cli -p 6700 --wait 60 get price # prints 10
            """);
    }

    [Fact]
    public void Without_a_backup_the_cut_files_of_all_primaries_undo_a_flush() => Run("""
        hexad up --changes --nodes 4 --detach
        one='hexad cli -h 127.1.0.1'
        $one config set aof-timestamp-enabled yes
        $one ft.create docs schema title text
        seq 30 | sed 's/.*/hset doc& title word/' | $one
        time=$(date +%s)
        $one --wait-for later eval "return redis.call('time')[1] + 0 > $time and 'later'" 0
        $one flushall
        $one set newer value
        for node in 127.0.0.1-6379 127.0.0.2-6380; do cp -r hexad-cluster/$node/appendonlydir $node; done
        for node in 127.*; do
        rm -rf copy; mv $node copy
        """, Commands(Section("docs/by-hand/recovery.md", "Without a backup"))[0]
            .Replace("1772370180", "$time", StringComparison.Ordinal), """
        done
        hexad cli --cluster restore 127.0.0.1:6379 copy --cluster-only-definitions
        $one ft.search docs word limit 0 0 # prints 30
        $one dbsize # prints 31
        """);

    /// <summary>A client writes all the time. The backup must have every write before it, and the cluster all of them in the end.</summary>
    private static IEnumerable<string> Operations()
    {
        string[] page = Commands(Section("docs/by-hand/operations.md", "Slots and nodes"));
        return
        [
            page[0], Writer, .. page[1..], .. Commands(Section("docs/by-hand/operations.md", "Upgrade the nodes")),
            "cp acknowledged before", .. Commands(Section("docs/by-hand/recovery.md", "A one-time backup")), """
            touch stop; wait $writer
            verify acknowledged 6379
            hexad cli cluster nodes | grep -c '127.0.0.6:6379.*slave' # prints 1
            hexad cli cluster nodes | wc -l # prints 6
            hexad up --nodes 4 --port 7000 --dir second --detach
            hexad cli --cluster restore 127.0.0.1:7000 backup
            verify before 7000
            """,
        ];
    }
}
