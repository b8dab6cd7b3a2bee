using System;
using System.Runtime.InteropServices;
using System.Threading;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Catches SIGINT and SIGTERM, so that a verb can stop its operation before it ends. A second signal ends the wait.</summary>
internal sealed class Interruption : IDisposable
{
    private const int GraceMs = 10_000;

    private readonly IDisposable[] _handlers;
    private volatile int _exitCode;
    private long _deadlineMs = long.MaxValue;

    public Interruption() => _handlers =
        [Ambient.OnSignal(PosixSignal.SIGINT, () => Note(130)), Ambient.OnSignal(PosixSignal.SIGTERM, () => Note(143))];

    public bool HasOccurred => _exitCode != 0;

    /// <summary>What a shell reports for a command that the signal has ended.</summary>
    public int ExitCode => _exitCode;

    public bool IsOverdue => Ambient.NowMs >= Volatile.Read(ref _deadlineMs);

    public void Dispose() => Array.ForEach(_handlers, static handler => handler.Dispose());

    private void Note(int exitCode)
    {
        long graceMs = HasOccurred ? 0 : GraceMs;
        _exitCode = exitCode;
        Volatile.Write(ref _deadlineMs, Ambient.NowMs + graceMs);
    }
}
