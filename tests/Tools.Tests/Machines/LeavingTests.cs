using System;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Control;
using Hexad.Life;
using Hexad.Machines;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>Stops and restarts of simulated machines, and the edits for which they are made.</summary>
[Trait("length", "long")]
public sealed class LeavingTests
{
    [Fact]
    public void A_stop_that_takes_the_last_copy_needs_consent() => Play(static machines =>
    {
        machines.Form();
        Assert.StartsWith("OK", machines.Type(2, "service check"));
        Assert.Empty(AssertExit(0, AtTerminal(machines, 3, "no")));
        machines[3].PowerFailure();
        Assert.Contains("last current copy of 1 shard", machines.Type(2, "service check", exitCode: 1));
        Assert.Contains("Nothing was changed", AssertExit(1, AtTerminal(machines, 2, "no")));
        Assert.Contains("Nodes of 10.1.0.3 do not respond", machines.Type(2, "service stop --yes"));
        Assert.Empty(machines.World.ToolsOn(machines[2]));
        Assert.Contains("Go on?", AssertExit(0, AtTerminal(machines, 1, "yes")));
        Assert.Empty(machines.World.ToolsOn(machines[1]));
    });

    [Fact]
    public void A_restart_that_would_fail_stops_nothing() => Play(static machines =>
    {
        machines.Type(1, "create --sharded --replicas 1");
        VirtualTool[] processes = machines.World.ToolsOn(machines[1]);
        Disk disk = machines[1].Disk;
        (string File, string Line, string Refusal)[] cases =
        [
            ("common.conf", "io-thread 2", "common.conf, line 4"), ("machine.conf", "address 10.1.0.99", "address IP"),
            ("common.conf", "bind 10.1.0.1 10.1.0.99", "does not have the address 10.1.0.99"),
            ("node-1/node.conf", "metrics-port 16379", "is in use"), ("machine.conf", "host-names a/b", "no name for a certificate"),
            ("common.conf", $"tls-cert-file {Root}/ca.crt", "Replace the certificate"), ("secrets/bus-secret", "x", "is damaged"),
        ];
        foreach ((string file, string line, string refusal) in cases)
        {
            byte[] before = disk.Peek($"{Root}/{file}")!;
            Append(disk, file, line);
            Assert.Contains(refusal, machines.Type(1, "service restart", exitCode: 1));
            disk.Place($"{Root}/{file}", before);
        }

        Assert.StartsWith("OK", machines.Type(1, "service check"));
        disk.CapacityBytes = disk.UsedBytes;
        Assert.Contains("is full", machines.Type(1, "service restart", exitCode: 1));
        Assert.Equal(processes, machines.World.ToolsOn(machines[1]));

        disk.CapacityBytes = long.MaxValue;
        Append(disk, "machine.conf", "port 7000");
        Assert.Contains("would not start again", machines.Type(1, "service stop --yes"));
        Assert.Contains("write: port 6379", machines.Type(1, "service start", exitCode: 1));
    });

    [Fact]
    public void After_a_boot_a_bad_line_of_one_node_keeps_only_that_one_down_until_it_is_corrected() => Play(static machines =>
    {
        machines.Form();
        machines.Reboot(2);
        Disk disk = machines[2].Disk;
        Append(disk, "node-1/node.conf", $"dir {Root}");
        machines.Begin(2, "service run");
        Assert.Equal("PONG", machines.Type(2, "cli --wait 30 -p 6381 ping").Split('\n')[^1]);
        Assert.Contains($"write: dir {Root}/node-1", machines.Type(1, "status", exitCode: 1));
        Append(disk, "node-1/node.conf", $"dir {Root}/node-1");
        machines.Type(1, "status --wait 60");
        Assert.Null(disk.Find($"{Root}/nodes.conf"));
    });

    [Fact]
    public void A_machine_that_is_being_drained_gets_no_backup_directory() => Play(static machines =>
    {
        machines.Form();
        machines.Join(4);
        machines.Type(1, "cli --cluster manage 10.1.0.1:6380 pause 1h");
        machines.Type(1, "cli --cluster manage 10.1.0.1:6380 drain 10.1.0.1 --cluster-allow-eviction");
        Assert.Contains("is leaving the cluster", machines.Type(1, "backup /var/backups/hexad", exitCode: 1));
    });

    [Fact]
    public void The_check_ends_although_the_nodes_hang() => Play(static machines =>
    {
        machines.Type(1, "create --sharded --replicas 1");
        foreach (VirtualTool tool in machines.World.ToolsOn(machines[1])) tool.SetPaused(true);
        VirtualTool check = machines.Begin(1, "service check");
        Assert.True(check.WaitForExit(StopCheck.LongestMs));
        Assert.Contains("Its nodes do not answer", AssertExit(1, check));
    });

    [Fact]
    public void An_edit_is_named_until_its_remedy_has_put_it_into_effect() => Play(static machines =>
    {
        PrintedFinding[] Notes() => Array.FindAll(PrintedFinding.AllIn(machines.Type(1, "status --json --wait 30")),
            static found => found.Code is FindingCode.EditIgnored or FindingCode.EditAwaitsRestart);

        machines.Form();
        machines.Type(2, "cli -e -p 6380 config set replica-priority 7");
        machines.Type(2, "cli -e -p 6380 config rewrite");
        Assert.Empty(Notes());

        Disk disk = machines[2].Disk;
        Assert.DoesNotMatch("damaged-files|appendonly|bind", Encoding.UTF8.GetString(disk.Peek($"{Root}/node-1/node.conf")!));
        Append(disk, "common.conf", "syslog-ident 777\nslowlog-max-len 77");
        string settings = Encoding.UTF8.GetString(disk.Peek($"{Root}/machine.conf")!);
        disk.Place($"{Root}/machine.conf", Encoding.UTF8.GetBytes(settings.Replace("lost-after 600000", "lost-after 900000")));
        Assert.Contains("syslog-ident", Assert.Single(Notes(), static note => note.Code == FindingCode.EditAwaitsRestart).Problem);
        Assert.Contains($"slowlog-max-len in {Root}/common.conf, line 5 has no effect", machines.Type(2, "service restart"));
        Assert.EndsWith("777", machines.Type(2, "cli -p 6380 config get syslog-ident"));

        PrintedCommand[] remedies = [.. Notes().SelectMany(static note => note.Commands)];
        Assert.Equal(2, remedies.Length);
        foreach (PrintedCommand remedy in remedies) machines.Type(2, string.Join(' ', remedy.Fill(static _ => null)!));
        Assert.Empty(Notes());

        Append(disk, "release.conf", "io-threads 2");
        Append(disk, "machine.conf", "hostnames db.example");
        Assert.Equal(2, Notes().Length);
        Append(disk, "machine.conf", "spares maybe");
        Assert.Contains("machine.conf, line 16", machines.Type(2, "status", exitCode: 1));
    });

    [Theory]
    [InlineData("tcp-backlog 1024")]
    [InlineData("enable-debug-command local", Traits = ["stage", "soak"])]
    [InlineData("tls-session-cache-size 100", Traits = ["stage", "soak"])]
    [InlineData("tls-auth-clients optional")]
    public void Status_is_ok_between_the_restarts_that_change_an_option(string line) => Play(machines =>
    {
        machines.Form();
        foreach (int number in (int[])[1, 2, 3])
        {
            Append(machines[number].Disk, "common.conf", line);
            machines.Type(number, "service restart");
            Assert.Equal(number < 3, machines.Type(number, "status --wait").Contains($"Note: The option {line.Split(' ')[0]}"));
            foreach (string check in number == 1 ? (string[])["status", "status --wait 1 --strict"] : [])
                Assert.Matches($"Risk: The option {line.Split(' ')[0]} is .*\n.*common.conf", machines.Type(1, check, exitCode: 1));
        }
    });

    private static void Append(Disk disk, string file, string line) =>
        disk.Place($"{Root}/{file}", [.. disk.Peek($"{Root}/{file}")!, .. Encoding.UTF8.GetBytes(line + "\n")]);

    internal static VirtualTool AtTerminal(SimulatedMachines machines, int number, string answer, string command = "service stop")
    {
        string[] words = command.Split(' ');
        return new VirtualTool(machines.World, Run) { Machine = machines[number], Arguments = words };

        int Run(Stream output)
        {
            var input = new MemoryStream(Encoding.UTF8.GetBytes(answer + "\n"));
            var terminal = new ToolConsole(input, output, output) { InputIsTerminal = true, OutputIsTerminal = true };
            return new MachinePrograms(static _ => new VirtualNodeLauncher()).Run(words[0], words[1..], terminal);
        }
    }
}
