using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>An import follows real clusters and sentinels. The keys b, c and a are on three shards, and b is in slot 3300.</summary>
[Trait("length", "long")]
public sealed class RealSourceTests : PageScene
{
    private const string Functions = """
        await() { set +x; for try in $(seq 600); do if "$@"; then set -x; return; fi; sleep 0.1; done; cat follower; false; }
        says() { text=$1; shift; "$@" 2>&1 | grep -q "$text"; }
        import() { hexad cli --cluster import 127.0.0.1:6379 --cluster-from $from "$@"; }
        has() { await says "^$2\$" redis-cli -c get "$1"; }
        serve() { mkdir $1; redis-server --dir $1 --pidfile pid --daemonize yes --save '' --repl-diskless-sync-delay 0 $2; }
        create() {
          for port in 6379 6380 6381; do
            mkdir $port
            "$1" server --port $port --dir $port --cluster-enabled yes --cluster-databases 4 --appendonly yes > $port/log &
          done
          for port in 6379 6380 6381; do await says PONG redis-cli -p $port ping; done
          "$1" cli --cluster create 127.0.0.1:6379 127.0.0.1:6380 127.0.0.1:6381 --cluster-durable --cluster-yes
        }
        """;

    [Theory]
    [InlineData("redis-8.8", 0, "old 7001 cluster migration import 3300 3399")]
    [InlineData("valkey-9.1", 3, "old 7000 cluster migrateslots slotsrange 3300 3399 node $(old 7001 cluster myid)")]
    public void A_cluster_with_TLS_and_names_moves_in_while_slots_move_and_a_primary_fails(string version, int database, string move)
    {
        Assert.SkipUnless(OtherVersions.IsInstalled(version), OtherVersions.HowToInstall);
        Run($"PATH='{OtherVersions.Programs(version)}':$PATH", Functions, $$"""
            openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -keyout key -out crt
            old() { redis-cli --tls --cacert crt -c -n {{database}} -p "$@"; }
            for port in 7000 7001 7002 7003; do
              serve $port "--port 0 --tls-port $port --tls-cert-file $PWD/crt --tls-key-file $PWD/key --tls-ca-cert-file $PWD/crt
                --tls-cluster yes --tls-replication yes --tls-auth-clients no --cluster-enabled yes --cluster-announce-hostname localhost
                --cluster-preferred-endpoint-type hostname {{(database > 0 ? "--cluster-databases 4" : "")}}"
              await says PONG old $port ping
            done
            redis-cli --tls --cacert crt --cluster create 127.0.0.1:7000 127.0.0.1:7001 127.0.0.1:7002 --cluster-yes
            for port in 7000 7001 7002; do old 7003 cluster meet 127.0.0.1 $port; done
            create hexad
            await says OK old 7003 cluster replicate $(old 7002 cluster myid)
            await says link_status:up old 7003 info
            knows_names() { test $(old $1 cluster nodes | grep -c ,localhost) = 4; }
            for port in 7000 7001 7002 7003; do await says state:ok old $port cluster info; await knows_names $port; done
            for key in a b c {b}gone; do old 7000 set $key 1; done
            from='rediss://127.0.0.1:7003 --cluster-from-cacert crt --cluster-from-server-name localhost'
            import --cluster-follow > follower 2>&1 &
            await grep -q 'Following localhost:7000' follower
            await says OK old 7002 cluster setslot 0 node $(old 7000 cluster myid)
            {{move}}
            await says 'myself.* 3300-3399' old 7001 cluster nodes
            old 7001 del {b}gone
            old 7001 incr b
            await says "^1$" old 7003 dbsize
            kill -9 $(cat 7002/pid)
            old 7003 cluster failover takeover
            await says "^2$" old 7003 incr a
            import --cluster-cut-over --cluster-no-compare --cluster-force || { cat follower; false; }
            echo $(for key in a b c {b}gone; do redis-cli -c -n {{database}} incr $key; done)     # prints 3 3 2 1
            """);
    }

    [Fact]
    public void A_sentinel_without_a_password_leads_to_the_primary_and_to_its_successor() => Run(Functions, """
        old() { redis-cli -a secret -p "$@"; }
        serve 7000 '--port 7000 --requirepass secret'
        serve 7001 '--port 7001 --requirepass secret --masterauth secret --replicaof 127.0.0.1 7000'
        await says link_status:up old 7001 info
        printf '%s\n' 'sentinel monitor old 127.0.0.1 7000 1' 'sentinel auth-pass old secret' > sentinel.conf
        redis-server sentinel.conf --sentinel > sentinel.log &
        create hexad
        await says 7001 redis-cli -p 26379 sentinel replicas old
        from=redis://:secret@127.0.0.1:26379
        import --cluster-follow > follower 2>&1 &
        await grep -q 'Following 127.0.0.1:7000' follower
        await says OK redis-cli -p 26379 sentinel failover old
        await says OK old 7001 set a new
        has a new
        """);
}
