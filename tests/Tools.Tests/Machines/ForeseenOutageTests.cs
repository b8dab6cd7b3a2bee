using Hexad.Client;
using Hexad.ClusterTool;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>A command that foresees an outage needs --yes in a script, and asks at a terminal.</summary>
[Trait("length", "long")]
public sealed class ForeseenOutageTests
{
    [Fact]
    public void A_machine_that_the_cluster_needs_does_not_stop() => Play(static machines =>
    {
        machines.Form();
        machines.Type(3, "service stop");
        Trial("service restart").Refuse();
        Trial("service stop").RefuseAndFollow();
        machines.Type(2, "cli -e ping", exitCode: 1);

        LossTrial Trial(string command) => new(machines, 2, command, LossCode.MachineNeeded)
        {
            IsUnchanged = () => Assert.Equal("OK", machines.Type(2, "cli -e set key 1")),
        };
    });

    [Fact]
    public void A_user_with_three_passwords_keeps_them() => Play(static machines =>
    {
        machines.Type(1, "create");
        string first = machines.Type(1, "add-user web").Split('\n')[0];
        for (int i = 0; i < 2; i++) machines.Type(1, "add-user web --rotate");
        const string Finish = "add-user web --rotate --finish";
        Assert.EndsWith($"\nhexad {Finish} --yes", machines.Type(1, Finish, exitCode: 1));
        Assert.Equal("OK", machines.Type(1, $"cli auth web {first}"));
        machines.Type(1, $"{Finish} --yes");
        Assert.StartsWith("WRONGPASS", machines.Type(1, $"cli auth web {first}"));
    });

    [Fact]
    public void Fewer_copies_need_consent() => Play(static machines =>
    {
        CatchUpTests.FormRegion(machines, 1, "create");
        string before = Copies();
        new LossTrial(machines, 1, "scale --replicas 1", LossCode.RiskyResize) { IsUnchanged = () => Assert.Equal(before, Copies()) }
            .RefuseAndAnswer();
        Assert.NotEqual(before, Copies());

        string Copies() => $"{VerbDocument.Of(machines, 1, "scale").One("present")["replicas"]}";
    });

    [Fact]
    public void A_standby_does_not_forget_its_silent_source() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, "--single-shard");
        for (int number = 1; number < 4; number++) machines.Reboot(number);
        Ambient.Sleep(20_000);
        Assert.Contains("is forgotten", new LossTrial(machines, 4, "regions --forget east", LossCode.RegionForgotten)
        {
            IsUnchanged = () => Assert.Contains("east", machines.Type(4, "regions")),
        }.RefuseAndFollow());
    });

    [Theory]
    [InlineData("import redis://:secret@old:6379 --yes", "import redis://:PASSWORD@old:6379 --yes")]
    [InlineData("export rediss://app:se:cr@et@old", "export rediss://app:PASSWORD@old")]
    [InlineData("export redis://secret@old/0", "export redis://PASSWORD@old/0")]
    [InlineData("-a secret --cluster-from-pass secret --pass=secret", "-a PASSWORD --cluster-from-pass PASSWORD --pass=PASSWORD")]
    [InlineData("restore s3://backups/shop --pattern a*", "restore s3://backups/shop --pattern 'a*'")]
    public void A_refusal_repeats_no_password(string typed, string shown) => Assert.Equal(shown, TypedCommand.Of(typed.Split(' ')));
}
