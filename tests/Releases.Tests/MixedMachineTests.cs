using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>Machines that the last release has set up, in the rolling upgrade of the manual.</summary>
[Trait("length", "long")]
public sealed class MixedMachineTests
{
    private const string OverridingLines = """
        printf 'logfile edited.log\ntls-auto-reload-interval 0\n' | tee -a ?/common.conf &&
            printf 'unixsocket ""\nsyslog-ident second\n' | tee -a ?/node-2/node.conf
        """;

    // Other line ends, comments, and a file that a node has rewritten.
    private const string Edits = """
        sed -i 's/$/\r/' ?/common.conf &&
            printf '# For bursts.\ntcp-backlog 777\n' | tee -a ?/common.conf &&
            sed -i 's/^host-names.*/# For clients.\nhost-names db.example/' ?/machine.conf &&
            for machine in a b c; do hexad service restart --dir $machine; done && hexad status --wait 120 &&
            hexad cli -e -h 127.0.0.2 -p 6380 config set replica-priority 9 &&
            hexad cli -e -h 127.0.0.2 -p 6380 config rewrite
        """;

    private const string Writer = """
        n=0
        until [ -e stop ]; do
            n=$((n + 1))
            hexad cli -e -h 127.0.0.$((n % 3 + 1)) set key$n kept && echo key$n >>acknowledged
            sleep 0.2
        done &
        """;

    private const string StopWriter = "touch stop && wait $!";

    private const string AwaitWrites = """
        written() { [ "$(grep -c . acknowledged)" -ge "$1" ]; } && eventually written $(($(grep -c . acknowledged) + 3))
        """;

    private static string LastRelease => ReleaseRows.ProgramOf(EarlierReleases.Last);

    [Theory]
    [InlineData("create", "majority")]
    [InlineData("init --single-shard", "all", Traits = ["stage", "soak"])]
    public void A_single_shard_is_upgraded_without_losing_a_write_keeps_its_commit_rule_and_gets_the_floor(string verb, string rule)
    {
        Terminal.SkipUnlessAvailable();
        using var terminal = new Terminal(LastRelease);
        terminal.Require($"three_of {verb} --backup history && hexad status --wait 120");

        terminal.Require(Writer);
        Upgrade(terminal);
        Assert.Equal("3", CountOfUpgradedNodes(terminal));
        terminal.Require($"hexad cli --cluster call 127.0.0.1:6380 config rewrite && {AwaitWrites}");

        terminal.Require($"eventually sh -c 'hexad cli -p 6380 info durability | grep durability_floor:2' && {StopWriter}");
        AssertWritesAndBackup(terminal);
        terminal.Require("hexad restore --with-settings --only-definitions --yes");
        terminal.Require("hexad create --address 127.0.0.1 && hexad status --wait 120");
        Assert.Equal(rule, terminal.Require("hexad cli config get cluster-durable-commit | tail -n 1"));
    }

    [Fact, Trait("stage", "soak")]
    public void Several_shards_of_init_are_upgraded_without_losing_a_write_an_edit_or_their_backup()
    {
        Terminal.SkipUnlessAvailable();
        using var terminal = new Terminal(LastRelease);
        terminal.Require("three_of init --backup history && hexad status --wait 120");
        terminal.Require("hexad cli -e config set standby-reports-primary yes");
        terminal.Require(OverridingLines);
        terminal.Require(Edits);

        terminal.Require(Writer);
        Upgrade(terminal);
        terminal.Require($"{AwaitWrites} && {StopWriter}");

        AssertEdits(terminal);
        Assert.Equal("9", CountOfUpgradedNodes(terminal));
        AssertWritesAndBackup(terminal);
        terminal.Require("hexad restore --with-settings --only-definitions --yes");
    }

    [Fact, Trait("stage", "soak")]
    public void A_restore_that_the_last_release_has_begun_is_finished_after_the_upgrade()
    {
        Terminal.SkipUnlessAvailable();
        using var terminal = new Terminal(LastRelease);
        terminal.Require("three_of create --backup history && hexad status --wait 120");
        terminal.Require("""
            seq 100000 | sed 's/.*/SET key:& old\r/' | hexad cli --pipe && hexad cli -e rpush queue:mail old && hexad cli -e flushall &&
                hexad cli -e rpush queue:mail new && eventually sh -c 'hexad backup --list | grep -e --until'
            """);
        terminal.Require("HEXAD_RESTORE_PART_BYTES=500000 hexad restore --before-flush --merge --pause-clients >said 2>&1 &");
        terminal.Require("""
            find_worker() { worker=$(grep -l 'operatio[n]:' /proc/[0-9]*/cmdline | cut -d / -f 3); test -n "$worker"; }
            eventually find_worker &&
                hexad cli -r -1 -i 0.005 dbsize | (while read -r keys && [ "$keys" -le 10000 ]; do :; done; kill -STOP $worker) &&
                test $(hexad cli dbsize) -lt 100000
            """);

        terminal.Install(SourceTree.Hexad);
        terminal.Require("for name in b c; do hexad service restart --yes --dir $name || exit; done; kill -9 $worker $(cat a/pid)");
        terminal.Require("eventually hexad service start --dir a && eventually sh -c 'hexad operations | grep restore.*done'");
        Assert.Equal("100000", terminal.Require("hexad cli --scan --pattern 'key:*' --count 10000 | sort -u | wc -l"));
        Assert.Equal("new\nold", terminal.Require("hexad cli lrange queue:mail 0 -1"));
        terminal.Require("hexad status --wait 120");
    }

    [Fact, Trait("stage", "soak")]
    public void Two_regions_are_upgraded_and_switch_without_losing_a_write()
    {
        Terminal.SkipUnlessAvailable();
        using var terminal = new Terminal(LastRelease);
        terminal.Require("""
            three_created --node-memory 64mb && hexad create --standby-of "$(hexad token)" --dir x --address 127.0.1.1 &&
                hexad join "$(hexad token --dir x)" --dir y --address 127.0.1.2 &&
                hexad join "$(hexad token --dir x)" --dir z --address 127.0.1.3 &&
                hexad status --wait 120 && hexad status --dir x --wait 120
            """);

        terminal.Require(Writer);
        terminal.Install(SourceTree.Hexad);
        foreach (char machine in "xyzabc")
            terminal.Require($"hexad service restart --dir {machine} && hexad status --dir {machine} --wait 120 && {AwaitWrites}");
        terminal.Require($"hexad switch --dir x --yes && {StopWriter}");

        Assert.Equal(terminal.Require("grep -c . acknowledged"), terminal.Require("HEXAD_DIR=x hexad cli exists $(cat acknowledged)"));
        terminal.Require("HEXAD_DIR=x hexad cli -e set switched 1 && hexad cli --wait 60 --wait-for 1 get switched");
    }

    [Fact, Trait("stage", "soak")]
    public void Machines_of_the_release_before_the_last_are_refused_and_start_cold()
    {
        const string BothWays = "(?s)Either upgrade the whole cluster to .* first.*Or stop all machines";
        Terminal.SkipUnlessAvailable();
        using var terminal = new Terminal(ReleaseRows.ProgramOf(EarlierReleases.Versions[1]));
        terminal.Require("three_of init --single-shard --node-memory 64mb && hexad status --wait 120 && hexad cli -e set key kept");
        terminal.Install(SourceTree.Hexad);
        Assert.Matches(BothWays, terminal.Require("! hexad service check --dir c"));
        Assert.Matches(BothWays, terminal.Require("! hexad service restart --dir c 2>&1"));

        terminal.Require("hexad service stop --dir c --yes && { hexad service run --dir c & }");
        terminal.Require("eventually grep 'runs a Hexad older than' c/node-1/node.log");
        Assert.Matches(BothWays, terminal.Require("! hexad status --dir c"));
        terminal.Require("hexad cli -e --wait 60 set meanwhile kept && kill -0 $!");

        terminal.Require("hexad service stop --dir a --yes && hexad service stop --dir b --yes");
        terminal.Require("hexad service start --dir a && hexad service start --dir b && hexad status --wait 120");
        Assert.Equal("2", terminal.Require("hexad cli exists key meanwhile"));
    }

    private static void Upgrade(Terminal terminal)
    {
        string release = LastRelease;
        terminal.Install(SourceTree.Hexad);
        terminal.Require("hexad service restart --dir b && hexad status --dir b --wait 120");

        // The tools of each release call the services of the other.
        terminal.Require($"echo damaged >b/secrets/password && hexad mend secrets --dir b --token \"$('{release}' token --dir a)\"");
        terminal.Require("cmp a/secrets/password b/secrets/password && hexad status --dir b --wait 120");
        terminal.Require($"'{release}' rotate secrets --dir a");
        terminal.Require("hexad rotate secrets --dir b && hexad status --dir b --wait 120");
        terminal.Require("hexad service restart --dir a && hexad status --wait 120");
        terminal.Require("hexad cli --cluster call 127.0.0.1:6380 info durability >floors && ! grep durability_floor:2 floors");
        terminal.Require("hexad service restart --dir c && hexad status --wait 120");
    }

    private static string CountOfUpgradedNodes(Terminal terminal) =>
        terminal.Require($"hexad cli --cluster call 127.0.0.1:6380 info server | grep -cF {EarlierReleases.InfoLineOf(SourceTree.Hexad)}");

    private static void AssertWritesAndBackup(Terminal terminal)
    {
        string count = terminal.Require("grep -c . acknowledged");
        Assert.Equal(count, terminal.Require("hexad cli exists $(cat acknowledged)"));
        terminal.Require("hexad cli -e flushall && hexad restore --before-flush");
        Assert.Equal(count, terminal.Require("hexad cli exists $(cat acknowledged)"));
    }

    private static void AssertEdits(Terminal terminal)
    {
        string Option(int machine, int port, string name) =>
            terminal.Require($"hexad cli -e -h 127.0.0.{machine} -p {port} config get {name} | tail -n 1");

        for (int machine = 1; machine <= 3; machine++)
        {
            Assert.Equal("edited.log", Option(machine, 6380, "logfile"));
            Assert.Equal("777", Option(machine, 6380, "tcp-backlog"));
            Assert.Equal("0", Option(machine, 6382, "tls-auto-reload-interval"));
            Assert.Equal("second", Option(machine, 6381, "syslog-ident"));
            Assert.Equal("", Option(machine, 6381, "unixsocket"));
        }

        Assert.Equal("9", Option(2, 6380, "replica-priority"));
        Assert.Equal("6", terminal.Require("cat ?/common.conf ?/machine.conf | grep -cE '# For (bursts|clients)'"));
        Assert.Contains("db.example", terminal.Require("openssl x509 -noout -text -in c/machine.pem"));
    }
}
