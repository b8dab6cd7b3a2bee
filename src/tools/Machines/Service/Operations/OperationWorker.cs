using System;
using System.IO;
using System.Text;
using System.Threading;
using System.Threading.Tasks;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The process that runs one attempt of an operation. It exits at once when it is fenced, or its standard input ends.</summary>
internal sealed class OperationWorker(MachineDirectory machine, ToolConsole console)
{
    private readonly Lock _printing = new();
    private volatile OperationOutput _output = OperationOutput.Empty;
    private ClusterLog? _log;

    /// <summary>Its argument after <c>hexad service</c>.</summary>
    public static string VerbFor(Operation claimed) => $"{claimed.Entry}:{claimed.Attempt}";

    public static bool IsVerb(string? argument) => argument?.StartsWith(Operation.EntryPrefix, StringComparison.Ordinal) == true;

    public int Run(string verb)
    {
        console.OutlivesOutput = true;
        Task inputEnd = Ambient.Spawn(() => console.Input.CopyTo(Stream.Null));
        if (Find(verb) is not { } operation || OperationWorks.Of(operation.Kind) is not { } work) return 0;
        WorkerFolder.Use(machine);
        _output = operation.Output;
        var journal = new DutyLog(Codes.Of(operation.Kind), console);
        var streams = new ToolConsole(Stream.Null,
            new LineStream(line => Print(journal, line == _log?.Figures ? OutputChannel.Progress : OutputChannel.Output, line)),
            new LineStream(line => Print(journal, OutputChannel.Error, line)));
        _log = new ClusterLog(streams, OperatorShell.Adopt(operation));
        var attempt = new OperationAttempt(machine, OperationLease.For(machine, operation), _log, () => _output);
        try
        {
            attempt.Run(work, () => inputEnd.IsCompleted);
        }
        catch (Exception e) when (e is FencedException || MachineException.IsExpected(e))
        {
            Print(journal, OutputChannel.Error, e.Message);
        }

        return 0;
    }

    private Operation? Find(string verb)
    {
        using NodeSession node = NodeSession.ToCluster(machine);
        return Operation.AllIn(node.Facts.Read(Operation.EntryPrefix)).Find(it => it.IsActive && VerbFor(it) == verb);
    }

    private void Print(DutyLog journal, OutputChannel channel, string line)
    {
        lock (_printing)
        {
            _output = _output.With(new OutputLine(channel, line));
            journal.Write(Encoding.UTF8.GetBytes(line + "\n"));
            journal.Flush();
        }
    }
}
