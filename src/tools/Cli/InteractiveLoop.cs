using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Cli;

/// <summary>
/// Reads commands until the end of the input: at a terminal with prompt, history and help, else line by line. The client itself handles
/// quit, exit, clear, connect, help, and preferences, which start with a colon.
/// </summary>
public sealed class InteractiveLoop(
    CliSession session, ToolConsole console, CliOptions options, Func<string, string?> environment, HelpSource helpSource)
{
    private const int SlowMs = 500;
    private const string MessageNotice = "Reading messages... (press Ctrl-C to quit or any key to type command)";
    private readonly bool _hasColors = environment("TERM")?.Contains("xterm", StringComparison.Ordinal) ?? false;
    private readonly CommandInput _input = new(console);
    private CommandHelp? _help;
    private History _history = History.InMemory();
    private string? _scriptDebugMode;

    /// <summary>Runs until the input ends or the user quits; returns the exit code.</summary>
    public int Run()
    {
        session.Interactive = true;
        if (console.InputIsTerminal)
        {
            _help = helpSource.Ask(session);
            _history = History.Load(DotFile("REDISCLI_HISTFILE", ".rediscli_history"));
            LoadPreferences();
        }

        while (true)
        {
            if (ReadLine(session.Prompt) is { } line)
            {
                if (line.Length > 0 && !Take(line)) break;
                if (session.IsSubscribed) WaitForMessages();
                console.Flush();
            }
            else if (!session.IsSubscribed || !session.Connect(quiet: false))
            {
                // Ctrl-C first ends the subscriptions.
                break;
            }
        }

        if (_input.Fault is not null) console.WriteError(_input.Fault + "\n");
        console.Flush();
        bool hasFailed = _input.Fault is not null || (session.HasMetProtocolError && !console.InputIsTerminal);
        return hasFailed ? 1 : 0;
    }

    /// <summary>Prints messages until the user presses a key.</summary>
    private void WaitForMessages()
    {
        bool announces = options.Output != OutputMode.Raw && console.OutputIsTerminal;
        using IDisposable? keys = console.InputIsTerminal ? Prompt.TakeKeys(console) : null;
        try
        {
            while (session.IsSubscribed)
            {
                if (announces) console.Write(_hasColors ? $"\x1b[1;90m{MessageNotice}\r\x1b[0m" : MessageNotice + "\r");
                if (session.WaitForInput(before: announces ? "\x1b[K" : "")) return;
            }
        }
        catch (ConnectionException e)
        {
            console.WriteError($"Error: {e.Message}\n");
        }
    }

    private string? ReadLine(string prompt)
    {
        if (!console.InputIsTerminal) return _input.ReadLine();
        return Prompt.ReadLine(console, prompt, _history, _help ?? CommandHelp.Empty);
    }

    // The server that has declared its commands may not be the one for which a line is meant.
    private void Remember(string line, string[] words)
    {
        if (console.InputIsTerminal && !SecretCommand.Is(words, helpSource.BuiltIn) && !SecretCommand.Is(words, _help!)) _history.Add(line);
    }

    /// <summary>Runs a line; false to quit.</summary>
    private bool Take(string line)
    {
        List<byte[]>? arguments = QuotedText.Split(line);
        if (arguments is null)
        {
            console.WriteLine("Invalid argument(s)");
            Remember(line, [.. line.Split([' ', '\t', '"', '\''], StringSplitOptions.RemoveEmptyEntries).SkipWhile(IsNumber)]);
            return true;
        }

        if (arguments.Count == 0) return true;
        string[] words = arguments.Select(a => Encoding.Latin1.GetString(a)).ToArray();
        long repeat = 1;
        if (words.Length > 1 && IsNumber(words[0]))
        {
            if (!long.TryParse(words[0], out repeat) || repeat <= 0)
            {
                console.WriteLine("Invalid redis-cli repeat command option value.");
                return true;
            }

            arguments.RemoveAt(0);
            words = words[1..];
        }

        Remember(line, words);
        string first = words[0].ToLowerInvariant();
        switch (first)
        {
            case "quit" or "exit":
                return false;
            case "help" or "?":
                (_help ??= helpSource.Ask(session)).Print(console, words[1..]);
                return true;
            case "connect" when words.Length == 3:
                session.ConnectTo(words[1], CNumber.Int32(words[2]));
                return true;
            case "clear" when words.Length == 1:
                console.Write("\x1b[H\x1b[2J");
                return true;
            case "restart":
                console.WriteLine("Use 'restart' only in Lua debugging mode.");
                return true;
        }

        if (first.StartsWith(':')) SetPreference(words, "");
        else if (_scriptDebugMode is { } mode && first is "eval" or "evalsha") Debug(arguments, mode);
        else Issue(arguments, repeat);
        return true;
    }

    // The server has ended the connection when the script has ended.
    private void Debug(List<byte[]> arguments, string mode)
    {
        new ScriptDebugger(session, console, mode, () => [.. arguments]).Run();
        session.Connect(quiet: false);
        _scriptDebugMode = null;
    }

    private void Issue(List<byte[]> arguments, long repeat)
    {
        string[] words = [.. arguments.Select(a => Encoding.Latin1.GetString(a).ToUpperInvariant())];
        if (words is ["SCRIPT", "DEBUG", var mode]) _scriptDebugMode = mode is "YES" or "SYNC" ? mode : null;
        long start = Stopwatch.GetTimestamp();
        session.Issue([.. arguments], repeat);
        double elapsedMs = Stopwatch.GetElapsedTime(start).TotalMilliseconds;
        if (elapsedMs >= SlowMs && options.Output == OutputMode.Standard) console.WriteLine($"({elapsedMs / 1000:F2}s)");
    }

    private void SetPreference(string[] words, string prefix)
    {
        if (words[0].Equals(":set", StringComparison.OrdinalIgnoreCase) && words.Length >= 2)
        {
            if (words[1].Equals("hints", StringComparison.OrdinalIgnoreCase)) ShowHints(true);
            else if (words[1].Equals("nohints", StringComparison.OrdinalIgnoreCase)) ShowHints(false);
            else console.WriteLine($"{prefix}unknown redis-cli preference '{words[1]}'");
            return;
        }

        console.WriteLine($"{prefix}unknown redis-cli internal command '{words[0]}'");
    }

    private void ShowHints(bool shows)
    {
        if (_help is not null) _help.ShowsHints = shows;
    }

    private void LoadPreferences()
    {
        string? file = DotFile("REDISCLI_RCFILE", ".redisclirc");
        if (file is null || !File.Exists(file)) return;
        foreach (string line in TextFile.Read(File.ReadAllBytes(file)).Split('\n'))
        {
            if (QuotedText.Split(line) is { Count: > 0 } words)
                SetPreference(words.Select(w => Encoding.UTF8.GetString(w)).ToArray(), ".redisclirc: ");
        }
    }

    /// <summary>The path of a file in the home directory, or in an environment variable; null if it is not used.</summary>
    private string? DotFile(string variable, string name)
    {
        if (environment(variable) is { Length: > 0 } given) return given == "/dev/null" ? null : given;
        return (environment("HOME") ?? environment("USERPROFILE")) is { Length: > 0 } home ? Path.Combine(home, name) : null;
    }

    private static bool IsNumber(string word) => word.TrimStart('-', '+') is { Length: > 0 } digits && digits.All(char.IsAsciiDigit);
}
