using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using System.Text;
using System.Threading;
using Hexad.Client;
using Hexad.Engine;
using Hexad.Options;
using Hexad.Simulator.Virtual;

namespace Hexad.Life;

/// <summary><c>hexad server</c> within a tool: a node for each file. As in the real program, one that fails stops the others.</summary>
internal static class VirtualServerProgram
{
    public static int Run(string[] arguments)
    {
        var tool = (VirtualTool)Ambient.Host!;
        ServerArguments parsed = ServerArguments.Parse(arguments);
        ConfigLoader[] loaded = [.. parsed.Files.Select(file => Load(tool.Machine.Disk, file, parsed.Lines))];
        if (Array.Find(loaded, static one => one.Error is not null) is { } refused) return Fail(tool, refused.Error!);

        List<Process> nodes = tool.Nodes;
        nodes.AddRange(loaded.Select(one => VirtualNode.Start(tool.Machine, one.Options.Directory, one.Options)));
        using IDisposable signal = Ambient.OnSignal(PosixSignal.SIGTERM, StopAll);
        tool.Wait(() => HaveEnded() || Failed() is not null, Timeout.Infinite);
        StopAll();
        tool.Wait(HaveEnded, Timeout.Infinite);
        return Failed() is { } failed ? Fail(tool, string.Join('\n', failed.LastLog.TakeLast(3))) : 0;

        void StopAll() => nodes.ForEach(static node => node.Terminate());
        bool HaveEnded() => nodes.TrueForAll(static node => node.State == ProcessState.Ended);
        Process? Failed() => nodes.Find(static node => node is { State: ProcessState.Ended, ExitCode: not 0 });
    }

    private static ConfigLoader Load(Disk disk, string file, string? commandLine) => ConfigLoader.Load(new ConfigSources
    {
        Path = file,
        CommandLine = commandLine,
        Read = path => [Read(disk, path)],
        UserFault = CommandTable.FaultOfUser,
    });

    private static ConfigFileText Read(Disk disk, string path) => disk.Peek(path) is { } bytes
        ? new ConfigFileText(path, Encoding.UTF8.GetString(bytes), null)
        : new ConfigFileText(path, null, "No such file or directory") { IsMissing = true };

    private static int Fail(VirtualTool tool, string reason)
    {
        tool.MachineSystem.OpenConsole().WriteError(reason);
        return 1;
    }
}
