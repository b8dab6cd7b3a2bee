using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>A command that foresees an outage needs --yes in a script, and asks at a terminal.</summary>
[Trait("length", "long")]
public sealed class ForeseenOutageTests
{
    [Fact]
    [Tries(LossCode.MachineNeeded)]
    public void A_machine_that_the_cluster_needs_does_not_stop() => Play(static machines =>
    {
        machines.Form();
        machines.Type(3, "service stop");
        foreach (string command in (string[])["service restart", "address 10.1.0.2"])
        {
            string before = RunId(machines, 2);
            GoOn(command);
            OperationFaults.Until(() => machines.Begin(2, "cli -e set key 1") is var set && set.WaitForExit(60_000) && set.ExitCode == 0);
            Assert.NotEqual(before, RunId(machines, 2));
        }

        GoOn("service stop");
        machines.Type(2, "cli -e ping", exitCode: 1);

        void GoOn(string command)
        {
            string before = RunId(machines, 2);
            new LossTrial(machines, 2, command, LossCode.MachineNeeded)
            {
                IsUnchanged = () => Assert.Equal(("OK", before), (machines.Type(2, "cli -e set key 1"), RunId(machines, 2))),
            }.RefuseAndFollow();
        }
    });

    [Fact]
    [Tries(LossCode.ClientsLockedOut)]
    public void A_user_with_three_passwords_keeps_them() => Play(static machines =>
    {
        machines.Type(1, "create");
        string first = machines.Type(1, "add-user web").Split('\n')[0];
        for (int i = 0; i < 2; i++) machines.Type(1, "add-user web --rotate");
        new LossTrial(machines, 1, "add-user web --rotate --finish", LossCode.ClientsLockedOut)
        {
            IsUnchanged = () => Assert.Equal("OK", machines.Type(1, $"cli auth web {first}")),
        }.RefuseAndFollow();
        Assert.StartsWith("WRONGPASS", machines.Type(1, $"cli auth web {first}"));
    });

    [Fact]
    [Tries(LossCode.ClientsLockedOut)]
    public void A_rotation_whose_password_nobody_has_seen_does_not_finish() => Play(static machines =>
    {
        machines.Type(1, "create");
        string first = machines.FileOn(1, "secrets/password")!.Trim();
        machines.Type(1, "cli -e -p 6380 acl setuser hexad -acl|getuser");
        machines.Type(1, "rotate password", exitCode: 1);
        machines.Type(1, "cli -e -p 6380 acl setuser hexad +@all");
        new LossTrial(machines, 1, "rotate password --finish", LossCode.ClientsLockedOut)
        {
            IsUnchanged = () => Assert.Equal("OK", machines.Type(1, $"cli auth {first}")),
        }.RefuseAndFollow();
        Assert.StartsWith("WRONGPASS", machines.Type(1, $"cli auth {first}"));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = ["stage", "soak"])]
    [Tries(LossCode.MachineTooSmall)]
    public void A_machine_without_room_for_a_raised_limit_does_not_join(bool answers) => Play(machines =>
    {
        machines.Type(1, "create --node-memory 256mb");
        machines.Type(1, "cli -e config set maxmemory 2gb");
        machines[2].MemoryBytes = 1L << 30;
        string token = machines.Type(1, "token");
        var trial = new LossTrial(machines, 2, $"join {token}", LossCode.MachineTooSmall)
        {
            IsUnchanged = () => Assert.DoesNotContain("10.1.0.2", machines.Type(1, "cli -p 6380 cluster facts get manager:goal")),
        };
        _ = answers ? trial.RefuseAndAnswer() : trial.RefuseAndFollow();
        Assert.Contains("10.1.0.2", machines.Type(1, "cli -p 6380 cluster facts get manager:goal"));
    });

    [Fact]
    [Tries(LossCode.Division)]
    public void A_single_shard_is_not_divided() => Play(static machines =>
    {
        CatchUpTests.FormRegion(machines, 1, "create");
        for (int number = 4; number <= 5; number++) machines.Join(number);
        machines.Type(1, "status --wait");
        new LossTrial(machines, 1, "scale --shards 2 --replicas 1", LossCode.Division)
        {
            IsUnchanged = () => Assert.DoesNotContain("division", machines.Type(1, "cli -e cluster facts get manager:goal")),
        }.RefuseAndFollow();
        Assert.Contains("cluster_size:2", machines.Type(1, "cli -p 6380 cluster info"));
    });

    [Fact]
    [Tries(LossCode.OperationDisturbed, LossCode.SwitchAborted)]
    public void A_switch_is_neither_disturbed_nor_ended_by_force() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, "--single-shard");
        PausedWorker paused = PausedWorker.Begin(machines, 4, "switch --yes", "PROMOTE");
        string id = Regex.Match(machines.Type(4, "operations"), @"\b[0-9a-f]{8}\b").Value;
        Trial(6, "service stop", LossCode.OperationDisturbed).RefuseAndFollow();
        Assert.Empty(machines[6].Processes);
        Assert.Contains("To go on", Trial(4, $"operations {id} --cancel --force", LossCode.SwitchAborted).RefuseAndFollow());
        paused.Worker.Kill();
        foreach (string step in (string[])["start", "wait"]) machines.Type(6, $"service {step}");
        machines.Type(4, "switch --yes");
        machines.Type(4, "cli -e set key 1");

        LossTrial Trial(int number, string command, LossCode code) => new(machines, number, command, code)
        {
            IsUnchanged = () => Assert.False(paused.Terminal.HasEnded || machines[number].Processes.Count == 0, paused.Terminal.Output),
        };
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = ["stage", "soak"])]
    [Tries(LossCode.RiskyResize)]
    public void Fewer_copies_need_consent(bool answers) => Play(machines =>
    {
        CatchUpTests.FormRegion(machines, 1, "create");
        string before = Copies();
        var trial = new LossTrial(machines, 1, "scale --replicas 1", LossCode.RiskyResize)
        {
            IsUnchanged = () => Assert.Equal(before, Copies()),
        };
        _ = answers ? trial.RefuseAndAnswer() : trial.RefuseAndFollow();
        Assert.NotEqual(before, Copies());

        string Copies() => $"{VerbDocument.Of(machines, 1, "scale").One("present")["replicas"]}";
    });

    [Fact]
    [Tries(LossCode.MachineNeeded)]
    public void Mended_secrets_lead_to_the_restart_that_was_refused() => Play(static machines =>
    {
        CatchUpTests.FormRegion(machines, 1, "create");
        string token = machines.Type(1, "token");
        machines.Reboot(3);
        Ambient.Sleep(20_000);
        string before = RunId(machines, 2);
        Damage();
        string refusal = machines.Type(2, $"mend secrets --token {token}", exitCode: 1);
        Assert.DoesNotContain("Nothing was changed", refusal);
        Assert.EndsWith("\nhexad service restart --yes", refusal);
        new LossTrial(machines, 2, $"mend secrets --token {token}", LossCode.MachineNeeded) { Prepare = Damage, IsUnchanged = Runs }
            .RefuseAndFollow();
        Assert.NotEqual(before, before = RunId(machines, 2));

        // A machine whose key is revoked takes all secrets anew, and asks before that.
        token = machines.Type(1, "token --for 10.1.0.2");
        new LossTrial(machines, 2, $"mend secrets --token {token}", LossCode.MachineNeeded) { IsUnchanged = Runs }.RefuseAndFollow();
        Assert.NotEqual(before, RunId(machines, 2));

        void Damage() => machines[2].Disk.Place($"{Root}/secrets/password", "damaged"u8);
        void Runs() => Assert.Equal(before, RunId(machines, 2));
    });

    [Fact]
    [Tries(LossCode.RegionForgotten)]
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
    [InlineData("join hexad:shop:1800000000:hash:signature:16379:10.0.0.1 --yes", "join TOKEN --yes")]
    [InlineData("restore s3://backups/shop --pattern a*", "restore s3://backups/shop --pattern 'a*'")]
    public void A_refusal_repeats_no_password(string typed, string shown) => Assert.Equal(shown, TypedCommand.Of(typed.Split(' ')));

    private static string RunId(SimulatedMachines machines, int number) =>
        InfoText.Field(machines.Type(number, "cli -e -p 6380 info server"), "run_id")!;
}
