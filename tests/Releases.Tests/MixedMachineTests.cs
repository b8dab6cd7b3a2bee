using Hexad.Core;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>Machines that the last release has set up, in the rolling upgrade of the manual and on its way back.</summary>
[Trait("length", "long")]
public sealed class MixedMachineTests
{
    // Changed, added and deleted lines, and a file that a node has rewritten.
    private const string Edits = """
        sed -i -e 's/^logfile .*/logfile edited.log/' -e '/^tls-auto-reload-interval/d' -e 's/$/\r/' ?/common.conf &&
            printf '# For bursts.\ntcp-backlog 777\n' | tee -a ?/common.conf &&
            sed -i -e '/^unixsocket/d' -e '/^metrics-port/a syslog-ident second' ?/node-2/node.conf &&
            sed -i 's/^host-names.*/# For clients.\nhost-names db.example/' ?/machine.conf &&
            for machine in a b c; do hexad service restart --dir $machine; done && hexad status --wait 120 &&
            hexad cli -e -h 127.0.0.2 -p 6380 config set replica-priority 9 &&
            hexad cli -e -h 127.0.0.2 -p 6380 config rewrite
        """;

    [Fact]
    public void Three_machines_are_upgraded_and_taken_back_one_by_one_without_losing_a_write_an_edit_or_their_backup()
    {
        Terminal.SkipUnlessAvailable();
        string? release = EarlierReleases.Program(EarlierReleases.Versions[0]);
        Assert.SkipWhen(release is null, EarlierReleases.HowToBuild);
        using var terminal = new Terminal(release);
        terminal.Require("three_machines --backup history && hexad status --wait 120");
        terminal.Require(Edits);
        terminal.Require("""
            n=0
            until [ -e stop ]; do
                n=$((n + 1))
                hexad cli -e -h 127.0.0.$((n % 3 + 1)) set key$n kept && echo key$n >>acknowledged
                sleep 0.2
            done &
            """);

        terminal.Install(SourceTree.Hexad);
        terminal.Require("hexad service restart --dir b && hexad status --dir b --wait 120");

        // The tools of each release call the services of the other.
        terminal.Require($"'{release}' rotate secrets --dir a");
        terminal.Require("hexad rotate secrets --dir b && hexad status --dir b --wait 120");
        terminal.Require("hexad service restart --dir a && hexad status --wait 120");
        terminal.Require("hexad service restart --dir c && hexad status --wait 120");
        terminal.Require("touch stop && wait $!");
        AssertEdits(terminal);
        terminal.Require($"'{release}' server --check-config ?/node-?/node.conf");

        string upgraded = $"hexad cli --cluster call 127.0.0.1:6380 info server | grep -cF hexad_version:{Versions.Hexad}";
        Assert.Equal("9", terminal.Require(upgraded));
        string count = terminal.Require("grep -c . acknowledged");
        Assert.Equal(count, terminal.Require("hexad cli exists $(cat acknowledged)"));
        terminal.Require("hexad cli -e flushall && hexad restore --before-flush");
        Assert.Equal(count, terminal.Require("hexad cli exists $(cat acknowledged)"));

        terminal.Require("hexad rotate secrets && hexad add-user web >web && hexad cli -e config set standby-reports-primary yes");
        terminal.Require("hexad status --wait 120");
        TakeBack(terminal, release);
        Assert.Equal("0", terminal.Run(upgraded).Output.Trim());
        AssertEdits(terminal);
        Assert.Equal(count, terminal.Require("hexad cli --user web --pass $(cat web) exists $(cat acknowledged)"));
        terminal.Require("hexad cli -e set last 1 && hexad cli -e flushall && hexad restore --before-flush");
        Assert.Equal($"{count}\n1", terminal.Require("hexad cli exists $(cat acknowledged) && hexad cli get last"));

        // The older release leaves the checksums and the ledger of the secrets behind.
        terminal.Require("old=$(cat a/secrets/password) && hexad rotate password && hexad rotate password --finish");
        const string Secrets = "cat ?/secrets/password ?/secrets/node-password ?/secrets/bus-secret ?/secrets/service-key";
        string secrets = terminal.Require($"hexad rotate secrets >&2 && hexad status --wait 120 >&2 && {Secrets}");
        terminal.Install(SourceTree.Hexad);
        foreach (char machine in "abc") terminal.Require($"hexad service restart --dir {machine} && hexad status --wait 120");
        Assert.Equal(secrets, terminal.Require(Secrets));
        terminal.Require("hexad cli --user default --pass $old ping 2>&1 | grep WRONGPASS");
    }

    // "Undo an upgrade" in docs/operations/upgrades.md.
    private static void TakeBack(Terminal terminal, string release)
    {
        terminal.Install(release);
        foreach (char machine in "abc")
        {
            terminal.Require($"eventually '{SourceTree.Hexad}' service check --dir {machine}");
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
