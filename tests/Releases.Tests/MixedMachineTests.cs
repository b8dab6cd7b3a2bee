using Hexad.Core;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>Machines that the last release has set up, in the rolling upgrade of the manual.</summary>
[Trait("length", "long")]
public sealed class MixedMachineTests
{
    [Fact]
    public void Three_machines_are_upgraded_one_by_one_without_losing_a_write_or_their_backup()
    {
        Terminal.SkipUnlessAvailable();
        string? release = EarlierReleases.Program(EarlierReleases.Versions[0]);
        Assert.SkipWhen(release is null, EarlierReleases.HowToBuild);
        using var terminal = new Terminal(release);
        terminal.Require("three_machines --backup history && hexad status --wait 120");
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

        string upgraded = $"hexad cli --cluster call 127.0.0.1:6380 info server | grep -cF hexad_version:{Versions.Hexad}";
        Assert.Equal("9", terminal.Require(upgraded));
        string count = terminal.Require("grep -c . acknowledged");
        Assert.Equal(count, terminal.Require("hexad cli exists $(cat acknowledged)"));
        terminal.Require("hexad cli -e flushall && hexad restore --before-flush");
        Assert.Equal(count, terminal.Require("hexad cli exists $(cat acknowledged)"));
    }
}
