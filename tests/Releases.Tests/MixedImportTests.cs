using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

[Trait("length", "long"), Trait("stage", "soak")]
public sealed class MixedImportTests
{
    private const string Functions = """
        at_source() { HEXAD_DIR= hexad cli -e -p 6400 "$@"; }
        has() { [ "$(hexad cli -h "$1" get count)" = "$2" ]; }
        follows() { count=$(at_source incr count) && eventually has "$1" "$count"; }
        write() { n=0; until [ -e stop ]; do n=$((n + 1)); at_source set key$n kept && echo key$n >>acknowledged; sleep 0.2; done; }
        runs_on() { hexad status --dir "$1" | grep "on 127.0.0.$2: following"; }
        """;

    [Fact]
    public void An_import_of_the_last_release_is_taken_over_in_both_directions_and_cut_over_after_the_upgrade()
    {
        Terminal.SkipUnlessAvailable();
        string release = ReleaseRows.ProgramOf(EarlierReleases.Last);
        using var terminal = new Terminal(release);
        terminal.Require(Functions);
        terminal.Require("three_created && hexad status --wait 120");
        terminal.Require("server source --port 6400 --repl-diskless-sync-delay 0 && at_source --wait 60 mset count 0 kept yes");
        terminal.Require("hexad import redis://127.0.0.1:6400");
        terminal.Require("write & writer=$!");

        // The upgraded owner goes on, and then leaves the import to a machine of the release.
        terminal.Install(SourceTree.Hexad);
        terminal.Require("hexad service restart --dir a && follows 127.0.0.1");
        terminal.Require("hexad service stop --dir a && eventually runs_on b '[23]' && follows 127.0.0.2");
        terminal.Require("hexad service restart --dir a");

        // That machine is upgraded last, and loses the import meanwhile.
        terminal.Require("if runs_on a 2; then owner=b other=c left='[13]'; else owner=c other=b left='[12]'; fi");
        terminal.Require("hexad service restart --dir $other && eventually hexad service check --dir $owner");
        terminal.Require("hexad service stop --dir $owner && eventually runs_on a \"$left\" && follows 127.0.0.1");
        terminal.Require("hexad service restart --dir $owner && hexad import --cut-over && hexad status --wait 120");
        Assert.Equal("4\nyes", terminal.Require("hexad cli -e incr count && hexad cli get kept"));
        terminal.Require("! at_source incr count && touch stop && wait $writer");
        Assert.Equal(terminal.Require("grep -c . acknowledged"), terminal.Require("hexad cli exists $(cat acknowledged)"));
    }
}
