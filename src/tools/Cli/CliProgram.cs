using System;
using System.Collections.Generic;
using System.IO;
using System.Runtime.InteropServices;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Cli;

/// <summary>The client program: <c>redis-cli</c>.</summary>
public static class CliProgram
{
    /// <summary>Runs the program with the streams of this process; returns the exit code.</summary>
    /// <param name="programName">The program as the user started it, for the help.</param>
    /// <param name="args">Its arguments.</param>
    /// <param name="help">The help for commands.</param>
    public static int Run(string programName, string[] args, HelpSource help)
    {
        // As Redis: scripts set this variable to get the output for a terminal.
        ToolConsole console = ToolConsole.OfProcess(fakesTerminal: Environment.GetEnvironmentVariable("FAKETTY") is not null);
        try
        {
            byte[][] raw = ProcessArguments.ToBytes(args);
            int exitCode = Run(programName, args, raw, console, ProcessArguments.Variable, help);
            console.Flush();
            return exitCode;
        }
        catch (IOException)
        {
            // If the reader has gone, as in "redis-cli monitor | head", it has got all that it wanted.
            return console.IsReaderGone ? 0 : 1;
        }
    }

    /// <summary>Runs the program with the given streams; returns the exit code.</summary>
    public static int Run(
        string programName, string[] args, byte[][] rawArgs, ToolConsole console, Func<string, string?> environment,
        HelpSource? help = null)
    {
        help ??= HelpSource.None;
        ParseOutcome outcome = ArgumentParser.Parse(programName, args, console.OutputIsTerminal, environment);
        if (outcome.Options is not { } options)
        {
            if (outcome.ExitCode == 0) console.Write(outcome.Message);
            else console.WriteError(outcome.Message);
            return outcome.ExitCode;
        }

        if (outcome.Message.Length > 0) console.WriteError(outcome.Message);
        if ((ProcessArguments.FaultOfPath(options.ScriptFile) ?? ProcessArguments.FaultOfPath(options.RdbFile)
            ?? ProcessArguments.FaultOfPath(options.SocketPath)) is { } fault)
        {
            console.WriteError(fault + "\n");
            return 1;
        }

        if (options.AskPassword) options.Password = AskPassword(console, "Please input password: ");
        byte[][] command = rawArgs[options.CommandStart..];
        if (options.Mode != CliMode.Cluster) options.Waiting?.ForServer(options.Endpoint, options);
        return options.Mode switch
        {
            CliMode.Cluster => RunCluster(options, console, $"{programName} {TypedCommand.Of(args)}"),
            CliMode.Commands => RunCommands(options, command, console, environment, help),
            CliMode.Hints => HintCheck.Run(options, console, help),
            CliMode.IntrinsicLatency => IntrinsicLatency.Run(options, console),
            _ => RunMode(options, console),
        };
    }

    private static int RunMode(CliOptions options, ToolConsole console)
    {
        using var session = new CliSession(options, console);
        if (!session.Connect(quiet: false)) return 1;
        Connection connection = session.Connection!;
        console.NeedsReader = options.Mode is CliMode.Latency or CliMode.LatencyHistory or CliMode.LatencyDistribution or CliMode.Replica
            or CliMode.Stat or CliMode.LruTest or CliMode.Scan or CliMode.Changes;
        try
        {
            return options.Mode switch
            {
                CliMode.Latency or CliMode.LatencyHistory => new LatencyMode(connection, options, console).Run(),
                CliMode.LatencyDistribution => new LatencySpectrum(connection, options, console).Run(),
                CliMode.Replica => RunReplica(connection, options, console),
                CliMode.Rdb => RunRdb(connection, options, console, "1", null),
                CliMode.FunctionsRdb => RunRdb(connection, options, console, "1", "functions"),
                CliMode.Pipe => new PipeMode(connection, options, console).Run(),
                CliMode.BigKeys or CliMode.MemoryKeys => new LargeKeys(connection, options, console).Run(),
                CliMode.KeyStatistics => new KeyStatistics(connection, options, console).Run(),
                CliMode.HotKeys => new HotKeys(connection, options, console).Run(),
                CliMode.Stat => new StatMode(connection, options, console).Run(),
                CliMode.Changes => new ChangesMode(connection, options, console).Run(),
                CliMode.LruTest => new LruTest(connection, options, console).Run(),
                _ => KeyScan.PrintAll(connection, options, console),
            };
        }
        catch (ConnectionException e)
        {
            console.WriteError($"\nI/O error: {e.Message}\n");
            return 1;
        }
    }

    private static int RunReplica(Connection connection, CliOptions options, ToolConsole console)
    {
        var formatter = new ReplyFormatter(options.ElementDelimiter, options.ReplyDelimiter);
        var stream = new ReplicationStream(connection, console);
        stream.Announce("capa", "eof");
        stream.Announce("rdb-filter-only", "");
        stream.ShowCommands(reply => console.Write(formatter.Format(reply, OutputMode.Csv, verbatim: false).Bytes));
        return 1;
    }

    private static int RunRdb(Connection connection, CliOptions options, ToolConsole console, string rdbOnly, string? filter)
    {
        var stream = new ReplicationStream(connection, console);
        stream.Announce("capa", "eof");
        stream.Announce("rdb-only", rdbOnly);
        if (filter is not null && !stream.Announce("rdb-filter-only", filter))
        {
            console.WriteError("Failed requesting functions only RDB from server, aborting\n");
            return 1;
        }

        return stream.SaveDump(options.RdbFile);
    }

    private static int RunCommands(
        CliOptions options, byte[][] command, ToolConsole console, Func<string, string?> environment, HelpSource help)
    {
        using var session = new CliSession(options, console);
        if (command.Length == 0 && options.ScriptFile is null)
        {
            // While the session waits for messages, Ctrl-C only ends that; otherwise, it ends the program.
            using PosixSignalRegistration? interrupt = console.InputIsTerminal
                ? PosixSignalRegistration.Create(PosixSignal.SIGINT, context => context.Cancel = session.Interrupt())
                : null;
            session.Connect(quiet: false);
            return new InteractiveLoop(session, console, options, environment, help).Run();
        }

        if (options.ScriptDebugMode is { } mode)
            return new ScriptDebugger(session, console, mode, () => ScriptArguments(options, command, console)).Run();
        byte[][]? arguments = options.ScriptFile is not null
            ? ScriptArguments(options, command, console)
            : PlainArguments(options, command, console);
        if (arguments is null) return 1;
        if (Is(arguments[0], "help") || Is(arguments[0], "?")) return PrintHelp(session, arguments, console, help);
        if (options.AwaitedText is { } text) return options.Waiting!.ForText(text, arguments, options, console);
        if (!session.Connect(quiet: options.ScriptFile is null) && options.ScriptFile is not null) return 1;
        SendResult result = session.Issue(arguments, options.Repeat);
        if (!session.IsSubscribed) return result == SendResult.Answered ? 0 : 1;
        session.FollowMessages();
        return 1;
    }

    private static int PrintHelp(CliSession session, byte[][] arguments, ToolConsole console, HelpSource help)
    {
        string[] words = Array.ConvertAll(arguments[1..], word => LosslessUtf8.GetString(word));
        if (words.Length > 0) session.Connect(quiet: true);
        (words.Length > 0 ? help.Ask(session) : CommandHelp.Empty).Print(console, words);
        return 0;
    }

    private static byte[][]? PlainArguments(CliOptions options, byte[][] command, ToolConsole console)
    {
        var arguments = new List<byte[]>(command);
        if (options.QuotedInput)
        {
            for (int i = 0; i < arguments.Count; i++)
            {
                if (QuotedText.Unquote(arguments[i]) is { } plain)
                {
                    arguments[i] = plain;
                    continue;
                }

                console.WriteLine("Invalid quoted string");
                return null;
            }
        }

        if (options.LastArgumentFromInput) arguments.Add(console.ReadToEnd());
        if (options.InputTag is null) return [.. arguments];
        byte[] tag = LosslessUtf8.GetBytes(options.InputTag);
        int at = arguments.FindIndex(a => a.AsSpan().SequenceEqual(tag));
        if (at < 0)
        {
            console.WriteError("Using -X option but stdin tag not match.\n");
            return null;
        }

        arguments[at] = console.ReadToEnd();
        return [.. arguments];
    }

    /// <summary>EVAL script numkeys key… arg…; on the command line, the argument "," separates keys and arguments.</summary>
    private static byte[][]? ScriptArguments(CliOptions options, byte[][] command, ToolConsole console)
    {
        byte[] script;
        try
        {
            string text = TextFile.Decode(File.ReadAllBytes(options.ScriptFile!));
            script = TextFile.FaultOfStart(text) is { } fault ? throw new IOException($"it {fault}") : LosslessUtf8.GetBytes(text);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            string reason = e is FileNotFoundException or DirectoryNotFoundException ? "No such file or directory" : e.Message;
            console.WriteError($"Can't open file '{options.ScriptFile}': {reason}\n");
            return null;
        }

        int comma = Array.FindIndex(command, a => a is [(byte)',']);
        int keys = comma < 0 ? command.Length : comma;
        var arguments = new List<byte[]> { "EVAL"u8.ToArray(), script, Encoding.ASCII.GetBytes(keys.ToString()) };
        for (int i = 0; i < command.Length; i++)
        {
            if (i != comma) arguments.Add(command[i]);
        }

        return [.. arguments];
    }

    private static int RunCluster(CliOptions options, ToolConsole console, string typed)
    {
        ClusterRequest request = options.Cluster! with { Credentials = options.Credentials, Typed = typed };
        if (request.FromCredentials.Password == ArgumentParser.AskedPassword)
        {
            string asked = AskPassword(console, "Please input import source node password: ");
            request = request with { FromCredentials = request.FromCredentials with { Password = asked } };
        }

        if (options.LastArgumentFromInput)
            request = request with { Arguments = [.. request.Arguments, LosslessUtf8.GetString(console.ReadToEnd())] };
        if (options.InputTag is { } tag)
        {
            var replaced = new List<string>(request.Arguments);
            int at = replaced.IndexOf(tag);
            if (at < 0)
            {
                console.WriteError("Using -X option but stdin tag not match.\n");
                return 1;
            }

            replaced[at] = LosslessUtf8.GetString(console.ReadToEnd());
            request = request with { Arguments = replaced };
        }

        options.Waiting?.ForCluster(request, options);
        return ClusterCommands.Run(request, console, CommandLineForm.RedisCli);
    }

    /// <summary>Reads a line, which a terminal does not show.</summary>
    public static string AskPassword(ToolConsole console, string prompt)
    {
        if (!console.InputIsTerminal) return console.ReadLine() ?? "";
        return Prompt.ReadSecret(console, prompt);
    }

    private static bool Is(byte[] word, string name) => Encoding.Latin1.GetString(word).Equals(name, StringComparison.OrdinalIgnoreCase);
}
