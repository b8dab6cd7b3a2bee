using System;

namespace Hexad.Options;

/// <summary>
/// Starts single nodes in this process, from the arguments of <c>hexad server</c>. It passes the signals of the process on to them. The
/// host and the simulator implement it for the service of a machine. All members are for any thread.
/// </summary>
public interface INodeLauncher : IDisposable
{
    /// <summary>Reads the configuration, and starts a node. One that cannot start has ended at once.</summary>
    ILaunchedNode Start(string[] arguments);

    /// <summary>Notifies systemd that the start of the process is over.</summary>
    void ReportReady();

    /// <summary>Sends other lines of sd_notify(3) to systemd, if the process runs under it.</summary>
    void Notify(string lines);

    /// <summary>Stops all nodes as SIGTERM does, also those that start later.</summary>
    void StopAll();

    /// <summary>Waits for a signal that stops the process, or for <see cref="StopAll"/>; false after the timeout.</summary>
    bool WaitForStop(int timeoutMs);
}

/// <summary>One run of a node.</summary>
public interface ILaunchedNode
{
    /// <summary>Whether it has loaded its data and opened its ports. That stays true after its end.</summary>
    bool HasBeenReady { get; }

    /// <summary>Stops it as SIGTERM does.</summary>
    void RequestStop();

    /// <summary>Waits until it has released its memory, ports and files; null after the timeout.</summary>
    NodeExit? WaitForExit(int timeoutMs);
}

/// <summary>How a node has ended.</summary>
/// <param name="Code">The exit code that it would have as a process.</param>
/// <param name="Error">The reason for a code other than 0.</param>
/// <param name="Options">Its options at the end, which name its files.</param>
public sealed record NodeExit(int Code, string Error, NodeOptions Options);

/// <summary>A node whose configuration is refused.</summary>
public sealed class RefusedNode(string error, NodeOptions options) : ILaunchedNode
{
    /// <inheritdoc/>
    public bool HasBeenReady => false;

    /// <inheritdoc/>
    public void RequestStop()
    {
    }

    /// <inheritdoc/>
    public NodeExit WaitForExit(int timeoutMs) => new(1, error, options);
}
