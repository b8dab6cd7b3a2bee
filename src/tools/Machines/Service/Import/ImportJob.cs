using System;
using System.Collections.Generic;
using System.IO;
using System.Text;
using System.Threading.Tasks;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>One run of the transfer on a thread of its own. Its output goes to the service's log, and the end of that is kept.</summary>
internal sealed class ImportJob
{
    private const int MaxLines = 60, MaxLineLength = 1000;

    private readonly Queue<string> _lines = new();
    private readonly Task _thread;

    /// <param name="output">The service's log.</param>
    /// <param name="work">Prints its steps, and returns its result.</param>
    public ImportJob(ToolConsole output, Func<ClusterLog, ImportWorkResult> work) => _thread = Ambient.Spawn(() => Run(output, work));

    /// <summary>The other members may be read only then.</summary>
    public bool HasEnded => _thread.IsCompleted;

    public long EndedAtMs { get; private set; }

    public ImportStage? Reached { get; private set; }

    public string Error { get; private set; } = "";

    /// <summary>The loss for which the work has refused to go on, or null.</summary>
    public Loss? RefusedLoss { get; private set; }

    public string Output => string.Join('\n', _lines);

    private static string Shortened(string line) => line.Length > MaxLineLength ? line[..MaxLineLength] + "…" : line;

    private void Run(ToolConsole output, Func<ClusterLog, ImportWorkResult> work)
    {
        using var journal = new DutyLog("import", output);
        using var stream = new LineStream(line =>
        {
            journal.Write(Encoding.UTF8.GetBytes(line + "\n"));
            journal.Flush();
            _lines.Enqueue(Shortened(line));
            if (_lines.Count > MaxLines) _lines.Dequeue();
        });
        var log = new ClusterLog(new ToolConsole(Stream.Null, stream, stream), CommandText.Verbs);
        ClusterError? error;
        try
        {
            (Reached, error) = work(log);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            error = new ClusterError(e.Message);
            error.PrintTo(log);
        }

        log.Console.Flush();
        RefusedLoss = log.Report.Losses.FindLast(static loss => !loss.IsAccepted);
        (Error, EndedAtMs) = (Shortened(error?.Line ?? ""), Ambient.NowMs);
    }
}
