using System;
using System.Text;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Cli;

/// <summary>
/// Reads a line from the terminal. On the portable host and on a dumb terminal, the terminal edits it: without history or hints.
/// </summary>
internal static class Prompt
{
    /// <summary>A line; null at the end of the input.</summary>
    internal static string? ReadLine(ToolConsole console, string prompt, History history, CommandHelp? help)
    {
        if (Platform.IsNative && !console.IsDumb)
        {
            using Terminal terminal = Terminal.Take(console);
            return new LineEditor(terminal, history, help).Read(prompt);
        }

        console.Write(prompt);
        console.Flush();
        return Platform.IsNative ? console.ReadLine() : Console.ReadLine();
    }

    /// <summary>A line that is not shown.</summary>
    internal static string ReadSecret(ToolConsole console, string prompt)
    {
        if (Platform.IsNative)
        {
            using Terminal terminal = Terminal.Take(console);
            return new LineEditor(terminal, History.InMemory(), null) { Masked = true }.Read(prompt) ?? "";
        }

        console.Write(prompt);
        console.Flush();
        var secret = new StringBuilder();
        for (ConsoleKeyInfo key; (key = Console.ReadKey(intercept: true)).Key != ConsoleKey.Enter;)
        {
            if (key.Key == ConsoleKey.Backspace) secret.Length = Math.Max(0, secret.Length - 1);
            else if (!char.IsControl(key.KeyChar)) secret.Append(key.KeyChar);
        }

        console.WriteLine("");
        return secret.ToString();
    }

    /// <summary>Makes each key available at once, until the result is disposed. The portable host sees keys without that.</summary>
    internal static IDisposable? TakeKeys(ToolConsole console) => Platform.IsNative ? Terminal.TakeKeys(console) : null;
}
