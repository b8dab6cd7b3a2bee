using System;
using System.Net.Sockets;
using System.Text;
using Hexad.Host.Log;

namespace Hexad.Host.Process;

/// <summary>
/// Starts a daemon, and waits until it is ready. Redis listens a moment after its fork, so scripts connect with their next command.
/// A program that is started anew takes longer. It reports to this process as it would to systemd; see <see cref="Supervisor"/>.
/// </summary>
internal static class DaemonStarter
{
    // A large data set loads for minutes. The daemon listens meanwhile, and replies LOADING.
    private const int PatienceMs = 10_000;
    private const int PollMs = 20, ReportMs = 1000, MaxReportBytes = 4096;

    /// <summary>The daemon's way to its starter, which may be stopped or gone; null if it has none.</summary>
    internal static Supervisor? Find(int nodeCount) =>
        Daemon.StarterSocket is { } socket ? new Supervisor(socket, nodeCount) { PatienceMs = ReportMs } : null;

    /// <summary>Returns the exit code. As in Redis, it is 0 once the daemon exists, so a failure of its start is only printed.</summary>
    internal static int Run(byte[] input)
    {
        string name = $"hexad-starter-{Guid.NewGuid():N}";
        using Socket? reports = Listen(name);
        if (!Daemon.TryStart(input, reports is null ? null : "@" + name, out int daemon, out string error))
        {
            LogOutput.WriteError($"Can't start in the background: {error}");
            return 1;
        }

        if (reports is not null && AwaitStart(reports, daemon) is { } failure)
            LogOutput.WriteError($"The server has stopped during its start. {failure}");
        return 0;
    }

    private static Socket? Listen(string name)
    {
        Socket? socket = null;
        try
        {
            socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            socket.Bind(new UnixDomainSocketEndPoint("\0" + name));
            return socket;
        }
        catch (SocketException e)
        {
            socket?.Dispose();
            LogOutput.WriteError($"Can't wait until the server is ready: {e.Message}");
            return null;
        }
    }

    // Returns why the daemon has ended; null if it runs.
    private static string? AwaitStart(Socket reports, int daemon)
    {
        byte[] report = new byte[MaxReportBytes];
        for (long deadlineMs = Environment.TickCount64 + PatienceMs; Environment.TickCount64 < deadlineMs;)
        {
            // Asked first, so that its last report is still read.
            bool hasEnded = Daemon.HasEnded(daemon);
            if (reports.Poll(TimeSpan.FromMilliseconds(hasEnded ? 0 : PollMs), SelectMode.SelectRead))
            {
                string lines = Encoding.UTF8.GetString(report, 0, reports.Receive(report));
                if (lines.StartsWith(Supervisor.Failed, StringComparison.Ordinal)) return lines[Supervisor.Failed.Length..];
                if (lines.EndsWith(Supervisor.Ready, StringComparison.Ordinal)) return null;
            }
            else if (hasEnded)
            {
                return "Its log has the cause, if the option logfile is set.";
            }
        }

        return null;
    }
}
