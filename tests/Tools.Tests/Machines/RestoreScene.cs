using System;
using System.IO;
using System.Linq;
using System.Text;
using System.Threading;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Life;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>Three machines with a backup of some keys, a library and a user. A restore on machine 1 can be held before a request.</summary>
internal sealed class RestoreScene
{
    public const string Folder = "/var/backups/hexad/shop";
    public const int KeyCount = 150;

    private const int PatienceMs = 120_000;

    private readonly SimulatedMachines _machines;
    private bool _isHeld;

    public RestoreScene(SimulatedMachines machines, bool isSharded = false, bool isBucket = true)
    {
        _machines = machines;
        machines.Type(1, isSharded ? "create --sharded --replicas 1" : "create");
        machines.Join(2);
        machines.Join(3);
        machines.Type(1, "status --wait");
        SetAll("saved");
        TheftTests.LoadLibrary(machines, "library", "1");
        Call("acl setuser shop on >shop");
        machines.Type(1, $"backup {(isBucket ? MeantRestoreTests.NewBucket(machines) : Folder)}");
        Restore = $"restore --until {Ambient.UnixMs + 1}";
        // The clocks of the machines differ a little.
        Ambient.Sleep(500);
    }

    /// <summary>The command for the saved data.</summary>
    public string Restore { get; }

    /// <summary>The process that <see cref="BeginAndHold"/> has held.</summary>
    public VirtualTool Worker { get; private set; } = null!;

    private static string[] Keys => [.. Enumerable.Range(0, KeyCount).Select(static i => $"key:{i}")];

    public static void RunOn(SimulatedMachines machines, int number, Action action)
    {
        SimulatedMachines.AssertExit(0, new VirtualTool(machines.World, Run) { Machine = machines[number] });

        int Run(Stream _)
        {
            action();
            return 0;
        }
    }

    public string Call(string command) => _machines.Type(2, $"cli -e {command}");

    public void SetAll(string value) => Call($"mset {string.Join(' ', Keys.Select(key => $"{key} {value}"))}");

    public int CountOf(string value) => Call($"mget {string.Join(' ', Keys)}").Split('\n').Count(line => line == value);

    /// <summary>Returns the verb when the thread that writes is about to send the request of a stage. Null stands for before all.</summary>
    public VirtualTool BeginAndHold(string command, RestoreStage? stage = RestoreStage.Keys)
    {
        // The first batch has up to three requests, one for each shard.
        (string words, int skippedCount) = stage switch
        {
            null => ("\nFENCE\r", 0),
            RestoreStage.Definitions => ("FUNCTION\r\n$7\r\nRESTORE", 0),
            RestoreStage.Keys => ("RESTORE\r\n$6\r\nkey:", 3),
            RestoreStage.Deletions => ("\nUNLINK\r", 0),
            RestoreStage.Changes => ("CHANGES\r\n$2\r\nON", 0),
            RestoreStage.Settings => ("SETTINGS\r\n$6\r\nIMPORT", 0),
            _ => throw new ArgumentOutOfRangeException(nameof(stage)),
        };
        return BeginAndHold(command, words, skippedCount);
    }

    /// <summary>The same for a request with these words, after a number of such requests.</summary>
    public VirtualTool BeginAndHold(string command, string words, int skippedCount)
    {
        _machines.World.HexadStarted += Watch;
        VirtualTool verb = _machines.Begin(1, command);
        Ambient.Host!.Wait(() => _isHeld || verb.HasEnded, PatienceMs);
        _machines.World.HexadStarted -= Watch;
        Assert.True(_isHeld, verb.Output);
        return verb;

        void Watch(VirtualTool tool) => tool.BeforeSend = (node, request) =>
        {
            bool isToCluster = node.Port is > MachineSettings.DefaultPort and < MachineSettings.DefaultPort + 10;
            if (!isToCluster || !Encoding.Latin1.GetString(request).Contains(words) || skippedCount-- != 0) return;
            (Worker, _isHeld) = (tool, true);
            tool.Wait(() => !_isHeld, Timeout.Infinite);
        };
    }

    public void Release() => _isHeld = false;

    /// <summary>The findings about operations in the status of a machine, which must fail if there is one.</summary>
    public PrintedFinding[] FindingsOn(int number)
    {
        VirtualTool status = _machines.Begin(number, "status --json");
        Assert.True(status.WaitForExit(PatienceMs));
        PrintedFinding[] findings = Array.FindAll(PrintedFinding.AllIn(status.Output),
            static found => found.Code is FindingCode.OperationRunning or FindingCode.OperationFailed);
        Assert.True(findings is [] || status.ExitCode != 0, status.Output);
        return findings;
    }

    public void AwaitEnd() => Assert.True(
        Polling.Until(() => FindingsOn(2) is [], PatienceMs, 3000), _machines.Type(2, "operations"));

    /// <summary>Waits until each of these machines reports an unfinished restore, and returns the command that finishes it.</summary>
    public string AwaitFailure(params int[] numbers)
    {
        foreach (int number in numbers)
            Assert.True(Polling.Until(() => FindingsOn(number) is [{ Code: FindingCode.OperationFailed }], PatienceMs, 3000));
        PrintedCommand command = FindingsOn(numbers[0])[0].Commands[0];
        Assert.Equal("restore", command.Verb);
        return $"restore {string.Join(' ', command.Arguments)}";
    }
}
