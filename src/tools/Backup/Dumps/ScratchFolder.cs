using System;
using System.Diagnostics;
using System.IO;
using System.Runtime.InteropServices;
using Hexad.Client;

namespace Hexad.Backup;

#pragma warning disable RS0030 // The simulator replaces this whole class: see Create.

/// <summary>
/// A temporary directory, and a server that works in it, which go with this process even if that is killed. A second process of this
/// program owns them, and waits for the end of its standard input. The container image has no shell for that.
/// </summary>
public sealed class ScratchFolder : IScratchFolder
{
    /// <summary>The first argument of that process.</summary>
    public const string Verb = "scratch-folder";

    private const int KillPatienceMs = 1000;

    private readonly Process _owner;
    private Process? _server;

    /// <summary>Creates the directory.</summary>
    /// <exception cref="IOException">That has failed.</exception>
    public ScratchFolder()
    {
        (string program, string[] leading) = Invocation.Server;
        _owner = Process.Start(new ProcessStartInfo(program, [.. leading[..^1], Verb])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        Root = _owner.StandardOutput.ReadLine() ?? "";
        if (Directory.Exists(Root)) return;
        Dispose();
        throw new IOException($"No temporary directory can be created. Name a place for it in TMPDIR. {Root}");
    }

    /// <summary>Its path.</summary>
    public string Root { get; }

    /// <inheritdoc/>
    public long FreeBytes => new DriveInfo(Root).AvailableFreeSpace;

    /// <summary>Creates the directory, or lets the simulator do that.</summary>
    public static IScratchFolder Create() => Ambient.Host?.CreateScratchFolder() ?? new ScratchFolder();

    /// <summary>The program of the owner: prints the path, and reads the id of the server. An empty line takes that back.</summary>
    public static int Own()
    {
        // A terminal and a service manager send these to all processes of the tool.
        using PosixSignalRegistration interrupt = Ignore(PosixSignal.SIGINT), terminate = Ignore(PosixSignal.SIGTERM);
        using PosixSignalRegistration hangUp = Ignore(PosixSignal.SIGHUP);
        try
        {
            DirectoryInfo folder = new(Path.GetFullPath(CreateOnDisk().FullName));
            Console.WriteLine(folder.FullName);
            string last = "";
            while (Console.ReadLine() is { } line) last = line;
            if (int.TryParse(last, out int id)) Kill(id);
            folder.Delete(recursive: true);
            return 0;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Console.WriteLine(e.Message);
            return 1;
        }

        static PosixSignalRegistration Ignore(PosixSignal signal) => PosixSignalRegistration.Create(signal, static it => it.Cancel = true);
    }

    /// <summary>Starts the server, whose output is dropped.</summary>
    public void StartServer(string[] options)
    {
        (string program, string[] leading) = Invocation.Server;
        _server = Process.Start(new ProcessStartInfo(program, [.. leading, .. options])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        _owner.StandardInput.WriteLine(_server.Id);
        _server.BeginOutputReadLine();
        _server.BeginErrorReadLine();
    }

    public bool WaitForExit(int timeoutMs) => _server!.WaitForExit(timeoutMs);

    public void Dispose()
    {
        if (_server is not null)
        {
            _server.Kill();
            _server.WaitForExit();
            _server.Dispose();
            _owner.StandardInput.WriteLine();
        }

        _owner.StandardInput.Close();
        _owner.WaitForExit();
        _owner.Dispose();
    }

    // Where /tmp is in memory, the files would be a second copy of the data there.
    private static DirectoryInfo CreateOnDisk()
    {
        const string Prefix = "hexad-restore-", Variable = "TMPDIR", Mounts = "/proc/self/mounts";
        bool isInMemory = Environment.GetEnvironmentVariable(Variable) is null && File.Exists(Mounts)
            && File.ReadAllText(Mounts).Contains(" /tmp tmpfs ", StringComparison.Ordinal);
        if (isInMemory) Environment.SetEnvironmentVariable(Variable, "/var/tmp");
        try
        {
            return Directory.CreateTempSubdirectory(Prefix);
        }
        catch (Exception e) when (isInMemory && e is IOException or UnauthorizedAccessException)
        {
            // A read-only container has no other place.
            Environment.SetEnvironmentVariable(Variable, null);
            return Directory.CreateTempSubdirectory(Prefix);
        }
    }

    private static void Kill(int id)
    {
        try
        {
            using var server = Process.GetProcessById(id);
            server.Kill();
            server.WaitForExit(KillPatienceMs);
        }
        catch (ArgumentException)
        {
            // It has ended by itself.
        }
    }
}
