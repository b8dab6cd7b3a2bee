using System;
using System.IO;
using System.Net.Sockets;
using System.Text;
using System.Threading;

using Hexad.Host.Log;
using Hexad.Options;
using Hexad.Serving.Seam;

namespace Hexad.Host.Process;

/// <summary>
/// Notifies systemd that the process is ready or stopping, as sd_notify(3) does: datagrams of lines <c>NAME=value</c> to the Unix socket
/// that the environment variable NOTIFY_SOCKET names. A name that begins with <c>@</c> is an abstract one, without a file.
/// A daemon notifies its <see cref="DaemonStarter"/> in the same way.
/// </summary>
internal sealed class Supervisor(string socket, int nodeCount)
{
    /// <summary>The end of the report that the process is ready, and the beginning of the report that a node has failed.</summary>
    internal const string Ready = "\nREADY=1", Failed = "STATUS=Failed: ";

    private const string Variable = "NOTIFY_SOCKET";
    private int _ready;
    private int _stopping;

    /// <summary>How long a report waits for room at the receiver. The default, 0, is no limit: systemd must get every report.</summary>
    internal int PatienceMs { get; init; }

    /// <summary>Whether the option asks for systemd, and the process runs under it.</summary>
    internal static bool IsWanted(Supervision option) => option is Supervision.Systemd or Supervision.Auto && Address is not null;

    /// <summary>The supervisor of this process; null if it has none, or none of the options of its nodes asks for it.</summary>
    internal static Supervisor? Find(bool isWanted, int nodeCount) =>
        isWanted && Address is { } socket ? new Supervisor(socket, nodeCount) : null;

    private static string? Address => Environment.GetEnvironmentVariable(Variable) is { Length: > 1 } name ? name : null;

    /// <summary>
    /// A node has come to another phase; from any thread. The process is ready when all its nodes are, and is stopping with the first.
    /// </summary>
    internal void Report(NodePhase phase)
    {
        if (phase == NodePhase.Ready)
        {
            int ready = Interlocked.Increment(ref _ready);
            if (ready == nodeCount) ReportReady();
            else Send($"STATUS={ready} of {nodeCount} nodes are ready");
        }
        else if (phase == NodePhase.Stopping && Interlocked.Exchange(ref _stopping, 1) == 0)
        {
            Send("STATUS=Saving the data and stopping\nSTOPPING=1");
        }
    }

    /// <summary>The start of the process is over.</summary>
    internal void ReportReady()
    {
        if (Volatile.Read(ref _stopping) == 0) Send("STATUS=Ready to accept connections" + Ready);
    }

    /// <summary>A node has ended with an error, and so will the process.</summary>
    internal void ReportFailure(string cause) => Send(Failed + cause.ReplaceLineEndings(" "));

    /// <summary>Sends lines. The nodes go on if that fails: the receiver may be gone or stopped, or no descriptor may be free.</summary>
    internal void Send(string lines)
    {
        try
        {
            using var datagrams = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified) { SendTimeout = PatienceMs };
            datagrams.SendTo(Encoding.UTF8.GetBytes(lines), new UnixDomainSocketEndPoint(socket[0] == '@' ? "\0" + socket[1..] : socket));
        }
        catch (Exception e) when (e is SocketException or IOException or ArgumentException)
        {
            LogOutput.WriteError($"Can't notify systemd at {Variable}={socket}: {e.Message}");
        }
    }
}
