using System.Text.RegularExpressions;
using Hexad.Client;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

[Trait("length", "long")]
public sealed class DivisionPlanTests
{
    private const string Divide = "scale --shards 2 --replicas 1";
    private const string Undeclared = "cli -e eval redis.call('incr',KEYS[1])redis.call('setrange',ARGV[1],ARGV[2],1) 1 ticket:next";

    [Fact, Trait("stage", "soak")]
    public void A_script_that_lists_all_keys_is_named_after_a_power_failure_until_it_is_forgotten() => Play(static machines =>
    {
        SingleShardMachineTests.Form(machines);
        string sha = machines.Type(2, "cli script load return(#redis.call('keys','*'))");
        machines.Type(2, $"cli -e evalsha {sha} 0");
        machines.Type(2, $"{Undeclared} seat:7 1");
        Ambient.Sleep(6000);
        for (int number = 1; number <= 3; number++) machines.Reboot(number);
        for (int number = 1; number <= 3; number++) machines.Begin(number, "service start");
        Ambient.Sleep(15_000);
        machines.Type(1, "status --wait");
        Assert.Contains("needs 5 machines", machines.Type(3, $"{Divide} --force", exitCode: 1));
        machines.Join(4);
        machines.Join(5);
        machines.Type(1, "status --wait");

        string refusal = machines.Type(3, $"{Divide} --yes", exitCode: 1);
        Assert.All(
            [$"would refuse the script {sha}, which calls KEYS", "Larger machines", "adds ticket=ticket:,seat:", "only one copy is left",
                "knows nothing of other calls", "WAITAOF for 2 or more", "Nothing was changed"],
            part => Assert.Contains(part, refusal));
        Assert.Contains($"*** Several shards would refuse the script {sha}", machines.Type(3, $"{Divide} --dry-run --force"));
        Assert.Equal("OK", machines.Type(3, Regex.Match(refusal, "cli .* FORGET.*").Value));

        machines.Type(2, $"{Undeclared} seat:8 1200000");
        Assert.Contains("group-too-large", machines.Type(3, $"{Divide} --json", exitCode: 1));
        machines.Type(2, "cli -e del seat:8");
        machines.Type(3, $"{Divide} --yes");
        machines.Type(5, $"{Undeclared} seat:9 1");
        Assert.Equal("3", machines.Type(4, "cli get ticket:next"));
    });
}
