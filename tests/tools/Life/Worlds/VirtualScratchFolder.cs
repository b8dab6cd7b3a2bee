using System;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Options;
using Hexad.Simulator.Virtual;

namespace Hexad.Life;

/// <summary>The temporary server of a restore. It gets a copy of the real directory, and a port in place of its Unix socket.</summary>
internal sealed class VirtualScratchFolder : IScratchFolder
{
    private readonly VirtualTool _tool;
    private readonly VirtualWorld _world;
    private Process? _server;

    public VirtualScratchFolder(VirtualTool tool, VirtualWorld world)
    {
        (_tool, _world, Endpoint) = (tool, world, new Endpoint("127.0.0.1", world.TakePort()));
        Root = Directory.CreateDirectory($"{world.Folder}/scratch-{Endpoint.Port}").FullName;
        tool.Resources.Add(this);
    }

    public string Root { get; }

    public Endpoint Endpoint { get; }

    public string? SocketPath { get; private set; }

    public void StartServer(string[] options)
    {
        foreach (string path in Directory.GetFileSystemEntries(Root, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal))
        {
            if (Directory.Exists(path)) _world.Desk.Disk.MakeFolder(path);
            else if ((File.ResolveLinkTarget(path, true) ?? new FileInfo(path)).Exists)
                _world.Desk.Disk.Place(path, File.ReadAllBytes(path));
        }

        string lines = $"{ServerArguments.Parse(options).Lines}\nport {Endpoint.Port}\nprotected-mode no";
        NodeOptions loaded = VirtualNode.Load(new ConfigSources { CommandLine = lines, Read = static _ => [] });
        File.WriteAllText(SocketPath = loaded.UnixSocket!, "");
        _server = VirtualNode.Start(_world.Desk, Root, loaded);
        _server.Notes = new FileInfo(loaded.LogFile);
    }

    public bool WaitForExit(int timeoutMs) => _tool.Wait(() => _server!.State == ProcessState.Ended, timeoutMs);

    public void Dispose()
    {
        if (!_tool.Resources.Remove(this)) return;
        _server?.Discard();
        Directory.Delete(Root, recursive: true);
    }
}
