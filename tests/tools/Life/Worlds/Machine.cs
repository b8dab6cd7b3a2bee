using System.Threading;
using Hexad.Client;

namespace Hexad.Life;

internal enum NodeSignal
{
    Terminate,
    Kill,

    /// <summary>Only the simulator loses what was not synced. A real process is killed.</summary>
    PowerFailure,
    Pause,
    Resume,
}

/// <summary>A machine with one node. Faults and the operator may act on it at the same time.</summary>
internal abstract class Machine(string host)
{
    public const int Port = 6379, PrimaryPort = 6380, MetricsPort = 9121;

    private readonly Lock _lock = new();

    public string Host => host;

    public Endpoint Endpoint => new(host, Port);

    /// <summary>Whether the node is started again when it has ended.</summary>
    public bool IsEnabled { get; private set; }

    public bool IsPaused { get; private set; }

    /// <summary>How often the node has been started.</summary>
    public int Starts { get; private set; }

    public bool Responds => IsRunning && !IsPaused;

    public abstract bool IsRunning { get; }

    /// <summary>The end of the node's log.</summary>
    public abstract string Log { get; }

    /// <summary>The directory of the node.</summary>
    public abstract string Folder { get; }

    /// <summary>Gives the machine an empty directory with a configuration, and starts the node.</summary>
    public void Install(string configuration)
    {
        Disable();
        Erase();
        Write("link-password", System.Text.Encoding.UTF8.GetBytes(Settings.Password));
        Write("hexad.conf", System.Text.Encoding.UTF8.GetBytes(
            $"dir {Folder}\nbind {host}\nstandby-password-file link-password\n{Ports}\n{configuration}\n"));
        Enable();
    }

    public void Enable()
    {
        IsEnabled = true;
        Start();
    }

    /// <summary>Cuts the power until <see cref="Enable"/>.</summary>
    public void Disable()
    {
        IsEnabled = false;
        Send(NodeSignal.PowerFailure);
    }

    /// <summary>Starts the node if it should run and does not, as a service manager does.</summary>
    public void Start()
    {
        lock (_lock)
        {
            if (!IsEnabled || IsRunning) return;
            Starts++;
            Launch();
        }
    }

    public void Send(NodeSignal signal)
    {
        lock (_lock)
        {
            if (!IsRunning) return;
            if (signal != NodeSignal.Terminate) IsPaused = signal == NodeSignal.Pause;
            Deliver(signal);
        }
    }

    public override string ToString() => $"{Endpoint}";

    public abstract void SetDiskFull(bool isFull);

    public abstract void StepClock(int seconds);

    /// <summary>The names in a subdirectory, in order. All paths are relative to <see cref="Folder"/>.</summary>
    public abstract string[] List(string folder);

    /// <summary>Null if there is no such file.</summary>
    public abstract byte[]? Read(string path);

    public abstract void Write(string path, byte[] content);

    public abstract void Delete(string path);

    /// <summary>The lines of the configuration for the ordinary port and TLS.</summary>
    protected abstract string Ports { get; }

    protected abstract void Erase();

    protected abstract void Launch();

    protected abstract void Deliver(NodeSignal signal);
}
