using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

[Trait("length", "long")]
public sealed class KeysApartTests
{
    [Fact]
    public void Status_warns_first_fails_while_calls_are_refused_and_prints_the_command_that_mends_them() => Play(static machines =>
    {
        string[] calls = ["cli COPY it's:1 page:1 REPLACE", "cli COPY page:1 draft:1 REPLACE"];
        string[] CallAll() => [.. calls.Select((call, i) => machines.Type(i + 1, call))];
        // Of four calls, two reach the same of a machine's three nodes.
        string[] RepeatAll() => [.. Enumerable.Range(0, 4).SelectMany(_ => CallAll())];
        machines.Form();
        machines.Type(1, "cli CONFIG SET cluster-transaction-max-bytes 100000");
        machines.Type(1, "cli SETRANGE it's:1 30000 x");
        Assert.Equal(["1", "1"], CallAll());
        Ambient.Sleep(2000);
        Assert.Matches("(?s)will not scale: COPY.*'it%27s:1'.*would have less than 1 MB", machines.Type(3, "status"));

        machines.Type(1, "cli SETRANGE it's:1 200000 x");
        machines.Type(1, "cli SETRANGE page:1 200000 x");
        Assert.All(RepeatAll(), static reply => Assert.Contains("cluster-transaction-max-bytes", reply));
        Assert.Contains("keep being refused", machines.Type(3, "cli --cluster doctor", exitCode: 1));
        Ambient.Sleep(61_000);
        Assert.Contains("have been refused", machines.Type(3, "status"));

        RepeatAll();
        Match advised = Assert.Single(Regex.Matches(machines.Type(3, "status", exitCode: 1), "key-groups .*--move-keys"));
        machines.Type(3, $"{advised.Value} --yes");
        Assert.Equal(["1", "1"], CallAll());
        Assert.Equal("200001", machines.Type(1, "cli STRLEN draft:1"));
        Assert.DoesNotContain("several slots", machines.Type(3, "status --wait"));
    });
}
