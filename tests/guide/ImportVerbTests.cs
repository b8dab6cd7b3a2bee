using Xunit;

namespace Hexad.Guide;

/// <summary>Plays the first section of docs/start/migrate.md with real services and a real Redis.</summary>
public sealed class ImportVerbTests : MachinesScene
{
    [Fact]
    [Trait("length", "long")]
    public void The_services_keep_the_TLS_files_and_the_login_of_the_source_until_the_cut_over() => Run(
    [
        .. ThreeMachines,
        """
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=old -keyout old.key -out old.crt
        echo 'p@ss: w/rd%' > password
        redis-server --port 6400 --tls-port 6401 --requirepass "$(cat password)" --repl-diskless-sync-delay 0 --daemonize yes \
          --tls-cert-file old.crt --tls-key-file old.key --tls-ca-cert-file old.crt --maxmemory-policy volatile-lru
        old() { hexad cli -h 127.0.0.9 -p 6400 -a "$(cat password)" "$@"; }
        old --wait 60 set stock 1
        hexad cli flushall
        (echo REDIS0011 | hexad import /dev/stdin 2>&1 || true) | grep 'is a pipe'
        hexad import rediss://127.0.0.1:6401 --password-file password --cacert old.crt --cert old.crt --key old.key --with-settings
        until cmp old.key b/secrets/import-*.key; do sleep 0.5; done
        rm old.key old.crt
        hexad service restart --yes
        old incr stock
        hexad import --cut-over --dir b
        hexad import | grep CA-FILE | grep CERT-FILE | grep KEY-FILE
        hexad cli incr stock     # prints 3
        hexad cli config get maxmemory-policy     # prints volatile-lru
        old incr stock | grep NOREPLICAS
        while ls a/secrets b/secrets c/secrets | grep import-; do sleep 0.5; done
        if grep -rl -e 'p@ss' -e 'p%40ss' a b c; then exit 1; fi
        hexad status --wait 60     # prints OK
        """,
    ]);
}
