using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using System.Threading.Tasks;

namespace Hexad.Client;

/// <summary>What the simulator gives a tool in place of the operating system, through <see cref="Ambient"/>.</summary>
public interface IToolHost
{
    /// <summary>The clocks and timers.</summary>
    TimeProvider Time { get; }

    /// <summary>The files of the tool's machine.</summary>
    IFileSystem Files { get; }

    /// <summary>Its processes and hardware.</summary>
    IMachineSystem MachineSystem { get; }

    /// <summary>The keys and signatures of new certificates.</summary>
    IKeySource Keys { get; }

    /// <summary>The name under which the tool was started.</summary>
    string ProgramName { get; }

    /// <summary>The name of the tool's machine.</summary>
    string HostName { get; }

    /// <summary>Those of the tool's environment.</summary>
    IEnumerable<string> VariableNames { get; }

    /// <summary>An environment variable; null if it is not set.</summary>
    string? Variable(string name);

    /// <summary>Sets an environment variable of the tool. Null removes it.</summary>
    void SetVariable(string name, string? value);

    /// <summary>The objects at an address of the form s3://BUCKET/PREFIX, with the login that these AWS variables give.</summary>
    IObjectStore OpenBucket(string address, Func<string, string?> variables);

    /// <summary>Lets time pass until a condition holds; false after the timeout, of which -1 means none.</summary>
    bool Wait(Func<bool>? condition, int timeoutMs);

    /// <summary>Runs a function on a new thread.</summary>
    Task<T> Start<T>(Func<T> work);

    /// <summary>Runs an action on a new thread, whose exception ends the process.</summary>
    void Spawn(Action work);

    /// <summary>Lets a signal call a handler, until the result is disposed.</summary>
    IDisposable OnSignal(PosixSignal signal, Action handler);

    /// <summary>Random bytes.</summary>
    byte[] RandomBytes(int count);

    /// <summary>Connects to a server.</summary>
    /// <exception cref="ConnectionException">That failed.</exception>
    IByteTransport Connect(Endpoint endpoint, ConnectOptions options);

    /// <summary>See <see cref="Ambient.Listen"/>.</summary>
    IListener Listen(Endpoint place, TlsFiles? tls);

    /// <summary>Creates a temporary directory that goes with the tool.</summary>
    IScratchFolder CreateScratchFolder();
}

/// <summary>A temporary directory, and a server that works in it. Both go when this is disposed, or when the tool is killed.</summary>
public interface IScratchFolder : IDisposable
{
    /// <summary>Its path.</summary>
    string Root { get; }

    /// <summary>The room on its disk.</summary>
    long FreeBytes { get; }

    /// <summary>Starts the server, whose output is dropped.</summary>
    void StartServer(string[] options);

    /// <summary>Waits for the end of the server; false after the timeout.</summary>
    bool WaitForExit(int timeoutMs);
}
