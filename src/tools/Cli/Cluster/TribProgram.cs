using System;
using System.IO;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Cli;

/// <summary>The cluster program: <c>redis-trib</c>, <c>redis-trib.rb</c>, <c>hexad trib</c>.</summary>
public static class TribProgram
{
    private const int BrokenPipe = 32;

    /// <summary>Runs the program with the streams of this process; returns the exit code.</summary>
    /// <param name="programName">The program as the user started it, for the help.</param>
    /// <param name="args">Its arguments.</param>
    public static int Run(string programName, string[] args)
    {
        ToolConsole console = ToolConsole.OfProcess();
        try
        {
            int exitCode = Run(programName, args, console, ProcessArguments.Variable);
            console.Flush();
            return exitCode;
        }
        catch (IOException e)
        {
            // Unless the reader of our output has gone.
            if (e.HResult != BrokenPipe) Console.Error.WriteLine($"[ERR] {e.Message}");
            return 1;
        }
    }

    /// <summary>Runs the program with the given streams; returns the exit code.</summary>
    public static int Run(string programName, string[] args, ToolConsole console, Func<string, string?> environment)
    {
        ClusterRequest? request = TribArguments.Parse(args, environment, out string message);
        if (request is null)
        {
            console.WriteError($"[ERR] {message}\nTry {programName} help\n");
            return 1;
        }

        if (message.Length > 0) console.WriteError(message + "\n");
        if (request.Command is "help" or "--help" or "-h")
        {
            console.Write($"Usage: {programName} <command> <options> <arguments ...>\n\n{ClusterCommands.Help(CommandLineForm.RedisTrib)}");
            return 0;
        }

        return ClusterCommands.Run(request with { Typed = $"{programName} {TypedCommand.Of(args)}" }, console, CommandLineForm.RedisTrib);
    }
}
