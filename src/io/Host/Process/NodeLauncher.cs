using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;

using Hexad.Core;
using Hexad.Host.Loop;
using Hexad.Options;
using Hexad.Serving.Seam;

namespace Hexad.Host.Process;

/// <summary>Runs the nodes of a machine's service, each on its thread. Unlike in <see cref="ServerProgram"/>, each fails alone.</summary>
public sealed class NodeLauncher : INodeLauncher
{
    private readonly int _nodeCount;
    private readonly Signals _signals;
    private readonly TaskCompletionSource _stop = new();
    private readonly Lock _lock = new();
    private readonly List<NodeProcess> _running = [];
    private readonly Supervisor? _supervisor;

    /// <summary>Takes over the signals of the process. <paramref name="nodeCount"/> nodes share its limit of open files.</summary>
    public NodeLauncher(int nodeCount)
    {
        _nodeCount = nodeCount;
        ServerProgram.PrepareProcess();
        _signals = ServerProgram.PassSignals(Running, Stop);
        // Even if no node can read its options, systemd must hear of the end of the start.
        _supervisor = Supervisor.Find(isWanted: true, nodeCount);
    }

    /// <inheritdoc/>
    public ILaunchedNode Start(string[] arguments)
    {
        ServerArguments parsed = ServerArguments.Parse(arguments);
        Invariant.That(parsed.Files.Length == 1);
        lock (_lock)
        {
            ConfigLoader loaded = ServerProgram.Load(parsed.Files[0], parsed, ConfigInput.OfProcess(parsed.StandardInput));
            NodeOptions options = loaded.Options;
            if ((ServerProgram.RefusalOf(loaded) ?? ThreadChoice.Fault) is { } fault) return new RefusedNode(fault, options);

            long fileLimit = HostFacts.RaiseFileLimit(_nodeCount * NodeProcess.WantedDescriptors(options)) / _nodeCount;
            var node = new NodeProcess(options, !Platform.IsNative, isDaemon: false, fileLimit, _supervisor is not null)
            {
                Title = _nodeCount == 1 && options.SetProcessTitle ? new ProcessTitle("hexad service") : null,
                CrashesAlone = true,
            };
            if (node.Check() is { } refusal)
            {
                node.Dispose();
                return new RefusedNode(refusal, options);
            }

            foreach (string warning in loaded.Warnings) node.Warn(warning);
            if (_stop.Task.IsCompleted) node.RequestStop(StopReason.Terminate);
            _running.Add(node);
            var exit = new TaskCompletionSource<NodeExit>();
            new Thread(() => exit.SetResult(Run(node, options)), NodeLoop.StackBytes) { Name = node.Name }.Start();
            return new LaunchedNode(node, exit.Task);
        }
    }

    /// <inheritdoc/>
    public void ReportReady() => _supervisor?.ReportReady();

    /// <inheritdoc/>
    public void Notify(string lines) => _supervisor?.Send(lines);

    /// <inheritdoc/>
    public void StopAll() => Stop(StopReason.Terminate);

    /// <inheritdoc/>
    public bool WaitForStop(int timeoutMs) => _stop.Task.Wait(timeoutMs);

    /// <inheritdoc/>
    public void Dispose() => _signals.Dispose();

    private NodeProcess[] Running()
    {
        lock (_lock) return [.. _running];
    }

    private void Stop(StopReason reason)
    {
        _supervisor?.Report(NodePhase.Stopping);
        lock (_lock)
        {
            _stop.TrySetResult();
            foreach (NodeProcess node in _running) node.RequestStop(reason);
        }
    }

    private NodeExit Run(NodeProcess node, NodeOptions options)
    {
        int code = node.Run(isDaemon: false);
        lock (_lock) _running.Remove(node);
        // At a stop, the end of the process does that faster.
        if (!_stop.Task.IsCompleted) node.Release();
        return new NodeExit(code, node.Failure, options);
    }

    private sealed class LaunchedNode(NodeProcess node, Task<NodeExit> exit) : ILaunchedNode
    {
        public bool HasBeenReady => node.HasBeenReady;

        public void RequestStop() => node.RequestStop(StopReason.Terminate);

        public NodeExit? WaitForExit(int timeoutMs) => exit.Wait(timeoutMs) ? exit.Result : null;
    }
}
