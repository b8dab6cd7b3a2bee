using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Runtime.InteropServices;
using System.Threading;
using System.Threading.Tasks;

namespace Hexad.Processes;

/// <summary>Runs a measurement so that no server and no temporary file outlasts it, also if it fails or a signal ends it.</summary>
public static class Supervisor
{
    private const int Failed = 1, Misused = 2, Interrupted = 130;

    /// <summary>Returns the exit code.</summary>
    public static int Run(Func<int> measurement)
    {
        string folder = Directory.CreateTempSubdirectory("hexad-bench-").FullName;
        Environment.SetEnvironmentVariable("TMPDIR", folder);
        var outcome = new TaskCompletionSource<(int Code, string? Why)>();
        PosixSignal[] signals = [PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP, PosixSignal.SIGQUIT];
        PosixSignalRegistration[] handlers = Array.ConvertAll(signals, signal => PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            outcome.TrySetResult((Interrupted, $"{signal}: stopping all servers"));
        }));
        var worker = new Thread(() => outcome.TrySetResult(Attempt(measurement)));
        worker.Start();
        (int code, string? why) = outcome.Task.Result;
        if (why is not null) Console.Error.WriteLine(why);

        // The interrupt ends a pause of the worker, and the end of the servers a call. Until then, it may start more.
        worker.Interrupt();
        KillChildren();
        worker.Join();
        KillChildren();
        Directory.Delete(folder, recursive: true);
        foreach (PosixSignalRegistration handler in handlers) handler.Dispose();
        return code;
    }

    private static (int Code, string? Why) Attempt(Func<int> measurement)
    {
        try
        {
            return (measurement(), null);
        }
        catch (UsageException wrong)
        {
            return (Misused, wrong.Message);
        }
        catch (Exception failure)
        {
            return (Failed, failure.ToString());
        }
    }

    private static void KillChildren()
    {
        Process[] all = Process.GetProcesses();
        List<Process> children = [.. all.Where(IsChild)];
        foreach (Process child in children) child.Kill();
        foreach (Process child in children) child.WaitForExit();
        foreach (Process process in all) process.Dispose();
    }

    private static bool IsChild(Process process)
    {
        try
        {
            string line = string.Create(CultureInfo.InvariantCulture, $"PPid:\t{Environment.ProcessId}");
            return File.ReadLines($"/proc/{process.Id}/status").Contains(line);
        }
        catch (Exception ended) when (ended is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
