using System.Text;
using Hexad.Client;
using Hexad.Options;
using Hexad.Simulator.Virtual;

namespace Hexad.Life;

/// <summary>The temporary server of a restore, on the machine of its tool. It gets a port in place of its Unix socket.</summary>
internal sealed class VirtualScratchFolder : IScratchFolder
{
    private readonly VirtualTool _tool;
    private readonly Simulator.Virtual.Machine _machine;
    private Process? _server;
    private string _logFile = "";

    public VirtualScratchFolder(VirtualTool tool, VirtualWorld world)
    {
        tool.ThrowIfEnded();
        (_tool, _machine, Endpoint) = (tool, tool.Machine, new Endpoint("127.0.0.1", world.TakePort()));
        Root = $"{VirtualFiles.TemporaryFolder}/scratch-{Endpoint.Port}";
        _machine.Disk.MakeFolder(Root);
        tool.Resources.Add(this);
    }

    public string Root { get; }

    public long FreeBytes => _tool.MachineSystem.SpaceOf(Root).FreeBytes;

    public Endpoint Endpoint { get; }

    public string? SocketPath { get; private set; }

    public void StartServer(string[] options)
    {
        string lines = $"{ServerArguments.Parse(options).Lines}\nport {Endpoint.Port}\nprotected-mode no";
        NodeOptions loaded = VirtualNode.Load(new ConfigSources { CommandLine = lines, Read = static _ => [] });
        (SocketPath, _logFile) = (loaded.UnixSocket!, loaded.LogFile);
        Files.WriteAllText(SocketPath, "");
        _server = VirtualNode.Start(_machine, Root, loaded);
        _server.Notes = this;
    }

    /// <summary>Appends a line to the log file of the server, as far as the disk has room.</summary>
    public void Log(string line)
    {
        DiskFile file = _machine.Disk.Find(_logFile) ?? _machine.Disk.Make(_logFile);
        _machine.Disk.Write(_logFile, file, file.Length, Encoding.UTF8.GetBytes(line + "\n"));
    }

    public bool WaitForExit(int timeoutMs) => _tool.Wait(() => _server!.State == ProcessState.Ended, timeoutMs);

    public void Dispose()
    {
        if (!_tool.Resources.Remove(this)) return;
        _server?.Discard();
        _machine.Disk.DeleteFolder(Root);
    }
}
