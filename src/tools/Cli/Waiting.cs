using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Cli;

/// <summary>
/// The options <c>--wait</c> and <c>--wait-for</c>, which spare scripts their loops. All waits of one run share one deadline. They print
/// nothing: after the deadline the command runs as it would without them, and reports its own error.
/// </summary>
public sealed class Waiting(int seconds)
{
    /// <summary>The limit of <c>--wait-for</c> without <c>--wait</c>.</summary>
    public const int DefaultSeconds = 60;

    private const int FirstPauseMs = 20, LongestPauseMs = 500, ProbeTimeoutMs = 2000;
    private long? _start;
    private int _pauseMs = FirstPauseMs;

    /// <summary>Whether the deadline is still ahead. The time counts from the first call.</summary>
    public bool HasTime => Ambient.Elapsed(_start ??= Ambient.Timestamp).TotalSeconds < seconds;

    /// <summary>
    /// Whether an error says that the server has not run the command, and soon may. TRYAGAIN, and any error that a script passes on, can
    /// follow a write.
    /// </summary>
    public static bool IsTemporary(string error) =>
        error.Split(' ', 2)[0] is "LOADING" or "CLUSTERDOWN" or "MASTERDOWN" && !error.Contains(" script: ", StringComparison.Ordinal);

    /// <summary>Sleeps before the next attempt, a little longer each time.</summary>
    public void Pause()
    {
        Ambient.Sleep(_pauseMs);
        _pauseMs = Math.Min(LongestPauseMs, _pauseMs * 3 / 2);
    }

    /// <summary>Waits until the server accepts connections and has loaded its data.</summary>
    public void ForServer(Endpoint endpoint, CliOptions options)
    {
        while (HasTime && !IsUp(endpoint, options)) Pause();
    }

    /// <summary>Waits until a check passes, or for the nodes that any other cluster command connects to first.</summary>
    public void ForCluster(ClusterRequest request, CliOptions options)
    {
        if (request.Command is "check" or "doctor" or "lag" or "backup-check" || request is { Command: "manage", Arguments: [_, "status"] })
        {
            var silent = new ToolConsole(Stream.Null, Stream.Null, Stream.Null);
            while (HasTime && ClusterCommands.Run(request, silent, CommandLineForm.RedisCli) != 0) Pause();
            return;
        }

        // These name a node that may be gone, or have arguments that only look like addresses.
        IEnumerable<string> addresses = request.Command is "del-node" or "call" ? request.Arguments.Take(1) : request.Arguments;
        foreach (string address in addresses)
        {
            if (Endpoint.TryParse(address, out Endpoint endpoint)) ForServer(endpoint, options);
        }
    }

    /// <summary>Repeats a command until its output contains a text, and prints the last output; returns the exit code.</summary>
    public int ForText(string text, byte[][] command, CliOptions options, ToolConsole console)
    {
        while (true)
        {
            using MemoryStream output = new(), errors = new();
            var attempt = new ToolConsole(Stream.Null, output, errors);
            using (var session = new CliSession(options, attempt)) session.Issue(command, repeat: 1);
            attempt.Flush();
            byte[] printed = output.ToArray();
            bool isFound = printed.AsSpan().IndexOf(LosslessUtf8.GetBytes(text)) >= 0;
            if (isFound || !HasTime)
            {
                console.Write(printed);
                if (!isFound) console.WriteError($"{LosslessUtf8.GetString(errors.ToArray())}No reply had '{text}' within {seconds} s.\n");
                return isFound ? 0 : 1;
            }

            Pause();
        }
    }

    // A refused login counts as up, since waiting does not help.
    private static bool IsUp(Endpoint endpoint, CliOptions options)
    {
        try
        {
            using var connection = Connection.Open(
                endpoint, options.ConnectOptions with { ConnectTimeoutMs = ProbeTimeoutMs, ReplyTimeoutMs = ProbeTimeoutMs });
            return !(options.Credentials.Authenticate(connection) ?? connection.Call("PING").Text)
                .StartsWith("LOADING", StringComparison.Ordinal);
        }
        catch (ConnectionException)
        {
            return false;
        }
    }
}
