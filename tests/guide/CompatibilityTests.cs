using Xunit;

namespace Hexad.Guide;

/// <summary>The values of <c>HEXAD_COMPAT</c> that concern real files.</summary>
public sealed class CompatibilityTests : PageScene
{
    [Fact]
    public void A_misspelled_value_stops_only_the_tools_that_it_is_meant_for() => Run("""
        HEXAD_COMPAT=accept-gap,backup-umsk hexad up --detach 2>error || echo $? # prints 1
        grep "unknown value 'backup-umsk'.*backup-umask" error
        test ! -e hexad-cluster
        HEXAD_COMPAT=backup-umsk hexad server --version 2>error
        grep "Warning: .*unknown value" error
        """);

    [Theory, Trait("length", "long")]
    [InlineData("--nodes 3 --replicas 0")]
    [InlineData("--single-shard")]
    public void Up_leaves_the_unknown_outcome_alone_and_the_umask_decides_who_reads_a_backup(string shape) => Run($$"""
        modes() { find "$1" -ignore_readdir_race ! -name '*.lock' -printf '%m\n' | sort -u | xargs; }
        umask 027
        export HEXAD_COMPAT='unknown-outcome-error, backup-umask'
        hexad up --changes {{shape}} --detach
        hexad cli config get primary-port-unknown-outcome # prints error
        HEXAD_COMPAT= hexad cli --cluster backup 127.0.0.1:6379 private
        modes private # prints 600 700
        hexad cli --cluster backup 127.0.0.1:6379 dumps
        modes dumps # prints 640 750
        hexad cli --cluster backup 127.0.0.1:6379 history --cluster-continuous &
        until grep -qs ^snapshot history/history.txt; do kill -0 $!; sleep 0.1; done
        kill $!
        wait
        modes history # prints 640 750
        """);
}
