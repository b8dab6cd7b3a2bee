using System;
using System.Collections.Generic;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Cli;

/// <summary>Commands from a file or a pipe, as editors and shells save them: with a byte order mark, or with CR as the line end.</summary>
internal sealed class CommandInput(ToolConsole console)
{
    private readonly Queue<string> _lines = new();

    /// <summary>Why the input cannot be read; null if it can.</summary>
    public string? Fault { get; private set; }

    /// <summary>Why input that begins with this text cannot be read as commands, or null.</summary>
    public static string? FaultOfStart(string start) =>
        TextFile.FaultOfStart(start) is { } fault ? $"The input {fault}, or convert it: iconv -f utf-16 -t utf-8" : null;

    /// <summary>Reads the next line; null at the end of the input, or after a <see cref="Fault"/>.</summary>
    public string? ReadLine()
    {
        if (_lines.TryDequeue(out string? waiting)) return waiting;
        if (console.ReadLine() is not { } line) return null;
        Fault = FaultOfStart(line);
        if (Fault is not null) return null;
        line = line.TrimStart('\uFEFF');
        string[] parts = line.TrimEnd('\r').Split('\r');
        // Within quotes, a CR is part of a value.
        if (parts.Length == 1 || Array.Exists(parts, part => QuotedText.Split(part) is null)) return line;
        foreach (string part in parts) _lines.Enqueue(part);
        return _lines.Dequeue();
    }
}
