using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Threading;
using System.Threading.Tasks;

namespace Hexad.Client;

/// <summary>
/// The clocks, waits, threads, signals and random bytes of a tool. They are those of the operating system, unless the simulator has set a
/// <see cref="Host"/>. A tool that waits in any other way stops the simulator, which runs one thread at a time.
/// </summary>
public static class Ambient
{
    private static readonly AsyncLocal<IToolHost?> Current = new();

    /// <summary>What replaces the operating system for this thread and those that it starts; null in the programs.</summary>
    public static IToolHost? Host
    {
        get => Current.Value;
        set => Current.Value = value;
    }

    /// <summary>The clocks and timers.</summary>
    public static TimeProvider Time => Host?.Time ?? TimeProvider.System;

    /// <summary>A reading of the monotonic clock, for <see cref="Elapsed"/>.</summary>
    public static long Timestamp => Time.GetTimestamp();

    /// <summary>The monotonic clock in milliseconds.</summary>
    public static long NowMs => (long)Elapsed(0).TotalMilliseconds;

    /// <summary>The wall clock.</summary>
    public static long UnixMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The name of this machine.</summary>
    public static string HostName => Host?.HostName ?? Environment.MachineName;

    /// <summary>Those of this process's environment.</summary>
    public static IEnumerable<string> VariableNames => Host?.VariableNames ?? Environment.GetEnvironmentVariables().Keys.Cast<string>();

    /// <summary>An environment variable; null if it is not set.</summary>
    public static string? Variable(string name) => Host is { } host ? host.Variable(name) : Environment.GetEnvironmentVariable(name);

    /// <summary>Sets an environment variable of this process. Null removes it.</summary>
    public static void SetVariable(string name, string? value)
    {
        if (Host is { } host) host.SetVariable(name, value);
        else Environment.SetEnvironmentVariable(name, value);
    }

    /// <summary>The time since a <see cref="Timestamp"/>.</summary>
    public static TimeSpan Elapsed(long timestamp) => Time.GetElapsedTime(timestamp);

    /// <summary>Waits for a time.</summary>
    public static void Sleep(int ms)
    {
        if (Host is { } host) host.Wait(null, ms);
        else Thread.Sleep(ms);
    }

    /// <summary>Waits for a time, or until the token is canceled.</summary>
    public static void SleepUnlessCanceled(int ms, CancellationToken token)
    {
        if (Host is { } host) host.Wait(() => token.IsCancellationRequested, ms);
        else token.WaitHandle.WaitOne(ms);
    }

    /// <summary>Runs a function on a new thread.</summary>
    public static Task<T> Start<T>(Func<T> work) =>
        Host?.Start(work) ?? Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Runs an action on a background thread, whose exception ends the process. The task ends with the action.</summary>
    public static Task Spawn(Action work)
    {
        var end = new TaskCompletionSource();
        if (Host is { } host) host.Spawn(Run);
        else new Thread(Run) { IsBackground = true }.Start();
        return end.Task;

        void Run()
        {
            work();
            end.SetResult();
        }
    }

    /// <summary>Listens at an IP address and a port, with TLS unless there are no files for that.</summary>
    /// <exception cref="System.Net.Sockets.SocketException">It cannot listen there.</exception>
    /// <exception cref="Tls.TlsException">The certificate cannot be used.</exception>
    public static IListener Listen(Endpoint place, TlsFiles? tls = null) => Host?.Listen(place, tls) ?? new SocketListener(place, tls);

    /// <summary>Waits until a task has ended, in whatever way; false after the timeout.</summary>
    public static bool Wait(Task task, int timeoutMs = Timeout.Infinite) =>
        Host?.Wait(() => task.IsCompleted, timeoutMs) ?? Task.WaitAny([task], timeoutMs) == 0;

    /// <summary>Waits for the result of a task, or throws its exception.</summary>
    public static T ResultOf<T>(Task<T> task)
    {
        Wait(task);
        return task.GetAwaiter().GetResult();
    }

    /// <summary>Lets a signal call a handler instead of ending the process, until the result is disposed.</summary>
    public static IDisposable OnSignal(PosixSignal signal, Action handler) =>
        Host?.OnSignal(signal, handler) ?? PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            handler();
        });

    /// <summary>Calls a handler before a signal ends the process, until the result is disposed. A simulated tool ends at once.</summary>
    public static IDisposable? BeforeSignal(PosixSignal signal, Action handler) =>
        Host is null ? PosixSignalRegistration.Create(signal, _ => handler()) : null;

    /// <summary>Random bytes, as for an id.</summary>
    public static byte[] RandomBytes(int count) => Host?.RandomBytes(count) ?? RandomNumberGenerator.GetBytes(count);
}
