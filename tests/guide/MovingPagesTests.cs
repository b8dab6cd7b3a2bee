using System.Linq;
using Xunit;

namespace Hexad.Guide;

/// <summary>Moves from a real Redis and back, with the verbs.</summary>
[Trait("length", "long")]
public sealed class MovingPagesTests : MachinesScene
{
    private const string ImportPage = "docs/start/migrate.md";

    [Fact]
    public void A_move_through_a_sentinel_with_its_own_password_is_rolled_back_as_the_page_says() => Run(
    [
        Refused, Await, .. ThreeMachines, """
        hexad cli flushall
        printf '%s\n' 'bind 127.0.0.9' 'daemonize yes' 'pidfile old.pid' 'repl-diskless-sync-delay 0' 'save 3600 1' > old.conf
        redis-server "$PWD/old.conf"
        old() { hexad cli -h 127.0.0.9 -p 6379 --wait 60 "$@"; }
        old rpush payments 1 2 3
        old mset session:ann 1 stock 5
        """,
        On('a', Sessions(Read(ImportPage))[0]), """
        hexad import --cancel --yes
        printf '%s\n' 'port 6401' 'requirepass guard' 'sentinel monitor old 127.0.0.9 6379 1' > sentinel.conf
        redis-server sentinel.conf --sentinel > sentinel.log &
        echo guard > sentinel-password
        hexad cli -h 127.0.0.1 -p 6401 -a guard --wait 60 ping
        refused sentinel-password-file hexad import redis://127.0.0.1:6401
        hexad import redis://127.0.0.1:6401 --sentinel-password-file sentinel-password

        # A source that waited for the import would outlast this test.
        old incr stock
        old config set shutdown-timeout 10000
        stopping=$(cat old.pid)
        kill $stopping
        await sh -c "! kill -0 $stopping"
        redis-server "$PWD/old.conf"
        old incr stock
        await sh -c 'hexad cli get stock | grep 7'
        # The service reports a moment later that it follows again.
        await sh -c '! hexad status --dir b | grep "does not go on"'
        """,
        On('b', Sessions(Read(ImportPage))[1]), On('a', Sessions(Read(ImportPage))[2]), """
        hexad cli lpop payments 3
        hexad cli del session:ann
        hexad cli incr stock
        old incr stock | grep NOREPLICAS
        """,
        .. Sessions(Section("docs/start/export.md", "Roll back after a cut-over")).Select(static block => On('a', block)), """
        old exists payments session:ann     # prints 0
        old shutdown
        redis-server "$PWD/old.conf"
        old incr stock     # prints 9
        """,
    ]);

    [Fact]
    public void A_certificate_for_another_host_is_refused_unless_its_name_is_expected() => Run(
    [
        Refused, .. ThreeShardedMachines, """
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=old -keyout key -out crt \
          -addext subjectAltName=DNS:old.example,IP:127.0.0.7
        redis-server --port 6400 --tls-port 6401 --tls-cert-file crt --tls-key-file key --tls-auth-clients no --daemonize yes
        hexad cli -h 127.0.0.1 -p 6400 --wait 60 ping
        refused "is not for 'other.example'" hexad export rediss://127.0.0.7:6401 --cacert crt --server-name other.example
        refused "is not for '127.0.0.1'" hexad export rediss://127.0.0.1:6401 --cacert crt
        hexad cli -h 127.0.0.1 -p 6400 dbsize     # prints 0
        for right in rediss://127.0.0.7:6401 'rediss://127.0.0.1:6401 --server-name old.example'; do
          hexad export $right --cacert crt --dry-run > said
          test -z "$(grep certificate said)"
        done
        hexad export rediss://127.0.0.1:6401 --cacert crt --server-name old.example
        hexad cli -h 127.0.0.1 -p 6400 get bob     # prints 0
        """,
    ]);
}
