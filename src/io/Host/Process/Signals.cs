using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;

using Hexad.Core;
using Hexad.Host.Native;
using Hexad.Serving.Seam;

namespace Hexad.Host.Process;

/// <summary>
/// The signals of the process, given to all its nodes: SIGTERM and SIGINT ask them to stop in order, a second SIGINT ends the process at
/// once, and SIGHUP makes them read changed files again. SIGABRT, with which service managers end a program that hangs, makes them write a
/// crash report before the process dies. (SIGPIPE is ignored by the runtime.) A shell starts programs behind "nohup" and "&amp;" with some
/// of these signals ignored; on the native host they count all the same. Windows has <see cref="ConsoleEvents"/> for all but SIGINT.
/// </summary>
internal sealed class Signals : IDisposable
{
    // The runtime has no name for it.
    private const PosixSignal Abort = (PosixSignal)6;

    private readonly List<IDisposable> _registrations = [];
    private bool _interrupted;

    /// <param name="stop">Called for the first signal of each kind.</param>
    /// <param name="insist">Called for the second SIGINT; does not return.</param>
    /// <param name="reload">Called for each SIGHUP.</param>
    /// <param name="abort">Called for SIGABRT; does not return.</param>
    internal Signals(Action<StopReason> stop, Action insist, Action reload, Action abort)
    {
        // The runtime leaves a signal alone that is ignored when its first handler comes.
        if (Platform.IsNative)
            foreach (int signal in (ReadOnlySpan<int>)[LibC.HangUp, LibC.Interrupt, LibC.Terminate]) LibC.StopIgnoring(signal);
        _registrations.Add(PosixSignalRegistration.Create(PosixSignal.SIGINT, context =>
        {
            context.Cancel = true;
            if (_interrupted) insist();
            _interrupted = true;
            stop(StopReason.Interrupt);
        }));
        if (OperatingSystem.IsWindows())
        {
            _registrations.Add(new ConsoleEvents(() => stop(StopReason.Terminate)));
            return;
        }

        _registrations.Add(PosixSignalRegistration.Create(Abort, _ => abort()));
        _registrations.Add(PosixSignalRegistration.Create(PosixSignal.SIGTERM, context =>
        {
            context.Cancel = true;
            stop(StopReason.Terminate);
        }));
        _registrations.Add(PosixSignalRegistration.Create(PosixSignal.SIGHUP, context =>
        {
            context.Cancel = true;
            reload();
        }));
    }

    /// <summary>Ends the process without waiting for its threads.</summary>
    internal static void ExitNow(int code)
    {
        if (Platform.IsNative) LibC.ExitNow(code);
        else Environment.Exit(code);
    }

    public void Dispose()
    {
        foreach (IDisposable registration in _registrations) registration.Dispose();
    }
}
