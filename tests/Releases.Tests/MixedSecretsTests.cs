using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>Changes of secrets that span an upgrade from the last release.</summary>
[Trait("length", "long")]
public sealed class MixedSecretsTests
{
    private const string BeginRotations = """
        three_of init --nodes 1 &&
            hexad init --standby-of "$(hexad token)" --dir x --address 127.0.1.1 &&
            hexad join "$(hexad token --dir x)" --dir y --address 127.0.1.2 &&
            hexad join "$(hexad token --dir x)" --dir z --address 127.0.1.3 &&
            hexad status --wait 120 && hexad status --dir x --wait 120 && hexad cli -e set key before &&
            old=$(cat a/secrets/password) && cp a/ca.crt old-ca.crt &&
            hexad rotate password && hexad rotate authority &&
            new=$(cat a/secrets/password) && cp a/ca.crt new-ca.crt
        """;

    private static readonly string[] Hosts = ["127.0.0.1", "127.0.0.2", "127.0.0.3", "127.0.1.1", "127.0.1.2", "127.0.1.3"];

    [Fact, Trait("stage", "soak")]
    public void Two_regions_with_unfinished_rotations_are_upgraded_and_finish_them_while_a_machine_is_down()
    {
        Terminal.SkipUnlessAvailable();
        string release = ReleaseRows.ProgramOf(EarlierReleases.Last);
        using var terminal = new Terminal(release);
        terminal.Require(BeginRotations);

        terminal.Install(SourceTree.Hexad);
        foreach (char machine in "xyzabc")
            terminal.Require($"hexad service restart --dir {machine} && hexad status --dir {machine} --wait 120");
        Assert.All(Hosts, host => terminal.Require($"{Client(host, "old", "old")} ping && {Client(host, "new", "new")} ping"));

        terminal.Require("hexad service stop --dir z && hexad rotate password --finish && hexad rotate authority --finish");
        terminal.Require("hexad service start --dir z && hexad status --dir z --wait 120 && hexad status --wait 120");
        Assert.Equal("before", terminal.Require("hexad cli -e set key after get"));
        foreach (string host in Hosts)
        {
            terminal.Require($"{Client(host, "new", "new")} --wait 60 --wait-for after get key");
            terminal.Require($"{Client(host, "old", "new")} ping 2>&1 | grep WRONGPASS");
            terminal.Require($"{Client(host, "new", "old")} ping 2>&1 | grep verify");
        }
    }

    private static string Client(string host, string password, string authority) =>
        $"hexad cli -e -h {host} --tls --cacert {authority}-ca.crt --user default --pass ${password}";
}
