using System;
using System.IO;
using System.IO.Pipes;
using System.Linq;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Life;
using Hexad.Machines;

using Xunit;

using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>What docs/reference/command-line.md promises. Other scenes check further results with <see cref="VerbDocument"/>.</summary>
public sealed class VerbOutputTests
{
    private static readonly MachineCommand[] Verbs = new MachinePrograms(static _ => new VirtualNodeLauncher()).Commands;

    [Fact]
    public void Codes_keep_their_names()
    {
        Assert.Equal(File.ReadAllLines($"{AppContext.BaseDirectory}/data/finding-codes.txt"),
            Enum.GetValues<FindingCode>().Select(Codes.Of).Order(StringComparer.Ordinal));
        Assert.Equal(VerbDocument.TableOf("Errors").Select(static row => row[0][0]).Order(StringComparer.Ordinal),
            Enum.GetValues<ErrorCode>().Select(Codes.Of).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Each_verb_has_the_documented_exit_codes_and_a_document_for_invalid_arguments() => Play(static machines =>
    {
        string[] plain = VerbDocument.WordsOf(VerbDocument.Page.Split("except ")[1].Split(';')[0]);
        Assert.Equal(["0", "1"], VerbDocument.TableOf("Exit codes").Select(static row => row[0][0]));
        foreach (MachineCommand verb in Verbs)
        {
            machines.Type(1, $"{verb.Name} --help");
            if (plain.Contains(verb.Name)) Assert.Contains("Unknown option", machines.Type(1, $"{verb.Name} --json", exitCode: 1));
            else VerbDocument.Of(machines, 1, $"{verb.Name} --nonsense", "usage");
        }

        foreach (string command in (string[])["status", "scale", "export a.rdb", "import", "restore", "backup --list", "service check"])
            VerbDocument.Of(machines, 1, command, "no-machine");
        foreach (string command in (string[])["service run", "scale --replicas x", "backup --list --now", "export", "rotate"])
            VerbDocument.Of(machines, 1, command, "usage");
    });

    [Theory]
    [InlineData]
    [InlineData("--json")]
    public void Output_that_cannot_be_stored_is_a_failure_and_no_crash(params string[] arguments)
    {
        using var full = new FileStream("/dev/full", FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
        MachineCommand verb = VerbWith(static line => line.Console.WriteLine("result"));
        Assert.Equal(1, verb.Run(arguments, new ToolConsole(Stream.Null, full, Stream.Null)));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public void Progress_is_only_at_a_terminal_hides_no_question_and_leaves_nothing(bool isTerminal, bool isDumb) => Play(machines =>
    {
        MachineCommand verb = VerbWith(static line =>
        {
            line.ShowProgress("Copying\nkeys");
            var progress = new Progress(line.Log(line.Commands), "keys", 4);
            Ambient.Sleep(2000);
            progress.Advance(1);
            Ambient.Sleep(2000);
            line.Console.WriteError("Go on? ");
            Ambient.Sleep(2000);
            line.Print("done");
            Ambient.Sleep(2000);
        });
        string output = AssertExit(0, new VirtualTool(machines.World,
            both => verb.Run([], new ToolConsole(Stream.Null, both, both) { ErrorIsTerminal = isTerminal, IsDumb = isDumb })));
        if (isTerminal && !isDumb)
        {
            Assert.Matches(@"\[0:01\] Copying keys\e.*\[0:03\] Copying keys: 25%, 1 of 4 keys.*done\n.*\[0:07\]", output);
            output = Regex.Replace(output, @".*\r\e\[K", "").Trim();
        }

        Assert.Equal("Go on? done", output);
    });

    [Theory]
    [InlineData(true, "file", false)]
    [InlineData(true, "--json", true)]
    [InlineData(false, "/dev/stdin", false)]
    public void Progress_leaves_the_terminal_to_a_pager_and_to_typed_input(bool isPiped, string argument, bool isShown) => Play(machines =>
    {
        using Stream output = isPiped ? new AnonymousPipeServerStream(PipeDirection.Out) : Stream.Null;
        MachineCommand verb = VerbWith(static line =>
        {
            line.ShowProgress("Copying");
            Ambient.Sleep(2000);
        });
        string text = AssertExit(0, new VirtualTool(machines.World, error =>
            verb.Run([argument], new ToolConsole(Stream.Null, output, error) { InputIsTerminal = true, ErrorIsTerminal = true })));
        Assert.Equal(isShown, text.Contains("Copying", StringComparison.Ordinal));
    });

    [Fact]
    public void A_password_is_only_in_the_document() => Play(static machines =>
    {
        TheftTests.FormSingleShard(machines);
        Assert.All(["connect --show-password", "connect redis-py --show-password", "rotate password", "rotate --stolen none"], command =>
        {
            VerbDocument document = VerbDocument.Of(machines, 1, command, answer: "yes\n");
            string password = machines.FileOn(1, "secrets/password")!.Trim();
            Assert.Equal(password, $"{document.One("login")["password"]}");
            Assert.DoesNotContain(password, document.Text);
        });
    });

    [Fact, Trait("length", "long")]
    public void A_script_reads_a_cluster_from_its_set_up_to_its_stop() => Play(static machines =>
    {
        machines.Type(9, "create --sharded --nodes 1");
        VerbDocument waiting = VerbDocument.Of(machines, 9, "status --wait 3", "findings", answer: "");
        Assert.Equal(["awaits-machines"], waiting.FindingCodes);
        Assert.Contains("] Waiting, 1 problem: The cluster waits", waiting.Text);
        JsonNode finding = waiting.Root["findings"]![0]!;
        Assert.Equal("code severity subject problem reason remedy commands", NamesOf(finding));
        Assert.Equal("program verb arguments placeholders machine condition subject text", NamesOf(finding["commands"]![0]!));
        machines[9].PowerFailure();
        machines.Type(1, "create");
        machines.Join(2);
        machines.Join(3);
        machines.Type(1, "status --wait");
        ReadBackup(machines);
        ReadAccess(machines);

        VerbDocument.Of(machines, 1, "scale --replicas 1", "not-confirmed", answer: "no\n");
        Assert.Contains("Go on?", AssertExit(1, LeavingTests.AtTerminal(machines, 1, "no", "scale --replicas 1 --json")));
        VerbDocument plan = VerbDocument.Of(machines, 1, "scale --replicas 1 --dry-run");
        Assert.Equal((2, 1), ((int)plan.One("present")["replicas"]!, (int)plan.One("target")["replicas"]!));
        VerbDocument.Of(machines, 1, "drain 10.1.0.3", "failed");

        Assert.Empty(VerbDocument.Of(machines, 3, "service check").FindingCodes);
        VerbDocument.Of(machines, 3, "service stop");
        Assert.Equal(["machine-needed"], VerbDocument.Of(machines, 2, "service check", "findings").FindingCodes);
        VerbDocument.Of(machines, 2, "service stop", "not-confirmed", answer: "no\n");
        Assert.Equal(["up", "up", "down"],
            VerbDocument.Of(machines, 1, "status", "findings").All("machine").Select(static it => $"{it["state"]}"));
        machines.Reboot(1);
        machines.Reboot(2);
        VerbDocument.Of(machines, 1, "regions", "unreachable");
    });

    private static void ReadBackup(SimulatedMachines machines)
    {
        VerbDocument.Of(machines, 1, "backup --list", "no-backup");
        VerbDocument.Of(machines, 1, "backup /var/lib/hexad/backup");
        foreach (string command in (string[])["mset a 1 b 2", "flushdb", "set c 3"])
        {
            machines.Type(1, $"cli -e {command}");
            Ambient.Sleep(100);
        }

        long snapshotMs = (long)VerbDocument.Of(machines, 2, "backup --now").One("snapshot")["unix_ms"]!;
        Assert.All([1, 2], number => Assert.Equal(1, (int)VerbDocument.Of(machines, number, "backup --check").One("check")["keys"]!));
        VerbDocument list = VerbDocument.Of(machines, 1, "backup --list");
        Assert.InRange(snapshotMs, (long)list.One("range")["from_unix_ms"]!, (long)list.One("range")["to_unix_ms"]!);
        string restore = $"restore --only-missing --until {list.One("flush")["unix_ms"]}";
        JsonObject plan = VerbDocument.Of(machines, 1, $"{restore} --dry-run").Root;
        Assert.Equal((true, "restore", 0), ((bool)plan["dry_run"]!, $"{plan["plan"]![1]!["action"]}", (int)plan["done_steps"]!));
        VerbDocument.Of(machines, 1, $"{restore} --pattern *", "not-confirmed");
        VerbDocument.Of(machines, 1, restore);
        VerbDocument.Of(machines, 1, "backup /other", "not-confirmed", answer: "no\n");

        VerbDocument status = VerbDocument.Of(machines, 3, "status --wait");
        Assert.Equal((3, 2), ((int)status.One("shard")["keys"]!, status.One("shard")["replicas"]!.AsArray().Count));
        Assert.Equal(("idle", "10.1.0.1"), ($"{status.One("cluster")["manager"]}", $"{status.One("backup")["machine"]}"));
    }

    private static void ReadAccess(SimulatedMachines machines)
    {
        string password = machines.FileOn(1, "secrets/password")!.Trim();
        Assert.Equal("writable", $"{VerbDocument.Of(machines, 1, "regions").One("region")["state"]}");
        Assert.Equal(26379, (int)VerbDocument.Of(machines, 1, "clients").One("ports")["sentinel_port"]!);
        Assert.Equal(password, $"{VerbDocument.Of(machines, 1, "connect --show-password").One("login")["password"]}");
        VerbDocument settings = VerbDocument.Of(machines, 1, "connect redis-py");
        Assert.Contains("Sentinel", $"{settings.One("settings")["text"]}");
        VerbDocument theft = VerbDocument.Of(machines, 1, "rotate --stolen none", "not-confirmed");
        Assert.Contains($"--confirm {theft.One("confirmation")["code"]}", theft.Text);
        Assert.NotEmpty(theft.All("access"));
        Assert.All(theft.All("access"), entry => Assert.Contains($"{entry["description"]}", theft.Text));
        Assert.DoesNotContain(password, $"{settings.Root}{theft.Root}");
        Assert.Equal(0, (int)VerbDocument.Of(machines, 1, "rotate password --finish").One("old-clients")["count"]!);
    }

    private static string NamesOf(JsonNode node) => string.Join(' ', node.AsObject().Select(static member => member.Key));

    private static MachineCommand VerbWith(Action<CommandLine> body)
    {
        return new MachineCommand("test", "[FILE]", "", [VerbRun.Json], Run) { Example = "" };

        int Run(CommandLine line)
        {
            body(line);
            return 0;
        }
    }
}
