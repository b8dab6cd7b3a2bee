using System;
using System.Runtime.InteropServices;
using System.Text;
using Hexad.Client;
using Hexad.Engine;
using Hexad.Options;
using Hexad.Simulator.Virtual;

namespace Hexad.Life;

/// <summary>Starts simulated nodes within the tool that creates it.</summary>
internal sealed class VirtualNodeLauncher : INodeLauncher
{
    private readonly VirtualTool _tool = (VirtualTool)Ambient.Host!;
    private readonly IDisposable _signal;
    private bool _isStopping;

    public VirtualNodeLauncher() => _signal = Ambient.OnSignal(PosixSignal.SIGTERM, StopAll);

    public ILaunchedNode Start(string[] arguments)
    {
        _tool.ThrowIfEnded();
        ServerArguments parsed = ServerArguments.Parse(arguments);
        ConfigLoader loaded = ConfigLoader.Load(new ConfigSources
        {
            Path = parsed.Files[0],
            CommandLine = parsed.Lines,
            Read = path => [Read(_tool.Machine.Disk, path)],
            UserFault = CommandTable.FaultOfUser,
        });
        NodeOptions options = loaded.Options;
        if (loaded.Error is { } error) return new RefusedNode(error, options);
        if (!Files.FolderExists(options.Directory)) return new RefusedNode($"Can't chdir to '{options.Directory}'", options);

        Process process = VirtualNode.Start(_tool.Machine, options.Directory, options);
        _tool.Nodes.RemoveAll(static node => node.State == ProcessState.Ended);
        _tool.Nodes.Add(process);
        if (_isStopping) process.Terminate();
        return new LaunchedNode(_tool, process, options);
    }

    public void ReportReady() => _tool.HasReportedReady = true;

    public void Notify(string lines) => _tool.HasReportedReady |= lines.Contains("READY=1", StringComparison.Ordinal);

    public void StopAll()
    {
        _isStopping = true;
        _tool.Nodes.ForEach(static node => node.Terminate());
    }

    public bool WaitForStop(int timeoutMs) => _tool.Wait(() => _isStopping, timeoutMs);

    public void Dispose() => _signal.Dispose();

    private static ConfigFileText Read(Disk disk, string path) => disk.Peek(path) is { } bytes
        ? new ConfigFileText(path, Encoding.UTF8.GetString(bytes), null)
        : new ConfigFileText(path, null, "No such file or directory") { IsMissing = true };

    // A node that is killed alone stands for one that has crashed.
    private sealed class LaunchedNode(VirtualTool tool, Process process, NodeOptions options) : ILaunchedNode
    {
        public bool HasBeenReady => process.HasBeenReady;

        public void RequestStop() => process.Terminate();

        public NodeExit? WaitForExit(int timeoutMs)
        {
            if (!tool.Wait(() => process.State == ProcessState.Ended, timeoutMs)) return null;
            return process.ExitCode is { } code ? new(code, process.LastWarning, options) : new NodeExit(1, "It has crashed.", options);
        }
    }
}
