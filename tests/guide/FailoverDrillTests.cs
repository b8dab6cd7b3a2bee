using Xunit;

namespace Hexad.Guide;

public sealed class FailoverDrillTests : PageScene
{
    /// <summary>A busy node would keep its role for the whole hour.</summary>
    [Fact]
    public void A_primary_in_DEBUG_SLEEP_is_replaced_like_a_frozen_one() => Run("""
        for host in 127.0.0.1 127.0.0.2 127.0.0.3; do
            mkdir $host
            hexad server --bind $host --bind-source-addr $host --dir $host --cluster-enabled yes --appendonly yes \
                --enable-debug-command yes --protected-mode no --cluster-durable-script-timeout 3600000 > $host.log &
            hexad cli -h $host --wait 60 ping
        done
        hexad cli --cluster create 127.0.0.1:6379 127.0.0.2:6379 127.0.0.3:6379 --cluster-replicas 2 --cluster-durable --cluster-yes
        hexad cli -h 127.0.0.1 --wait 60 --wait-for OK set key value
        hexad cli -h 127.0.0.1 debug sleep 3600 &
        timeout 60 sh -c 'until { hexad cli -h 127.0.0.2 role; hexad cli -h 127.0.0.3 role; } | grep -x master; do sleep 0.1; done'
        """);
}
