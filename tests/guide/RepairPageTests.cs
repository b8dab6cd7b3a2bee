using Xunit;

namespace Hexad.Guide;

/// <summary>Gives a cluster by hand a manager as its page says, and uses the other tools there.</summary>
public sealed class RepairPageTests : PageScene
{
    private const string Page = "docs/by-hand/operations.md";

    private const string Tools = """
        tool() { verb=$1; shift; hexad cli --cluster $verb 127.0.0.1:6379 "$@"; }
        refused() { text=$1; shift; if "$@" > refusal 2>&1; then exit 1; fi; grep -e "$text" refusal; }
        await() { hexad cli --wait 60 --wait-for "$1" info facts; }
        idle() { hexad cli --wait 60 --cluster manage 127.0.0.1:6379 status; }
        count() { test $(seq 300 | sed 's/.*/get k&/' | hexad cli -c | grep -c '^v$') = 300; }
        spare() {
          mkdir -p c/$1-7000
          hexad server --bind $1 --bind-source-addr $1 --port 7000 --dir c/$1-7000 --pidfile node.pid --cluster-enabled yes \
            --appendonly yes --appendfsync always --repl-diskless-sync-delay 0 --daemonize yes
          hexad cli --wait 60 -h $1 -p 7000 ping
        }
        """;

    [Fact]
    [Trait("length", "long")]
    public void A_managed_cluster_replaces_lost_copies_and_other_tools_need_a_pause() => Run([Tools, """
        hexad up --durable --detach --dir c --node-timeout 2000
        seq 300 | sed 's/.*/set k& v/' | hexad cli -c > /dev/null
        refused 'not managed' tool manage pause 1h
        refused 'no duration' tool manage on --cluster-delay soon
        refused 'does not respond' tool manage on 127.0.0.1:7000
        refused 'one of these' tool manage stop
        """, .. Commands(Section(Page, "Durability, shared settings and the manager")), """
        for machine in 1 2 3; do spare 127.0.0.$machine; done
        tool manage on 127.0.0.1:7000 127.0.0.2:7000 127.0.0.3:7000 --cluster-delay 2s
        idle | grep 'spares: 3'
        hexad cli info facts | grep 'facts_disk_free_bytes:[1-9]'
        tool doctor > report || :
        grep 'The manager has nothing to do' report
        test $(grep -c -e 'has no slots' -e 'not durable' report) = 0
        refused 'fewer than 3' tool manage drain 127.0.0.3
        refused 'manage 127.0.0.1:6379 off' tool durability off
        for verb in rebalance reshard fix; do refused 'Pause it first' tool $verb; done
        refused 'Pause it first' tool del-node $(hexad cli -h 127.0.0.3 -p 7000 cluster myid)
        tool manage pause 1h
        tool del-node $(hexad cli -h 127.0.0.3 -p 7000 cluster myid)
        tool manage resume
        idle | grep 'spares: 2'
        mkdir backup
        tool backup backup

        kill -9 $(cat c/127.0.0.3-*/*.pid)
        await 'spares: 0'
        count
        kill -9 $(cat c/127.0.0.1-6381/*.pid c/127.0.0.2-7000/*.pid)
        await facts_manager_code:lost-data
        tool recover --cluster-yes > report
        grep 'The manager is paused' report
        grep 'The pause of the manager has ended' report
        tool restore backup --cluster-only-missing
        count
        tool manage off
        refused 'not managed' tool manage status
        """]);
}
