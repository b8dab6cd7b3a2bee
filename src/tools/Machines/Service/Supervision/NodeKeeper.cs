// Keeps one node of a machine running, on a thread of the nodes' process. Each run ends in one of these ways:
//
//   the process stops                                                                 ─▶ the end
//   it has missed a change of secrets                                                 ─▶ the next run
//   Failed            ─ a pause that doubles, or "service start"                      ─▶ the next run
//   ShutDown          ─ "service start"                                               ─▶ the next run
//   DamagedData       ─ its shard serves without it: the data is set aside            ─▶ the next run, as an empty member
//   DamagedIdentity   ─ all shards serve without it: data and records are set aside   ─▶ the next run, as a new node
//   its shard's slots were given away, and the cluster has forgotten it: the same     ─▶ the next run, as a new node
//
// A damaged last copy waits for "hexad mend". Nothing else replaces intact files that the node cannot load.
// While its node serves, the thread sleeps, and allocates nothing.
using System;
using System.Collections.Generic;
using System.IO;
using System.Threading;

using Hexad.Client;
using Hexad.Control;
using Hexad.Core;
using Hexad.Options;

namespace Hexad.Machines;

internal sealed class NodeKeeper(MachineDirectory machine, int index, INodeLauncher launcher, Action<string> log, Action changed)
{
    private const int PollEveryMs = 250, AskEveryMs = 1000, FirstPauseMs = 500, LongestPauseMs = 30_000, ProbationMs = 60_000;

    private readonly CopyRepair _copy = new(machine, index);
    private readonly ToolLock _starting = new();
    private volatile ILaunchedNode? _running, _outdated;
    private volatile NodeTrouble? _trouble;
    private volatile bool _isFirstStartOver;
    private bool _isTroubleStored, _hasFailedWhileServing;
    private int _failureCount;

    // Only between two runs of the first node.
    private ProbeRelay? _probeRelay;

    // What the operator has chosen for the next run.
    private DamagedFiles _damagedFiles = DamagedFiles.Wait;

    /// <summary>Whether the node has been ready, or in trouble.</summary>
    public bool IsFirstStartOver => _isFirstStartOver;

    public bool IsShutDown => _trouble?.Kind == TroubleKind.ShutDown;

    /// <summary>Not 0 if the node was serving, and has failed while the process stopped.</summary>
    public int ExitCode { get; private set; }

    private Endpoint Address => machine.Nodes[index];

    /// <summary>Returns when the process stops, and the node has ended.</summary>
    public void Run()
    {
        while (!launcher.WaitForStop(0))
        {
            try
            {
                RunOnce();
            }
            catch (Exception e) when (MachineException.IsExpected(e))
            {
                RelayProbes();
                PauseAfterFailure(e.Message);
            }

            _probeRelay?.Dispose();
            _probeRelay = null;
        }
    }

    /// <summary>Stops the present run, and returns it; null if there is none. It is for another thread.</summary>
    public ILaunchedNode? RequestRestart()
    {
        using (_starting.Enter())
        {
            ILaunchedNode? node = _outdated = _running;
            node?.RequestStop();
            return node;
        }
    }

    private void RunOnce()
    {
        ConfigStart.PrepareNode(machine, index);
        // A rotation leaves out a node that is down. So that state ends before the node reads the secrets.
        Publish(_trouble is { Kind: TroubleKind.Failed } failed && _failureCount > 0 ? failed with { Kind = TroubleKind.Restarted } : null);
        _copy.PrepareStart();
        bool isClientPortClosed = SetupMarks.KeepsClientsOut(machine);
        ILaunchedNode node = Start();
        _damagedFiles = DamagedFiles.Wait;

        Mending? mending = AwaitLoad(node);
        bool isRunning = mending is null && node.HasBeenReady;
        if (isRunning) Accompany(node, isClientPortClosed);
        bool isRemoved = isRunning && AwaitRemoval(node);
        if (mending is not null || isRemoved) node.RequestStop();
        NodeExit exit = node.WaitForExit(Timeout.Infinite)!;
        _running = null;
        _hasFailedWhileServing = node.HasBeenReady && exit.Code != 0;
        // CONFIG SET may have moved or closed that port.
        if (!node.HasBeenReady || exit.Options.MetricsPort == machine.Settings.MetricsPort) RelayProbes();

        if (launcher.WaitForStop(0)) End(exit);
        else if (mending is { } chosen) Mend(chosen, exit);
        else if (isRemoved) Log($"was removed, and starts as a new node. Its files are in {_copy.MoveRemovedAside(exit.Options).Path}.");
        else if (exit.Code == 0 && node == _outdated) _outdated = null;
        else if (exit.Code == 0) RestAfterShutdown();
        else if (exit.Code == ExitCodes.DamagedIdentity) AwaitNewIdentity(exit);
        else if (exit.Code == ExitCodes.UnfitData) PauseWithUnfitData(exit);
        else PauseAfterFailure(exit.Error);
    }

    private ILaunchedNode Start()
    {
        var configs = new NodeConfigs(machine);
        string[] arguments = [configs.FileOf(index), "--damaged-files", Codes.Of(_damagedFiles), .. configs.ServerArguments];
        using (_starting.Enter()) return _running = launcher.Start(arguments);
    }

    private void RelayProbes()
    {
        bool isInContainer = new ContainerFolder(machine).IsRunning;
        if (index != 0 || (machine.Nodes.Count == 1 && !isInContainer) || launcher.WaitForStop(0)) return;
        try
        {
            // The configuration files may move or close that port.
            string? chosenPort = machine.AcceptedOptions(index)?.GetValueOrDefault("metrics-port");
            if (chosenPort is null || chosenPort == $"{machine.Settings.MetricsPort}")
                _probeRelay ??= new ProbeRelay(machine.Settings, isInContainer);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            Log($"is down, and the other nodes cannot answer at its port {machine.Settings.MetricsPort}: {e.Message}");
        }
    }

    // Null when the node is ready or has ended.
    private Mending? AwaitLoad(ILaunchedNode node)
    {
        using var nodes = new LocalNodes(machine);
        while (node.WaitForExit(PollEveryMs) is null && !node.HasBeenReady)
        {
            if (nodes.DamageOf(Address) is not var (reason, isReplaceable)) continue;
            Enter(TroubleKind.DamagedData, reason);
            if ((isReplaceable ? Mending.StartEmpty : _copy.Ordered) is { } mending) return mending;
        }

        return null;
    }

    private void Accompany(ILaunchedNode node, bool isClientPortClosed)
    {
        EndFirstStart();
        // A failure to start is over now. One that came later may come again.
        if (!_hasFailedWhileServing) ForgetFailures();
        // The machine may become a member between two runs of the node.
        while (isClientPortClosed && node.WaitForExit(AskEveryMs) is null) isClientPortClosed = !TryOpenClientPort();
        if (_failureCount > 0 && node.WaitForExit(ProbationMs) is null) ForgetFailures();
    }

    // A node without slots may have the only copy of their keys. So it stays as long as the cluster knows it, for "recover" to take them.
    private bool AwaitRemoval(ILaunchedNode node)
    {
        for (int waitMs = 0; node.WaitForExit(waitMs) is null && _copy.HasLostAllSlots(); waitMs = AskEveryMs)
        {
            try
            {
                if (_copy.IsForgotten()) return true;
            }
            catch (Exception e) when (MachineException.IsExpected(e))
            {
                Log($"has lost its slots, and it is unknown whether the cluster has removed it: {e.Message}");
            }
        }

        return false;
    }

    private bool TryOpenClientPort()
    {
        using var nodes = new LocalNodes(machine);
        return !SetupMarks.KeepsClientsOut(machine) && nodes.TryCall(Address, "CONFIG", "SET", "primary-port-closed", "no") is not null;
    }

    private void ForgetFailures()
    {
        _failureCount = 0;
        Publish(null);
    }

    private void End(NodeExit exit)
    {
        if (!_hasFailedWhileServing) return;
        ExitCode = exit.Code;
        Log($"has failed while it stopped: {exit.Error}");
    }

    private void RestAfterShutdown()
    {
        Enter(TroubleKind.ShutDown, "");
        // Without the file, nobody could ask for a start.
        Rest(_isTroubleStored ? long.MaxValue : LongestPauseMs);
    }

    private void PauseAfterFailure(string error, bool hasUnfitData = false)
    {
        _failureCount++;
        Enter(TroubleKind.Failed, error, hasUnfitData);
        Rest((long)Math.Min(FirstPauseMs * Math.Pow(2, _failureCount - 1), LongestPauseMs));
    }

    private void PauseWithUnfitData(NodeExit exit)
    {
        PauseAfterFailure(exit.Error, hasUnfitData: true);
        if (_copy.Ordered is not { } mending) return;
        _failureCount = 0;
        Mend(mending, exit);
        ForgetFailures();
    }

    private void AwaitNewIdentity(NodeExit exit)
    {
        do
        {
            Enter(TroubleKind.DamagedIdentity, exit.Error);
            if ((_copy.DoAllShardsServeWithout() ? Mending.StartEmpty : _copy.Ordered) is not { } mending) continue;
            Mend(mending, exit);
            return;
        }
        while (Rest(AskEveryMs));
    }

    private void Mend(Mending mending, NodeExit exit)
    {
        Invariant.That(_trouble is { IsDamage: true } or { HasUnfitData: true });
        if (mending == Mending.LoadAnyway)
        {
            _damagedFiles = DamagedFiles.Load;
            Log("loads its damaged files, as the operator has chosen.");
            return;
        }

        Log($"starts empty. Its files are in {_copy.MoveAside(_trouble!, exit.Options).Path}.");
        // A disk on which new files are damaged too must not be filled with them.
        if (_failureCount++ > 1) Rest(LongestPauseMs);
    }

    // False if a stop of the process, "service start" or "mend" has cut it short.
    private bool Rest(long durationMs)
    {
        for (long startMs = Ambient.NowMs; Ambient.NowMs - startMs < durationMs;)
        {
            if (launcher.WaitForStop(PollEveryMs)) return false;
            if (_trouble is { HasUnfitData: true } && _copy.Ordered is not null) return false;
            if (!_isTroubleStored || NodeTrouble.IsStored(machine, index)) continue;
            _failureCount = 0;
            return false;
        }

        return true;
    }

    private void Enter(TroubleKind kind, string error, bool hasUnfitData = false)
    {
        string line = string.Join(' ', error.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries));
        var trouble = new NodeTrouble(kind, _failureCount, line, hasUnfitData);
        if (trouble != _trouble) Log($"{NodeTroubleFindings.Describe(trouble)} {line}".TrimEnd());
        if (trouble != _trouble || !_isTroubleStored) Publish(trouble);
        EndFirstStart();
    }

    private void EndFirstStart()
    {
        _isFirstStartOver = true;
        changed();
    }

    private void Publish(NodeTrouble? trouble)
    {
        bool isNew = trouble != _trouble;
        (_trouble, _isTroubleStored) = (trouble, false);
        try
        {
            NodeTrouble.Store(machine, index, trouble);
            _isTroubleStored = true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (isNew) Log($"has a state that cannot be stored: {e.Message}");
        }
    }

    private void Log(string predicate) => log($"{TimeText.Of(Ambient.UnixMs)} nodes: The node {Address} {predicate}");
}
