using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Cli;

/// <summary>
/// Debugs a script (<c>--ldb</c>). The server has the debugger: it replies to each command with lines of text, and after the last line,
/// <c>&lt;endsession&gt;</c>, with the result of the script.
/// </summary>
/// <param name="session">The connection.</param>
/// <param name="console">The terminal.</param>
/// <param name="mode">The argument of SCRIPT DEBUG: YES or SYNC.</param>
/// <param name="readCall">Reads the script and returns the EVAL command; null if that failed.</param>
internal sealed class ScriptDebugger(CliSession session, ToolConsole console, string mode, Func<byte[][]?> readCall)
{
    private const string EndMark = "<endsession>";
    private readonly History _history = History.InMemory();

    /// <summary>Debugs the script until the user quits; returns the exit code.</summary>
    public int Run()
    {
        bool restarts = true;
        while (restarts)
        {
            if (readCall() is not { } call || !session.Connect(quiet: false)) return 1;
            console.Write("""
                Lua debugging session started, please use:
                quit    -- End the session.
                restart -- Restart the script in debug mode again.
                help    -- Show Lua script debugging commands.


                """);
            if (Start(call) is { } refusal)
            {
                console.WriteLine("\nEval debugging session can't start:");
                session.Print(refusal);
                return 1;
            }

            restarts = Converse();
        }

        return 0;
    }

    /// <summary>Starts the script; returns the error if it does not start.</summary>
    private Reply? Start(byte[][] call)
    {
        while (true)
        {
            Connection connection = session.Connection!;
            Reply reply = connection.Call("SCRIPT", "DEBUG", mode);
            if (!reply.IsError) reply = connection.Call(call);
            if (session.IsRedirected(reply) && session.Connect(quiet: false)) continue;
            if (reply.IsError) return reply;
            return Show(reply) ? connection.Read() : null;
        }
    }

    /// <summary>Sends the user's commands; returns whether the user wants to restart the script.</summary>
    private bool Converse()
    {
        bool hasEnded = false;
        while (ReadLine(hasEnded ? "restart or quit> " : "lua debugger> ") is { } line)
        {
            string[] words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            if (words.Length == 0) continue;
            _history.Add(line);
            if (words[0] is "quit" or "exit") return false;
            if (words[0] == "restart") return true;
            if (hasEnded) console.WriteLine("The script has ended.");
            else if (Split(line) is { } command) hasEnded = Send(command);
            else console.WriteLine("Invalid argument(s)");
            console.Flush();
        }

        return false;
    }

    /// <summary>Sends a command of the debugger; returns whether the script has ended.</summary>
    private bool Send(byte[][] command)
    {
        Connection connection = session.Connection!;
        if (!Show(connection.Call(command))) return false;
        console.WriteLine("");
        session.Print(connection.Read());
        string rolledBack = mode == "YES" ? " -- dataset changes rolled back" : "";
        console.WriteLine($"\n(Lua debugging session ended{rolledBack})\n");
        return true;
    }

    /// <summary>Prints the lines of the debugger; returns whether the script has ended.</summary>
    private bool Show(Reply reply)
    {
        foreach (Reply line in reply.Elements)
        {
            if (line.Text == EndMark) return true;
            console.WriteLine(line.Text);
        }

        return false;
    }

    private string? ReadLine(string prompt)
    {
        console.Flush();
        if (!console.InputIsTerminal) return console.ReadLine();
        return Prompt.ReadLine(console, prompt, _history, null);
    }

    // The code of "eval" is one argument, with its quotes.
    private static byte[][]? Split(string line)
    {
        string name = line.Split(' ')[0];
        if (name is "e" or "eval" && line.Length > name.Length)
            return [LosslessUtf8.GetBytes(name), LosslessUtf8.GetBytes(line[(name.Length + 1)..])];
        List<byte[]>? arguments = QuotedText.Split(line);
        return arguments?.ToArray();
    }
}
