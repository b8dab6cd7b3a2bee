using System;
using System.ComponentModel;
using System.Diagnostics;
using System.IO;
using System.Net;
using System.Net.Sockets;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Up;

/// <summary>
/// Starts servers in sessions of their own: Ctrl-C at the terminal does not reach them, and they keep running when this program ends.
/// </summary>
public static class ServerProcess
{
    /// <summary>
    /// The script that starts one: $0 is the program, $1 the file for its output, and the rest are its arguments. macOS has no setsid, but
    /// its shell is bash, whose job control gives the server a new process group.
    /// </summary>
    public const string Launch = """
        out=$1; shift
        if command -v setsid >/dev/null 2>&1; then detach=setsid; else detach=; [ -z "$BASH_VERSION" ] || set -m; fi
        $detach "$0" "$@" </dev/null >"$out" 2>&1 &
        echo $!
        """;

    private static readonly TimeSpan LoopbackPatience = TimeSpan.FromMilliseconds(20);

    /// <summary>Starts a program and returns its process id; null if that fails, with the reason in <paramref name="fault"/>.</summary>
    public static int? Start(string program, string[] arguments, string outputFile, out string fault)
    {
        fault = "";
        var start = new ProcessStartInfo("/bin/sh") { RedirectStandardOutput = true, UseShellExecute = false };
        foreach (string argument in (string[])["-c", Launch, program, outputFile, .. arguments]) start.ArgumentList.Add(argument);
        try
        {
            if (OperatingSystem.IsWindows()) return StartOnWindows(program, arguments, outputFile);
            using Process shell = Process.Start(start)!;
            string answer = shell.StandardOutput.ReadToEnd();
            shell.WaitForExit();
            if (int.TryParse(answer.Trim(), out int pid)) return pid;
            fault = "the shell did not start it";
        }
        catch (Exception e) when (e is InvalidOperationException or Win32Exception)
        {
            fault = e.Message;
        }

        return null;
    }

    /// <summary>Whether a process is running.</summary>
    public static bool IsAlive(int pid)
    {
        if (!OperatingSystem.IsLinux()) return Use(pid, static process => !process.HasExited);
        string status = $"/proc/{pid}/stat";
        try
        {
            if (!File.Exists(status)) return false;
            // A zombie has ended, but its parent has not read its exit code.
            string text = File.ReadAllText(status);
            return text[(text.LastIndexOf(')') + 2)..][0] != 'Z';
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Whether a server could listen on a port.</summary>
    public static bool IsPortFree(string host, int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Parse(host), port));
            socket.Close();
            // Windows and macOS let a server bind one address while another listens on all, and then give it the other's clients.
            return Platform.IsNative || !IsListening(host, port);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            return false;
        }
        catch (SocketException)
        {
            // The address does not exist, or the port is privileged. The server logs the reason.
            return true;
        }
    }

    /// <summary>Whether a program accepts connections at an address of this machine.</summary>
    public static bool IsListening(string host, int port)
    {
        // Windows repeats a refused attempt for seconds, so the wait is limited.
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { Blocking = false };
        try
        {
            socket.Connect(new IPEndPoint(IPAddress.Parse(host), port));
        }
        catch (SocketException e)
        {
            if (e.SocketErrorCode is not (SocketError.WouldBlock or SocketError.InProgress)) return false;
        }

        // A socket may connect to itself if the system has chosen the same port for it.
        return socket.Poll(LoopbackPatience, SelectMode.SelectWrite)
            && socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error) is 0
            && socket.LocalEndPoint is IPEndPoint own && own.Port != port;
    }

    /// <summary>
    /// Asks a server to end in order; false if it cannot be asked yet. .NET cannot send SIGTERM, so the portable host sends SHUTDOWN, on a
    /// connection over which the server has just named its process id. <paramref name="refusal"/> is its error if that needs a login.
    /// </summary>
    public static bool TryTerminate(int pid, Endpoint endpoint, out string? refusal)
    {
        refusal = null;
        if (Platform.IsNative) return LinuxSignals.Terminate(pid);
        bool isIdentified = false;
        try
        {
            using Connection connection = Connection.Open(endpoint, new ConnectOptions { ConnectTimeoutMs = 500, ReplyTimeoutMs = 1000 });
            Reply reply = connection.CallAsOperator(["INFO", "server"], out _);
            isIdentified = !reply.IsError && InfoText.Field(reply.Text, "process_id") == $"{pid}";
            if (isIdentified) reply = connection.CallAsOperator(["SHUTDOWN"], out _);
            if (reply.IsError && (reply.StartsWith("NOAUTH "u8) || reply.StartsWith("NOPERM "u8))) refusal = reply.Text;
        }
        catch (ConnectionException)
        {
            // It does not listen yet, or has ended, or is saving its data.
        }

        return isIdentified;
    }

    /// <summary>The command with which a user ends a server in order, also one that has a password. Windows has no signal for it.</summary>
    public static string StopCommand(int? pid, LocalNode node) => OperatingSystem.IsWindows()
        ? $"{Invocation.Of("cli")} -h {node.Host} -p {node.Port} --askpass shutdown" : $"kill {pid}";

    /// <summary>Kills a process.</summary>
    public static void Kill(int pid) => Use(pid, static process =>
    {
        process.Kill();
        return true;
    });

    /// <summary>The command with which a user kills a process.</summary>
    public static string KillCommand(string? pid) => OperatingSystem.IsWindows() ? $"taskkill /f /pid {pid}" : $"kill -9 {pid}";

    // Through the shell, the server gets a hidden console and inherits no handle. So its output cannot go to the file.
    private static int StartOnWindows(string program, string[] arguments, string outputFile)
    {
        string command = string.Join(' ', Array.ConvertAll([program, .. arguments], Invocation.Word));
        File.WriteAllText(outputFile, $"If there is no log, this command shows why: {command}\n");
        var start = new ProcessStartInfo(program, arguments) { UseShellExecute = true, WindowStyle = ProcessWindowStyle.Hidden };
        using Process server = Process.Start(start) ?? throw new InvalidOperationException("the shell did not start it");
        return server.Id;
    }

    // False if there is no such process, or it is another user's.
    private static bool Use(int pid, Func<Process, bool> action)
    {
        try
        {
            using Process process = Process.GetProcessById(pid);
            return action(process);
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException or Win32Exception)
        {
            return false;
        }
    }
}
