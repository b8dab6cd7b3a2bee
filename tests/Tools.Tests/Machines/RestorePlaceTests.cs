using System.Text;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Hexad.Machines;
using Xunit;
using static Hexad.Tools.Tests.RestoreScene;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>A restore that needs something which only its terminal has runs there.</summary>
[Trait("length", "long"), Trait("stage", "soak")]
public sealed class RestorePlaceTests
{
    [Fact]
    public void A_variable_that_the_service_lacks_keeps_a_restore_in_its_terminal() => Play(static machines =>
    {
        Ambient.SetVariable("NO_PROXY", "shared.invalid");
        var scene = new RestoreScene(machines);
        RunOn(machines, 1, static () => Files.WriteAllText("/own.crt", "another authority"));
        Assert.False(RunsInTerminal("UNRELATED", "1"));
        Assert.True(RunsInTerminal("https_proxy", "http://proxy.invalid"));
        Assert.True(RunsInTerminal("SSL_CERT_FILE", "/own.crt"));
        Assert.True(RunsInTerminal("AWS_CA_BUNDLE", "/own.crt"));

        bool RunsInTerminal(string name, string value)
        {
            scene.Call("flushall");
            Ambient.SetVariable(name, value);
            VirtualTool verb = scene.BeginAndHold(scene.Restore);
            Ambient.SetVariable(name, null);
            scene.Release();
            AssertExit(0, verb);
            return scene.Worker == verb;
        }
    });

    [Fact]
    public void The_terminal_restores_what_the_service_cannot_read() => Play(static machines =>
    {
        var scene = new RestoreScene(machines);
        scene.Call("flushall");
        VirtualBucket bucket = machines.World.Buckets["backups"];
        machines.World.HexadStarted += tool =>
        {
            if (tool.Arguments is not ["service", var verb, ..] || !OperationWorker.IsVerb(verb)) return;
            bucket.AccessKeys.Clear();
            tool.BeforeSend = (_, request) =>
            {
                if (Encoding.Latin1.GetString(request).Contains("exit-code 1")) bucket.AccessKeys.Add("operator");
            };
        };
        Assert.Matches("(?s)runs in this terminal.*\"errors\":\\[\\]", machines.Type(1, $"{scene.Restore} --json"));
        Assert.Equal(KeyCount, scene.CountOf("saved"));
        Assert.Empty(scene.FindingsOn(2));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restore_that_cannot_begin_after_its_terminal_has_closed_is_a_finding(bool crashes) => Play(machines =>
    {
        var scene = new RestoreScene(machines);
        scene.Call("flushall");
        VirtualTool verb = machines.Begin(1, scene.Restore);
        machines.World.HexadStarted += tool =>
        {
            if (tool.Arguments is not ["service", var name, ..] || !OperationWorker.IsVerb(name)) return;
            if (verb.ExitCode is null) verb.Kill();
            if (crashes) tool.Abort();
            else machines.World.Buckets["backups"].AccessKeys.Clear();
        };
        OperationFaults.Until(() => verb.ExitCode is not null);
        Assert.True(Polling.Until(() => !machines.Type(2, "operations").Contains("running"), 600_000, 5000));
        Assert.Contains("operation-failed", machines.Type(2, "status --json", exitCode: 1));
    });

    [Fact]
    public void The_service_gets_the_settings_of_the_terminal() => Play(static machines =>
    {
        var scene = new RestoreScene(machines);
        Ambient.SetVariable(RestoreMemory.LimitVariable, "1000000000");
        scene.SetAll("wrong");
        VirtualTool verb = scene.BeginAndHold($"{scene.Restore} --replace");
        Assert.NotSame(verb, scene.Worker);
        Assert.Equal("1000000000", scene.Worker.Variable(RestoreMemory.LimitVariable));
    });
}
