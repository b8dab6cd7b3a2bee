using System;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>Machines that a release has set up, in the rolling upgrade of the manual and on its way back.</summary>
[Trait("length", "long")]
public sealed class MixedMachineTests
{
    // This release keeps its own options in the operator's files, so an operator changes and deletes lines there.
    private const string WithoutReleaseConf = "0.6.0";

    private const string WithoutMajorityCommits = "0.7.0";

    private const string ChangedLines = """
        sed -i -e 's/^logfile .*/logfile edited.log/' -e '/^tls-auto-reload-interval/d' ?/common.conf &&
            sed -i -e '/^unixsocket/d' -e '/^metrics-port/a syslog-ident second' ?/node-2/node.conf
        """;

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
    private const string SwitchOn = "hexad cli -e config set cluster-durable-commit majority aof-preallocate yes maxmemory-clients 5%";

    private const string AwaitWrites = """
        written() { [ "$(grep -c . acknowledged)" -ge "$1" ]; } && eventually written $(($(grep -c . acknowledged) + 3))
        """;

    [Fact]
    public void Three_machines_that_the_last_release_has_created_are_upgraded_without_losing_a_write_and_get_the_floor()
    {
        Terminal.SkipUnlessAvailable();
        string release = ReleaseRows.ProgramOf(EarlierReleases.Last);
        using var terminal = new Terminal(release);
        terminal.Require("three_created --backup history && hexad status --wait 120");

        terminal.Require(Writer);
        Upgrade(terminal, EarlierReleases.Last);
        Assert.Equal("3", CountOfNodesWith(terminal, SourceTree.Hexad));
        terminal.Require($"hexad cli --cluster call 127.0.0.1:6380 config rewrite && {AwaitWrites}");

        terminal.Require($"eventually sh -c 'hexad cli -p 6380 info durability | grep durability_floor:2' && {StopWriter}");
        AssertWritesAndBackup(terminal);
        terminal.Require("hexad restore --with-settings --only-definitions --yes");
    }

    [Fact, Trait("stage", "soak")]
    public void Three_machines_without_majority_commits_are_upgraded_and_try_the_new_defaults_without_losing_a_write()
    {
        Terminal.SkipUnlessAvailable();
        string release = ReleaseRows.ProgramOf(WithoutMajorityCommits);
        using var terminal = new Terminal(release);
        terminal.Require("three_machines --single-shard --backup history && hexad status --wait 120");

        terminal.Require(Writer);
        Upgrade(terminal, WithoutMajorityCommits);
        Assert.Equal("3", CountOfNodesWith(terminal, SourceTree.Hexad));

        terminal.Require($"{SwitchOn} && eventually sh -c 'hexad status | grep \"on 2 of 3 copies\"' && {AwaitWrites}");
        terminal.Require("hexad cli --cluster call 127.0.0.1:6380 config rewrite && ! hexad service check --downgrade");
        terminal.Require($"hexad cli -e config set cluster-durable-commit all aof-preallocate no && {AwaitWrites}");
        terminal.Require($"{StopWriter} && hexad service check --downgrade | grep 'with a floor'");
        AssertWritesAndBackup(terminal);
        terminal.Require("hexad restore --with-settings --only-definitions --yes");
    }

    [Theory, Trait("stage", "soak")]
    [MemberData(nameof(ReleaseRows.WithMachines), MemberType = typeof(ReleaseRows))]
    public void Three_machines_are_upgraded_and_taken_back_one_by_one_without_losing_a_write_an_edit_or_their_backup(string version)
    {
        Terminal.SkipUnlessAvailable();
        string release = ReleaseRows.ProgramOf(version);
        using var terminal = new Terminal(release);
        terminal.Require("three_machines --backup history && hexad status --wait 120");
        terminal.Require(version == WithoutReleaseConf ? ChangedLines : OverridingLines);
        terminal.Require(Edits);
        terminal.Require(Writer);
        Upgrade(terminal, version);
        terminal.Require(StopWriter);
        AssertEdits(terminal);
        terminal.Require($"'{release}' server --check-config ?/node-?/node.conf");

        Assert.Equal("9", CountOfNodesWith(terminal, SourceTree.Hexad));
        string count = AssertWritesAndBackup(terminal);

        terminal.Require("hexad rotate secrets && hexad add-user web >web && hexad cli -e config set standby-reports-primary yes");
        terminal.Require("hexad status --wait 120");
        TakeBack(terminal, release);
        Assert.Equal("9", CountOfNodesWith(terminal, release));
        AssertEdits(terminal);
        Assert.Equal(count, terminal.Require("hexad cli --user web --pass $(cat web) exists $(cat acknowledged)"));
        terminal.Require("hexad cli -e set last 1 && hexad cli -e flushall && hexad restore --before-flush");
        Assert.Equal($"{count}\n1", terminal.Require("hexad cli exists $(cat acknowledged) && hexad cli get last"));

        // Release 0.6.0 leaves the checksums and the ledger of the secrets behind.
        terminal.Require("old=$(cat a/secrets/password) && hexad rotate password && hexad rotate password --finish");
        const string Secrets = "cat ?/secrets/password ?/secrets/node-password ?/secrets/bus-secret ?/secrets/service-key";
        string secrets = terminal.Require($"hexad rotate secrets >&2 && hexad status --wait 120 >&2 && {Secrets}");
        terminal.Install(SourceTree.Hexad);
        foreach (char machine in "abc") terminal.Require($"hexad service restart --dir {machine} && hexad status --wait 120");
        Assert.Equal(secrets, terminal.Require(Secrets));
        terminal.Require("hexad cli --user default --pass $old ping 2>&1 | grep WRONGPASS");
    }

    private static void Upgrade(Terminal terminal, string version)
    {
        string release = ReleaseRows.ProgramOf(version);
        terminal.Install(SourceTree.Hexad);
        terminal.Require("hexad service restart --dir b && hexad status --dir b --wait 120");

        // The tools of each release call the services of the other.
        terminal.Require($"echo damaged >b/secrets/password && hexad mend secrets --dir b --token \"$('{release}' token --dir a)\"");
        terminal.Require("cmp a/secrets/password b/secrets/password && hexad status --dir b --wait 120");
        terminal.Require($"'{release}' rotate secrets --dir a");
        terminal.Require("hexad rotate secrets --dir b && hexad status --dir b --wait 120");
        terminal.Require("hexad service restart --dir a && hexad status --wait 120");
        if (Version.Parse(version) <= Version.Parse(WithoutMajorityCommits))
        {
            terminal.Require("hexad cli -p 6380 config set cluster-durable-commit majority | grep 'First upgrade.*127.0.0.3'");
            terminal.Require("hexad restore --only-missing --pause-clients 2>&1 | grep '127.0.0.3 runs release 0.7.0 or older'");
        }

        terminal.Require("hexad cli --cluster call 127.0.0.1:6380 info durability >floors && ! grep durability_floor:2 floors");
        terminal.Require("hexad service restart --dir c && hexad status --wait 120");
    }

    private static string CountOfNodesWith(Terminal terminal, string program) =>
        terminal.Require($"hexad cli --cluster call 127.0.0.1:6380 info server | grep -cF {EarlierReleases.InfoLineOf(program)}");

    // Returns the number of acknowledged writes.
    private static string AssertWritesAndBackup(Terminal terminal)
    {
        string count = terminal.Require("grep -c . acknowledged");
        Assert.Equal(count, terminal.Require("hexad cli exists $(cat acknowledged)"));
        terminal.Require("hexad cli -e flushall && hexad restore --before-flush");
        Assert.Equal(count, terminal.Require("hexad cli exists $(cat acknowledged)"));
        return count;
    }

    // "Undo an upgrade" in docs/operations/upgrades.md.
    private static void TakeBack(Terminal terminal, string release)
    {
        terminal.Install(release);
        foreach (char machine in "abc")
        {
            terminal.Require($"eventually '{SourceTree.Hexad}' service check --downgrade --dir {machine}");
            // The release's "service restart" allows the nodes only 30 seconds, however busy the machine is.
            terminal.Require($"hexad service stop --dir {machine} && hexad service start --dir {machine}");
            terminal.Require($"'{(machine == 'c' ? release : SourceTree.Hexad)}' status --dir c --wait 120");
        }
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

        // The release's own options have left the operator's files.
        terminal.Require("! grep -E '^(bind|appendonly|dir|tls-port) ' ?/common.conf ?/node-?/node.conf");
    }
}
