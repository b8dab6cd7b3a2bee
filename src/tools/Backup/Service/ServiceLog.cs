using System;
using System.Collections.Concurrent;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Backup;

/// <summary>Takes lines from any thread, so that no duty waits for the output. Lines beyond a limit are lost.</summary>
internal sealed class ServiceLog(ClusterLog log)
{
    private const int MaxWaitingLines = 1000;

    private readonly ConcurrentQueue<(Action<string> Print, string Text)> _lines = [];

    /// <summary>For the texts of commands and options.</summary>
    public ClusterLog Output => log;

    /// <summary>For commands to which the backup's own user has no right.</summary>
    public CommandText AdminCommands => log.Commands.User is null ? log.Commands : log.Commands with { User = "ADMIN" };

    public void Line(string text) => Add(log.Line, text);

    public void Note(string text) => Add(log.Note, $"*** {text}");

    public void Good(string text) => Add(log.Good, $"[OK] {text}");

    /// <summary>Prints what has been added. Only one thread calls this.</summary>
    public void Print()
    {
        while (_lines.TryDequeue(out (Action<string> Print, string Text) line)) line.Print(line.Text);
        log.Console.Flush();
    }

    private void Add(Action<string> print, string text)
    {
        if (_lines.Count < MaxWaitingLines) _lines.Enqueue((print, text));
    }
}
