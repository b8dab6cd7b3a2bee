using System;
using System.Runtime.InteropServices;
using System.Threading.Tasks;

namespace Hexad.Host.Process;

/// <summary>
/// The events with which Windows ends a program. .NET reports the closing of the console as SIGHUP, Ctrl-Break as SIGQUIT, and the shutdown
/// of the system as SIGTERM. Windows ends the process when the handler returns, so the handler waits until this object is disposed.
/// </summary>
internal sealed class ConsoleEvents : IDisposable
{
    private readonly TaskCompletionSource _ended = new();
    private readonly PosixSignalRegistration[] _registrations;
    private readonly Action _stop;

    /// <param name="stop">Asks the nodes to stop.</param>
    internal ConsoleEvents(Action stop)
    {
        _stop = stop;
        _registrations = Array.ConvertAll(
            [PosixSignal.SIGHUP, PosixSignal.SIGQUIT, PosixSignal.SIGTERM], signal => PosixSignalRegistration.Create(signal, Handle));
    }

    /// <summary>The nodes have ended.</summary>
    public void Dispose()
    {
        _ended.TrySetResult();
        foreach (PosixSignalRegistration registration in _registrations) registration.Dispose();
    }

    internal void Handle(PosixSignalContext context)
    {
        context.Cancel = true;
        _stop();
        _ended.Task.Wait();
    }
}
